/*
 * units.h - durations and sizes as people write them.
 */
#ifndef CLUSTERD_COMMON_UNITS_H
#define CLUSTERD_COMMON_UNITS_H

#include <stdint.h>

/* Returned by value, so that `duration_text(ms).text` can be an argument of printf. */
struct unit_text {
    char text[32];
};

/* "300 ms", "1.5 s", "90 s", "10 min", "2 min 30 s", "1 h", "3 d 4 h". Smaller parts are dropped. */
struct unit_text duration_text(int64_t ms);
/* "512 B", "256 MiB", "1.5 GiB". */
struct unit_text size_text(uint64_t bytes);
struct unit_text mib_text(uint64_t mib);

#endif
