/* rate.h - parses and formats data rates, such as bandwidth limits. Rates are stored in bytes per second. */
#ifndef CLUSTERD_COMMON_RATE_H
#define CLUSTERD_COMMON_RATE_H

#include <stddef.h>
#include <stdint.h>

/* The lowest allowed rate. A slower copy would appear to be stalled. */
#define RATE_MIN (UINT64_C(64) << 10)
#define RATE_MAX (UINT64_C(1) << 50)
#define RATE_HELP                                                                                            \
    "use a rate such as 100M or 1.5GiB/s (binary units), 100MB/s (decimal) or 800Mbit/s, or 'none' for no "  \
    "limit"

/*
 * Parses a rate such as "100M", "1.5 GiB/s", "250MB/s" or "800Mbit/s". "0" and "none" give 0, which means
 * no limit. A number without a unit is in bytes per second. Returns false, and leaves *out unchanged, if
 * the text is invalid or the rate is outside RATE_MIN to RATE_MAX.
 *
 * All releases must accept the same texts, because core_apply() calls this function, and every node must
 * compute the same state.
 */
bool rate_parse(const char *text, uint64_t *out);
/* Formats a rate, such as "100 MiB/s", or "none" for 0. */
void rate_text(uint64_t bytes_s, char *out, size_t size);

#endif
