/*
 * units.h - durations and sizes as people write them.
 */
#ifndef CLUSTERD_COMMON_UNITS_H
#define CLUSTERD_COMMON_UNITS_H

#include <stdbool.h>
#include <stdint.h>

#define DAY_MS INT64_C(86400000)

/* Returned by value, so that `duration_text(ms).text` can be an argument of printf. */
struct unit_text {
    char text[32];
};

/* "300 ms", "1.5 s", "90 s", "10 min", "2 min 30 s", "1 h", "3 d 4 h". Smaller parts are dropped. */
struct unit_text duration_text(int64_t ms);
/* "512 B", "256 MiB", "1.5 GiB". */
struct unit_text size_text(uint64_t bytes);
struct unit_text mib_text(uint64_t mib);

/* "90s", "30 min", "1h30m", "1.5 hours", "1w". Each number needs a unit. */
bool duration_parse(const char *text, int64_t *ms);
/* "4G", "1.5 GiB" (binary), "500GB" (decimal), in either case. bare: the unit of a number without one, in
 * bytes. False: the text is not a size, or the size is greater than max. */
bool size_parse(const char *text, uint64_t bare, uint64_t max, uint64_t *bytes);
/* Reads "12.5" or "12,5" in thousandths. Returns the rest of the text, or NULL if there is no number. */
const char *decimal_parse(const char *text, uint64_t *thousandths);

#endif
