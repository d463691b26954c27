/* backoff.h - pauses that double with each failed attempt. */
#ifndef CLUSTERD_COMMON_BACKOFF_H
#define CLUSTERD_COMMON_BACKOFF_H

#include <stdint.h>

/* The pause after `tries` failures: `first` after one, and never more than `max`. */
static inline uint32_t backoff_ms(uint32_t first, uint32_t tries, uint32_t max)
{
    uint64_t ms = first;

    for (; tries > 1 && ms < max; tries--) {
        ms *= 2;
    }
    return ms < max ? (uint32_t)ms : max;
}

#endif
