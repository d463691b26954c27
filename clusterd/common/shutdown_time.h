/* shutdown_time.h - how the time until a shutdown's deadline is divided between the VMs and their host. */
#ifndef CLUSTERD_COMMON_SHUTDOWN_TIME_H
#define CLUSTERD_COMMON_SHUTDOWN_TIME_H

#include <stdint.h>

#define STOP_TIMEOUT_DEFAULT_MS 90000
#define SHUTDOWN_BY_MIN_MS      10000
#define SHUTDOWN_BY_MAX_MS      86400000
#define SHUTDOWN_RESERVE_MAX_MS 40000
#define SHUTDOWN_STOP_MIN_MS    1000 /* with less time, a VM is killed instead of shut down */

#define POWER_OFF_HINT "run on each of these hosts that is still on: systemctl poweroff"

/* The last part of the time, in which the remaining VMs are killed and the host powers off. */
static inline uint64_t shutdown_reserve_ms(uint64_t by_ms)
{
    return by_ms / 3 < SHUTDOWN_RESERVE_MAX_MS ? by_ms / 3 : SHUTDOWN_RESERVE_MAX_MS;
}

/* The VMs that must stop after a given VM: their longest sequence, in VMs and in the time that they need. */
struct stop_chain {
    uint32_t vms;
    uint64_t ms;
};

/* Includes one of those VMs, which is followed by `rest`, and needs `ms` if it runs. */
static inline void stop_chain_include(struct stop_chain *chain, struct stop_chain rest, bool runs,
                                      uint64_t ms)
{
    rest.vms += runs;
    rest.ms += runs ? ms : 0;
    chain->vms = rest.vms > chain->vms ? rest.vms : chain->vms;
    chain->ms = rest.ms > chain->ms ? rest.ms : chain->ms;
}

/* Returns how much of the remaining time a VM may use. The VMs after it keep what they need, but at most an
 * equal share each, so a guest that ignores the power button does not get its database killed. */
static inline uint64_t shutdown_share_ms(int64_t left_ms, struct stop_chain after)
{
    uint64_t left = left_ms > 0 ? (uint64_t)left_ms : 0, equal = left / (after.vms + 1);

    return after.ms < left - equal ? left - after.ms : equal;
}

#endif
