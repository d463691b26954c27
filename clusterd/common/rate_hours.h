/* rate_hours.h - rate limits that depend on the time of day, such as "10M,22:00-06:00=100M". */
#ifndef CLUSTERD_COMMON_RATE_HOURS_H
#define CLUSTERD_COMMON_RATE_HOURS_H

#include <stddef.h>
#include <stdint.h>

#define RATE_HOURS_SIZE 256
#define RATE_HOURS_HELP                                                                                      \
    "use a rate such as 10M, rates by time of day such as 10M,22:00-06:00=100M, or 'none' for no limit"

/*
 * Splits the text into the default rate (0 for no limit, if the text has none) and the time ranges. The
 * ranges are normalized for rate_at_minute_of_day(), as in "22:00-06:00=104857600,…", and may be "". Returns
 * false, and changes neither output, if the text is invalid.
 */
bool rate_hours_parse(const char *text, uint64_t *default_rate, char time_ranges[RATE_HOURS_SIZE]);
/* Returns the rate of the first range in `time_ranges` that contains this minute of the day, or else
 * `default_rate`. */
uint64_t rate_at_minute_of_day(uint64_t default_rate, const char *time_ranges, unsigned minute);
/* Parses a range such as "22:00-06:00" into minutes of the day. The range may cross midnight. Returns
 * false if the text is invalid. */
bool day_hours_parse(const char *text, unsigned *from_minute, unsigned *to_minute);
bool day_hours_contain(unsigned from, unsigned to, unsigned minute);
/* Formats the limits, such as "10 MiB/s, 22:00-06:00 100 MiB/s". */
void rate_hours_format(uint64_t default_rate, const char *time_ranges, char *out, size_t size);

#endif
