#include "common/units.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SECOND INT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR   (60 * MINUTE)

#define DIGITS_MAX   18
#define DURATION_MAX (INT64_C(1) << 50)

/* Formats tenths as a decimal number with a unit, omitting a trailing ".0". */
static struct unit_text format_tenths(uint64_t tenths, const char *unit)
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

static struct unit_text format_duration_in_two_units(int64_t ms, int64_t large_unit_ms,
                                                     const char *large_unit, int64_t small_unit_ms,
                                                     const char *small_unit)
{
    unsigned rest = (unsigned)(ms % large_unit_ms / small_unit_ms) % 60;
    struct unit_text t = format_tenths((uint64_t)(ms / large_unit_ms) * 10, large_unit);

    if (rest != 0) {
        (void)snprintf(t.text, sizeof t.text, "%" PRId64 " %.3s %u %.3s", ms / large_unit_ms, large_unit,
                       rest, small_unit);
    }
    return t;
}

struct unit_text duration_text(int64_t ms)
{
    struct unit_text t;

    if (ms >= 2 * DAY_MS) {
        return format_duration_in_two_units(ms, DAY_MS, "d", HOUR, "h");
    }
    if (ms >= HOUR) {
        return format_duration_in_two_units(ms, HOUR, "h", MINUTE, "min");
    }
    if (ms >= 2 * MINUTE || ms == MINUTE) {
        return format_duration_in_two_units(ms, MINUTE, "min", SECOND, "s");
    }
    if (ms >= SECOND || ms == 0) {
        return format_tenths((uint64_t)(ms + 50) / 100, "s");
    }
    (void)snprintf(t.text, sizeof t.text, "%" PRId64 " ms", ms);
    return t;
}

/* `unit_index` is the index of the value's unit in units[]. Avoids floating point, because every node must
 * print the same text. */
static struct unit_text format_binary_size(uint64_t value, unsigned unit_index)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    uint64_t rest = 0;

    while (value >= 1024 && unit_index + 1 < sizeof units / sizeof *units) {
        rest = value % 1024;
        value /= 1024;
        unit_index++;
    }
    return format_tenths(value * 10 + (rest * 10 + 512) / 1024, units[unit_index]);
}

struct unit_text size_text(uint64_t bytes)
{
    return format_binary_size(bytes, 0);
}

struct unit_text mib_text(uint64_t mib)
{
    return format_binary_size(mib, 2);
}

/* ---- parsing ---- */

const char *decimal_parse(const char *text, uint64_t *thousandths)
{
    const char *begin = text;
    uint64_t n = 0, part = 100;

    for (; *text >= '0' && *text <= '9' && text - begin < DIGITS_MAX - 3; text++) {
        n = n * 10 + (uint64_t)(*text - '0');
    }
    if (text == begin || (*text >= '0' && *text <= '9')) {
        return NULL;
    }
    n *= 1000;
    if (*text == '.' || *text == ',') {
        for (text++; *text >= '0' && *text <= '9'; text++, part /= 10) {
            n += (uint64_t)(*text - '0') * part;
        }
        if (text[-1] == '.' || text[-1] == ',') {
            return NULL;
        }
    }
    *thousandths = n;
    return text;
}

/* Reads a number and its unit, which is converted to lower case. Returns the rest of the text, or NULL. */
static const char *read_quantity(const char *text, uint64_t *thousandths, struct unit_text *unit)
{
    size_t n = 0;

    /* Reject commas: in "1,024", the comma could be a decimal point or a thousands separator. */
    text = strchr(text, ',') == NULL ? decimal_parse(text + strspn(text, " "), thousandths) : NULL;
    if (text == NULL) {
        return NULL;
    }
    for (text += strspn(text, " "); (*text | 0x20) >= 'a' && (*text | 0x20) <= 'z'; text++) {
        if (n + 1 == sizeof unit->text) {
            return NULL;
        }
        unit->text[n++] = (char)(*text | 0x20);
    }
    unit->text[n] = '\0';
    return text;
}

/* Multiplies a number in thousandths by the unit. Returns false if the unit is 0 or the product exceeds
 * max. */
static bool scale_by_unit(uint64_t thousandths, uint64_t unit, uint64_t max, uint64_t *out)
{
    if (unit == 0 || thousandths / 1000 > max / unit) {
        return false;
    }
    *out = thousandths / 1000 * unit + thousandths % 1000 * unit / 1000;
    return *out <= max;
}

static uint64_t duration_unit_ms(const char *word)
{
    static const struct {
        const char *name[5];
        int64_t ms;
    } units[] = {
        {{"ms", "msec", "millisecond", "milliseconds"}, 1},
        {{"s", "sec", "secs", "second", "seconds"}, SECOND},
        {{"m", "min", "mins", "minute", "minutes"}, MINUTE},
        {{"h", "hr", "hrs", "hour", "hours"}, HOUR},
        {{"d", "day", "days"}, DAY_MS},
        {{"w", "week", "weeks"}, 7 * DAY_MS},
    };

    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        for (size_t k = 0; k < 5 && units[i].name[k] != NULL; k++) {
            if (strcmp(units[i].name[k], word) == 0) {
                return (uint64_t)units[i].ms;
            }
        }
    }
    return 0;
}

bool duration_parse(const char *text, int64_t *ms)
{
    uint64_t sum = 0, n = 0, part = 0;
    struct unit_text unit;

    do {
        text = read_quantity(text, &n, &unit);
        if (text == NULL ||
            text[-1] == 'M' || /* reject "M", which is ambiguous: systemd reads it as months */
            !scale_by_unit(n, duration_unit_ms(unit.text), DURATION_MAX - sum, &part)) {
            return false;
        }
        sum += part;
    } while (text[strspn(text, " ")] != '\0');
    *ms = (int64_t)sum;
    return true;
}

static uint64_t size_unit_bytes(const char *word)
{
    static const char prefixes[] = "kmgtp";
    const char *prefix = strchr(prefixes, word[0]);
    uint64_t base = strcmp(word + 1, "b") == 0 ? 1000 : 1024, bytes = base;

    if (prefix == NULL) {
        return strcmp(word, "b") == 0 || strcmp(word, "bytes") == 0;
    }
    for (; prefix > prefixes; prefix--) {
        bytes *= base;
    }
    word += 1 + (word[1] == 'i');
    return *word == '\0' || strcmp(word, "b") == 0 ? bytes : 0;
}

bool size_parse(const char *text, uint64_t default_unit_bytes, uint64_t max, uint64_t *bytes)
{
    struct unit_text unit;
    uint64_t n = 0;

    text = read_quantity(text, &n, &unit);
    if (text == NULL || *text != '\0') {
        return false;
    }
    if (unit.text[0] == '\0') { /* a fraction such as "1.5" suggests a forgotten unit */
        return n % 1000 == 0 && scale_by_unit(n, default_unit_bytes, max, bytes);
    }
    return scale_by_unit(n, size_unit_bytes(unit.text), max, bytes);
}
