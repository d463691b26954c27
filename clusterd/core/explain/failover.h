/* failover.h - simulates the loss of nodes with the real placement, for forecast.c. */
#ifndef CLUSTERD_CORE_EXPLAIN_FAILOVER_H
#define CLUSTERD_CORE_EXPLAIN_FAILOVER_H

#include "core/explain/forecast_times.h"
#include "core/room/room.h"

/* What happens automatically to a VM of a lost node. */
struct vm_failover {
    struct vm *vm;
    uint32_t from;
    uint32_t to; /* the node that restarts the VM, or 0 if the VM stays down */
    struct restart_times times;
    char why[TEXT_SIZE];
};

struct failover_listener {
    /* Called for each VM of the lost nodes, those that restart first, in the order of their placement. */
    void (*vm)(void *ctx, const struct vm_failover *f);
    /* Called before that for each step of the plans that follow. The return of a displaced VM is a step that
     * serves no VM. With make_room=ask, the last steps may need an operator's approval. */
    void (*step)(void *ctx, const struct room_step *step, bool needs_approval);
    void *ctx;
    bool unattended;                        /* nobody approves a plan */
    uint32_t first_start_ms[NODES_MAX + 1]; /* when the VMs of each lost node may start */
};

/* Returns the node whose failure would stop the VM, or 0 if the VM is not active. */
uint32_t failover_node_of(const struct state *s, const struct vm *vm);
/* The nodes are fenced in `scratch`, and its VMs moved. Returns 0 or RC_NO_MEMORY. */
int failover_predict(struct state *scratch, const struct world *w, node_set nodes,
                     const struct failover_listener *listener);

#endif
