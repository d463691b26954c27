/*
 * forecast_times.h - when the VMs of lost nodes would run and be ready again.
 *
 * It plays their starts by the rules of vm/order.c and op/launch.c: start_after with its timeout, the start
 * slots of each node, and the start limit of each volume.
 */
#ifndef CLUSTERD_CORE_EXPLAIN_FORECAST_TIMES_H
#define CLUSTERD_CORE_EXPLAIN_FORECAST_TIMES_H

#include "core/guest/boot.h"

/* The names are borrowed from the state. */
struct restart_times {
    uint32_t wait_ms;  /* for other VMs and in the start queues */
    uint32_t down_ms;  /* until QEMU runs */
    uint32_t ready_ms; /* until the VM is ready */
    enum boot_basis boot;
    const char *waits_for; /* the dependency that delays the start longest, or NULL */
    bool wait_times_out;
    /* This VM or one before it, if its boot is not measured; the times are then lower bounds. Else NULL. */
    const char *unmeasured;
};

struct restart {
    const struct vm *vm;
    uint32_t from, to;
    uint64_t earliest_ms;       /* when node `to` could start the VM; all times count from the same moment */
    struct restart_times times; /* the result */
};

/* `restarts` are in the order of their priority. `lost` are the nodes that have failed. Returns 0 or
 * RC_NO_MEMORY. */
int forecast_time_restarts(const struct state *s, node_set lost, struct restart *restarts, unsigned count);

#endif
