/* replica_lag.h - when a replica counts as behind. */
#ifndef CLUSTERD_COMMON_REPLICA_LAG_H
#define CLUSTERD_COMMON_REPLICA_LAG_H

#include <stdint.h>

/* Returns the age of the newest recovery point above which the replica is "behind". */
static inline int64_t replica_lag_limit_ms(int64_t every_ms)
{
    return 3 * every_ms > 60000 ? 3 * every_ms : 60000;
}

#endif
