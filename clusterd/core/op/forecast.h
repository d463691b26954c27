/*
 * forecast.h - predicts when the VMs of a draining node will have left, and chooses each VM's method so
 * that all leave before a deadline. This is pure arithmetic: pace.h has the measurements, and drain_time.c
 * is the caller.
 */
#ifndef CLUSTERD_CORE_FORECAST_H
#define CLUSTERD_CORE_FORECAST_H

#include <stdint.h>

#define FORECAST_NEVER UINT32_MAX
#define LANES_AUTO_MAX 8 /* most simultaneous migrations with migrations_per_node=auto */

enum exit_method { WAY_STAY, WAY_LIVE, WAY_QUICK, WAY_STOP, WAYS };
#define WAY_BIT(way) (1u << (way))

/* One VM that must leave the node. Arrays of these are in the order in which the VMs leave. */
struct leaving_vm {
    uint64_t kib;         /* memory that a live migration has to send */
    uint32_t dirty_kib_s; /* dirty page rate; dirtied memory is sent again */
    /* How long each method takes. The value for WAY_LIVE excludes the time to transfer the memory. */
    uint32_t takes_ms[WAYS];
    uint32_t still_ms[WAYS]; /* downtime by method */
    uint32_t may;            /* WAY_BIT() of each allowed method */
    enum exit_method way;    /* the chosen method */
    uint32_t gone_ms;        /* time since the move began, or 0 if it has not begun */
    /* Set by the forecast to the time until the VM has left, or to FORECAST_NEVER if the VM stays. */
    uint32_t end_ms;
    uint32_t begin_ms; /* set by the forecast to the time until the VM's turn */
};

/* The node's capacity for outgoing migrations. */
struct exit_capacity {
    uint32_t lanes;     /* number of simultaneous migrations */
    uint32_t kib_s;     /* total bandwidth */
    uint32_t one_kib_s; /* highest bandwidth of a single migration */
};

/* Sets end_ms of each VM. Returns the latest of these times, ignoring VMs that stay. */
uint32_t forecast_end_times(struct leaving_vm *v, unsigned n, const struct exit_capacity *capacity);
/*
 * Like forecast_end_times(), but switches VMs to a faster method from v[].may if some VM would otherwise miss
 * the deadline. Switches as few as possible, starting with those that save the most time per millisecond of
 * added downtime. Returns the number of VMs that are still late.
 */
unsigned forecast_fit_methods_to_deadline(struct leaving_vm *v, unsigned n,
                                          const struct exit_capacity *capacity, uint32_t within_ms);
/* Returns the number of simultaneous migrations that empties a node soonest if all its VMs are like
 * `typical`. Prefers fewer migrations if the difference is small. */
uint32_t forecast_best_parallelism(const struct leaving_vm *typical, const struct exit_capacity *capacity);

#endif
