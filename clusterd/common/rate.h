/*
 * rate.h - how fast data may be copied, as people write it and as programs count it: in bytes a second.
 */
#ifndef CLUSTERD_COMMON_RATE_H
#define CLUSTERD_COMMON_RATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RATE_MIN (UINT64_C(64) << 10) /* with less, a copy is taken for one that stands still */
#define RATE_MAX (UINT64_C(1) << 50)
#define RATE_HELP                                                                                            \
    "use a rate such as 100M or 1.5GiB/s (binary units), 100MB/s (decimal) or 800Mbit/s, or 'none' for no "  \
    "limit"

/*
 * "100M", "1.5 GiB/s", "250MB/s", "800Mbit/s"; "0" and "none" are 0, which is no limit. A number without a
 * unit is one of bytes. False: it is no rate, or not between RATE_MIN and RATE_MAX; *out is as it was then.
 * core_apply() calls this, so all releases must accept the same texts.
 */
bool rate_parse(const char *text, uint64_t *out);
/* "100 MiB/s", "none" for 0. */
void rate_text(uint64_t bytes_s, char *out, size_t size);

#endif
