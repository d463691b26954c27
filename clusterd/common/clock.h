/* clock.h - the monotonic clock and the wall clock, in milliseconds. */
#ifndef CLUSTERD_COMMON_CLOCK_H
#define CLUSTERD_COMMON_CLOCK_H

#include <stdint.h>
#include <time.h>

static inline int64_t clock_ms(clockid_t clock)
{
    struct timespec t;

    (void)clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* Monotonic time, for deadlines and intervals. */
static inline int64_t monotonic_ms(void)
{
    return clock_ms(CLOCK_MONOTONIC);
}

/* Wall-clock time since 1970, for times that are stored or shown. */
static inline int64_t realtime_ms(void)
{
    return clock_ms(CLOCK_REALTIME);
}

#endif
