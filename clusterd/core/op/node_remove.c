/* node_remove.c - removes an empty node from the cluster (A9). */
#include "core/exclusive/exclusive.h"
#include "core/op/op.h"
#include "core/storage_move/copy.h"

#include <string.h>

/* Rejects the removal while a VM, a mounted exclusive volume or a job might still be on the node (C1). */
static int check_node_is_empty(struct apply *a, const struct node *n)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *vm = a->s->vm[i];
        bool from = false;

        for (unsigned k = 0; k < vm->claims; k++) {
            from = from || vm->claim[k].from == n->id;
        }
        if ((vm->unseen & NODE_BIT(n->id)) != 0) {
            (void)reject(a, RC_REFUSED, "node '%s' has not yet reported whether it is running VM '%s' (C1)",
                         n->name, vm->name);
            advise(a, "try again in a moment");
            return RC_REFUSED;
        }
        if (vm_claim(vm, n->id) != NULL || from) {
            (void)reject(a, RC_REFUSED, "VM '%s' may be running on node '%s' (C1)", vm->name, n->name);
            advise(a, "drain the node first: clusterctl node drain %s", n->name);
            return RC_REFUSED;
        }
    }
    if (node_holds_mounts(a->s, n->id)) {
        (void)reject(a, RC_REFUSED, "node '%s' may have an exclusive volume mounted (D5)", n->name);
        advise(a, "see where the volumes are mounted: clusterctl volume list");
        return RC_REFUSED;
    }
    for (unsigned i = 0; i < a->s->jobs; i++) {
        const struct job *j = &a->s->job[i];
        enum subject about = job_row(j->kind)->subject;

        /* Check jobs as well as claims, because a node can copy a stopped VM's files without a claim (D3).
         * Jobs on volumes do not count, because they are discarded when the node is removed. */
        if (j->to == n->id || (j->node == n->id && about != OF_VOLUME)) {
            (void)reject(a, RC_REFUSED, "node '%s' is still busy with an action: %s '%s'", n->name,
                         job_noun(j->kind), j->subject);
            advise(a, "try again when that work has finished");
            return RC_REFUSED;
        }
    }
    return 0;
}

/* D3: after the removal, another node would clean up while a killed agent's child can still create files. */
static int check_copy_agents_have_exited(struct apply *a, const struct node *n)
{
    const struct vm *vm = copy_find_vm_with_agent_on(a->s, n->id);

    if (vm == NULL || LEGACY_BELOW(a->s, 10)) {
        return 0;
    }
    (void)reject(a, RC_REFUSED,
                 "node '%s' may still be modifying files from a storage migration of VM '%s' (D3)", n->name,
                 vm->name);
    advise(a, "try again in a moment");
    return RC_REFUSED;
}

static int node_remove_begin(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    unsigned others = 0;
    struct op *o;

    if (n == NULL && a->e->node != 0 && a->e->subject[0] != '\0') {
        /* A node of the initial configuration that never joined is a member of the journal, but is missing
         * from the state. Create it, so that it can be removed. */
        return member_create_node(a, OP_NODE_REMOVE) != NULL ? 0 : a->out->rc;
    }
    if (n == NULL) {
        return reject(a, RC_NOT_FOUND, "node %u does not exist", a->e->node);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        others += id != n->id && a->s->node[id].id != 0;
    }
    if (others == 0) {
        return reject(a, RC_REFUSED, "node '%s' is the last node of the cluster", n->name);
    }
    if (n->op != 0) {
        (void)reject(a, RC_REFUSED, "node '%s' is busy with operation %llu", n->name,
                     (unsigned long long)n->op);
        advise(a, "wait for the operation: clusterctl ops wait %llu", (unsigned long long)n->op);
        return RC_REFUSED;
    }
    if (n->state == NODE_ONLINE && n->mode != MODE_DRAINED) {
        (void)reject(a, RC_REFUSED, "node '%s' is still online and %s", n->name, node_mode_key(n->mode));
        advise(a, "stop clusterd on the node, or drain it first: clusterctl node drain %s", n->name);
        return RC_REFUSED;
    }
    if (n->state != NODE_ONLINE && n->state != NODE_OFFLINE) {
        (void)reject(a, RC_REFUSED,
                     "node '%s' is %s, so the cluster does not know which VMs are running on it (S3)",
                     n->name, node_state_text(a->s, n));
        advise(a,
               n->state == NODE_JOINING ? "wait until the node is online"
               : n->stopped             ? "first start clusterd on that node: systemctl start clusterd"
                            : "fence the node (clusterctl node fence %s); or, if you are sure that it is "
                              "powered off: clusterctl node confirm-down %s",
               n->name, n->name);
        return RC_REFUSED;
    }
    if (check_node_is_empty(a, n) != 0 || check_copy_agents_have_exited(a, n) != 0 ||
        member_check_removal_against_rules(a, n) != 0) {
        return a->out->rc;
    }
    o = op_begin_node(a, n, OP_NODE_REMOVE);
    if (o == NULL) {
        return a->out->rc;
    }
    n->op = o->id;
    n->mode = MODE_DRAINED; /* so that the node gets no VMs if it returns meanwhile */
    return 0;
}

int apply_node_removed(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    struct op *o = member_find_active_node_op(a, n, OP_NODE_REMOVE);

    if (o == NULL) {
        return reject(a, RC_REFUSED, "node %u is not being removed", a->e->node);
    }
    if (check_node_is_empty(a, n) != 0 || member_check_removal_against_rules(a, n) != 0) {
        return a->out->rc;
    }
    op_finish(a, o, OPS_DONE, NULL);
    member_purge_node(a, n);
    a->s->former |= NODE_BIT(a->e->node);
    a->s->lingering |= NODE_BIT(a->e->node);
    return 0;
}

static int refuse_node_remove_cancel(struct apply *a, struct op *o)
{
    return reject(a, RC_REFUSED,
                  "operation %llu is removing a node and cannot be cancelled; it finishes automatically",
                  (unsigned long long)o->id);
}

static void decide_node_remove_step(struct decide *d, const struct op *o)
{
    const struct node *n = member_get_node_once_journal_updated(d, o, false);
    struct event *e =
        n == NULL ? NULL
                  : decide_emit(d, EV_NODE_REMOVED, "node '%s' is no longer a cluster member (A9)", n->name);

    if (e != NULL) {
        e->node = n->id;
    }
}

const struct op_driver op_node_remove = {.command = EV_CMD_NODE_REMOVE,
                                         .begin = node_remove_begin,
                                         .cancel = refuse_node_remove_cancel,
                                         .next = decide_node_remove_step};
