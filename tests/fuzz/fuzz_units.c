/* Fuzzes the parsers of durations, sizes, rates, times, schedules and subnets. Accepted values are within
 * bounds. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "common/backup_schedule.h"
#include "common/rate.h"
#include "common/subnet.h"
#include "request/timestamp.h"
#include "common/units.h"

#define NOW 1774778400

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[128] = "", canonical[SUBNET_SIZE];
    struct backup_schedule schedule;
    struct subnet subnet, again;
    uint64_t bytes = 0;
    int64_t ms = 0;

    if (size > 0) {
        memcpy(text, data, size < sizeof text ? size : sizeof text - 1);
    }
    if (duration_parse(text, &ms) || timestamp_parse(text, NOW, TENSE_PAST, &ms) ||
        timestamp_parse(text, NOW, TENSE_FUTURE, &ms)) {
        assert(ms >= 0 && ms <= INT64_C(1) << 53); /* the limit of a request */
    }
    if (size_parse(text, 1, RATE_MAX, &bytes) || rate_parse(text, &bytes)) {
        assert(bytes <= RATE_MAX);
    }
    if (backup_schedule_parse(text, &schedule)) {
        assert(schedule.period_ms >= 60000 && schedule.period_ms <= 365 * DAY_MS);
        assert(schedule.minute >= -1 && schedule.minute < 24 * 60 && schedule.weekdays > 0 &&
               schedule.weekdays < 1u << 7);
    }
    if (subnet_parse(text, &subnet)) {
        subnet_format(&subnet, canonical);
        assert(subnet_parse(canonical, &again) && again.prefix == subnet.prefix);
    }
    return 0;
}
