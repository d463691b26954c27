/* units.h - parses and formats human-readable durations and sizes. */
#ifndef CLUSTERD_COMMON_UNITS_H
#define CLUSTERD_COMMON_UNITS_H

#include <stdint.h>

#define DAY_MS INT64_C(86400000)

/* Returns by how much `value` exceeds `base`, or 0. */
static inline uint64_t excess(uint64_t value, uint64_t base)
{
    return value > base ? value - base : 0;
}

/* Returned by value, so that `duration_text(ms).text` can be an argument of printf. */
struct unit_text {
    char text[32];
};

/* Formats a duration with at most two units: "300 ms", "1.5 s", "90 s", "2 min 30 s", "1 h", "3 d 4 h". */
struct unit_text duration_text(int64_t ms);
/* These format a size in binary units: "512 B", "256 MiB", "1.5 GiB". */
struct unit_text size_text(uint64_t bytes);
struct unit_text mib_text(uint64_t mib);

/* Parses a duration such as "90s", "30 min", "1h30m", "1.5 hours" or "1w". Each number needs a unit. */
bool duration_parse(const char *text, int64_t *ms);
/* Parses a size such as "4G", "1.5 GiB" (binary) or "500GB" (decimal), ignoring case. A number without a
 * unit is multiplied by `default_unit_bytes`. Returns false if the text is invalid or the size exceeds max.
 */
bool size_parse(const char *text, uint64_t default_unit_bytes, uint64_t max, uint64_t *bytes);
/* Parses a decimal number into thousandths: "12.5" or "12,5" gives 12500. Returns the rest of the text, or
 * NULL if there is no number. */
const char *decimal_parse(const char *text, uint64_t *thousandths);

#endif
