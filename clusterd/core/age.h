/* age.h - how long ago a stored wall-clock time is. */
#ifndef CLUSTERD_CORE_AGE_H
#define CLUSTERD_CORE_AGE_H

#include "core/state.h"

/* A time in the future comes from a wrong clock. It counts as equally far in the past, so that a back-off
 * does not last until that time. */
static inline int64_t age_ms(const struct state *s, int64_t now_ms, int64_t then_ms)
{
    return !LEGACY_BELOW(s, 10) && then_ms > now_ms ? then_ms - now_ms : now_ms - then_ms;
}

#endif
