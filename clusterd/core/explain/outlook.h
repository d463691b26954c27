/* outlook.h - what placement would do: `explain vm --where` and `explain node --if-lost`. */
#ifndef CLUSTERD_CORE_OUTLOOK_H
#define CLUSTERD_CORE_OUTLOOK_H

#include "core/placement/rating.h"

#define RANKS_WITH_SPARE                                                                                     \
    8 /* the failover capacity is computed for the best nodes only, because that is slow */

struct node_rank {
    uint32_t node;
    unsigned rank; /* from 1; 0: the VM is there, or the node cannot take it */
    struct rating rating;
    int spare_nodes; /* how many nodes could fail with the VM there; -1: not computed */
    char remark[TEXT_SIZE];
};

/* Fills a row for each node: the VM's own, then the candidates from the best, then the others. Returns their
 * number. */
unsigned outlook_where(const struct state *s, const struct world *w, const struct vm *vm,
                       struct node_rank out[NODES_MAX]);

struct vm_failover {
    const struct vm *vm;
    uint32_t to;      /* 0: it stays down */
    uint32_t down_ms; /* from the failure until its QEMU runs; the guest's boot is additional */
    bool measured;    /* its start time is, rather than guessed */
    char why[TEXT_SIZE];
};

#define FENCE_NEVER UINT32_MAX
/* From the detection of the node's loss until its VMs may start; FENCE_NEVER: that needs an operator. */
uint32_t outlook_fence_ms(const struct state *s, const struct node *n);
/* Calls cb for each VM of the node, in the order of their starts. `copy` is changed as if the node were
 * fenced. first_ms: when the first VM may start. Returns 0 or RC_NO_MEMORY. */
int outlook_if_lost(struct state *copy, const struct world *w, uint32_t node, uint32_t first_ms,
                    void (*cb)(void *ctx, const struct vm_failover *f), void *ctx);

#endif
