/* memory_time.h - how long Linux takes to allocate or free a VM's memory. */
#ifndef CLUSTERD_COMMON_MEMORY_TIME_H
#define CLUSTERD_COMMON_MEMORY_TIME_H

#include <stdint.h>

#define SMALL_PAGES_MIB_S 2048   /* allocating any pages, or freeing 4 KiB pages */
#define HUGE_PAGES_MIB_S  102400 /* freeing huge pages, including transparent ones */
#define STOP_FORCE_MAX_MS 20000

/* The time that a deadline must allow for either. */
static inline uint64_t memory_slowest_ms(uint64_t mib)
{
    return mib * 1000 / SMALL_PAGES_MIB_S;
}

/* The last part of a stop's timeout, which is kept for killing QEMU. */
static inline uint64_t stop_force_ms(uint64_t timeout_ms)
{
    return timeout_ms / 6 < STOP_FORCE_MAX_MS ? timeout_ms / 6 : STOP_FORCE_MAX_MS;
}

#endif
