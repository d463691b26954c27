#include "common/units.h"

#include <inttypes.h>
#include <stdio.h>

#define SECOND INT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)

/* A number of tenths, without ".0". */
static struct unit_text tenths_text(uint64_t tenths, const char *unit)
{
    struct unit_text t;

    if (tenths % 10 == 0) {
        (void)snprintf(t.text, sizeof t.text, "%" PRIu64 " %.3s", tenths / 10, unit);
    } else {
        (void)snprintf(t.text, sizeof t.text, "%" PRIu64 ".%u %.3s", tenths / 10, (unsigned)(tenths % 10),
                       unit);
    }
    return t;
}

static struct unit_text two_parts(int64_t ms, int64_t large, const char *large_unit, int64_t small,
                                  const char *small_unit)
{
    unsigned rest = (unsigned)(ms % large / small) % 60;
    struct unit_text t = tenths_text((uint64_t)(ms / large) * 10, large_unit);

    if (rest != 0) {
        (void)snprintf(t.text, sizeof t.text, "%" PRId64 " %.3s %u %.3s", ms / large, large_unit, rest,
                       small_unit);
    }
    return t;
}

struct unit_text duration_text(int64_t ms)
{
    struct unit_text t;

    if (ms >= 2 * DAY) {
        return two_parts(ms, DAY, "d", HOUR, "h");
    }
    if (ms >= HOUR) {
        return two_parts(ms, HOUR, "h", MINUTE, "min");
    }
    if (ms >= 2 * MINUTE || ms == MINUTE) {
        return two_parts(ms, MINUTE, "min", SECOND, "s");
    }
    if (ms >= SECOND || ms == 0) {
        return tenths_text((uint64_t)(ms + 50) / 100, "s");
    }
    (void)snprintf(t.text, sizeof t.text, "%" PRId64 " ms", ms);
    return t;
}

/* unit: the index of the value's unit. Integers only: every node must print the same text. */
static struct unit_text binary_text(uint64_t value, unsigned unit)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    uint64_t rest = 0;

    while (value >= 1024 && unit + 1 < sizeof units / sizeof *units) {
        rest = value % 1024;
        value /= 1024;
        unit++;
    }
    return tenths_text(value * 10 + (rest * 10 + 512) / 1024, units[unit]);
}

struct unit_text size_text(uint64_t bytes)
{
    return binary_text(bytes, 0);
}

struct unit_text mib_text(uint64_t mib)
{
    return binary_text(mib, 2);
}
