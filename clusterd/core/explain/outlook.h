/* outlook.h - predicts placement decisions for `explain vm --where`, and the time of a restart. */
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

/* Returns how long a VM of the lost node takes to start elsewhere. `vm` may be NULL. */
uint32_t outlook_estimate_start_ms(const struct node *lost, const struct vm *vm);

#endif
