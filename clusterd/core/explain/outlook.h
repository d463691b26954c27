/* outlook.h - predicts placement decisions for `explain vm --where`, and the times of a failover. */
#ifndef CLUSTERD_CORE_OUTLOOK_H
#define CLUSTERD_CORE_OUTLOOK_H

#include "core/placement/rating.h"

/* Failover capacity is slow to compute, so spare_nodes is computed for at most this many nodes. */
#define RANKS_WITH_SPARE 8

struct node_rank {
    uint32_t node;
    /* Position in the order of preference, where 1 is best. The rank is 0 if the VM is already on the
     * node, or if the node cannot take the VM. */
    unsigned rank;
    struct rating rating;
    /* How many node failures the cluster would tolerate with the VM on this node, or -1 if that was not
     * computed. */
    int spare_nodes;
    char remark[TEXT_SIZE];
};

/* Fills one row for each node: first the VM's current nodes, then the candidates in order of preference,
 * then the excluded nodes. Returns the number of rows. */
unsigned outlook_rank_nodes(const struct state *s, const struct world *w, const struct vm *vm,
                            struct node_rank out[NODES_MAX]);

#define FENCE_NEVER UINT32_MAX
/* The fence agents' default power_timeout, and the pause before the next attempt. */
#define DEAD_DEVICE_MS 21000
/* Returns how long a working fence device takes to power the node off. */
uint32_t outlook_estimate_power_off_ms(const struct state *s, const struct node *n);
/* Returns the time from detecting the node's loss until its VMs are allowed to start elsewhere, or
 * FENCE_NEVER if an operator would have to confirm that the node is off. */
uint32_t outlook_estimate_fence_ms(const struct state *s, const struct node *n);
/* Returns how long a VM of the lost node takes to start elsewhere. `vm` may be NULL. */
uint32_t outlook_estimate_start_ms(const struct node *lost, const struct vm *vm);

#endif
