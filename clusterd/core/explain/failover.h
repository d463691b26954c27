/* failover.h - simulates the loss of nodes with the real placement, for `explain node --if-lost`. */
#ifndef CLUSTERD_CORE_EXPLAIN_FAILOVER_H
#define CLUSTERD_CORE_EXPLAIN_FAILOVER_H

#include "core/room/room.h"

/* What happens automatically to a VM of a lost node. */
struct vm_failover {
    struct vm *vm;
    uint32_t from;
    uint32_t to;      /* the node that restarts the VM, or 0 if the VM stays down */
    uint32_t down_ms; /* from the failure until QEMU runs, excluding the guest's boot */
    bool measured;    /* the VM's start time was measured, not guessed */
    char why[TEXT_SIZE];
};

struct failover_listener {
    /* Called for each VM of the lost nodes, in start order. */
    void (*vm)(void *ctx, const struct vm_failover *f);
    /* Called before that for each step of the plans that follow. The return of a displaced VM is a step that
     * serves no VM. With make_room=ask, the last steps may need an operator's approval. */
    void (*step)(void *ctx, const struct room_step *step, bool needs_approval);
    void *ctx;
    bool unattended; /* nobody approves a plan */
};

/* The nodes are fenced in `scratch`, and its VMs moved. earliest_start_ms is the time from the failure until
 * the first VM can start. Returns 0 or RC_NO_MEMORY. */
int failover_predict(struct state *scratch, const struct world *w, node_set nodes, uint32_t earliest_start_ms,
                     const struct failover_listener *listener);

#endif
