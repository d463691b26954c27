/* check.c - checks the invariants of the cluster state, including the claim rule S1. */
#include "core/core.h"
#include "core/state_edit.h"

#include <string.h>

static const char *check_vm_invariants(const struct state *s, const struct vm *vm)
{
    unsigned running = 0;
    const struct job *j = vm->job ? state_job(s, vm->job) : NULL;
    const struct op *o = vm->op ? state_op(s, vm->op) : NULL;

    for (unsigned i = 0; i < vm->claims; i++) {
        running += vm->claim[i].obs == OBS_RUNNING;
        for (unsigned k = i + 1; k < vm->claims; k++) {
            if (vm->claim[k].node == vm->claim[i].node) {
                return "the cluster state records a VM twice on the same node";
            }
        }
        if (state_node(s, vm->claim[i].node) == NULL) {
            return "the cluster state records a VM on a node that does not exist";
        }
        if (vm->claim[i].from != 0 && vm_claim(vm, vm->claim[i].from) == NULL) {
            return "a VM has an incoming migration, but the cluster state does not record the VM on the "
                   "source node (C1)";
        }
        if (vm->claim[i].obs == OBS_ABSENT && vm->claim[i].from == 0) {
            return "the cluster state records a VM on a node, although the VM is known to be absent from "
                   "that node (C1)";
        }
    }
    if (running > 1) {
        return "a VM was seen running on two nodes (S1)";
    }
    if (vm->stop.forced && vm->wanted != WANT_STOPPED) {
        return "a VM was powered off, but its desired state is not 'stopped' (G4)";
    }
    if (vm->copy != NULL && vm->copy->unsettled && vm->claims == 0) {
        return "a VM is not active on any node, but the cluster is still waiting to learn whether it runs on "
               "its old or its new disk files (D2)";
    }
    if (vm->job != 0 && (j == NULL || strcmp(j->subject, vm->name) != 0)) {
        return "the cluster state links a VM to a task that is not in progress";
    }
    if (vm->op != 0 && (o == NULL || o->state >= OPS_DONE)) {
        return "the cluster state links a VM to an operation that has already finished";
    }
    if (j != NULL && job_row(j->kind)->needs == NEEDS_NOWHERE &&
        (vm_claim_set(vm) & ~NODE_BIT(j->node)) != 0) {
        return "a VM is being started while it may still exist on another node (S1)";
    }
    return NULL;
}

static const char *check_node_invariants(const struct state *s, const struct node *n)
{
    bool lost = n->state == NODE_GRACE || n->state == NODE_UNCLEAN;

    if (lost != (n->loss != 0)) {
        return "a node's state and its failure record disagree about whether the node is lost (N1)";
    }
    if (n->inventory_term != 0 && n->state != NODE_ONLINE && n->state != NODE_JOINING) {
        return "a node's list of VMs is marked as current, although the node is neither online nor joining "
               "(C3)";
    }
    if (((n->fence_wait && node_has_come(s, n)) || n->fence_wanted) && n->state != NODE_UNCLEAN) {
        return "a node is waiting to be fenced but is not marked as lost (S3)";
    }
    if (n->stopped && n->state != NODE_GRACE) {
        return "a node's clusterd is marked as stopped cleanly, which contradicts the node's state (N2)";
    }
    return NULL;
}

static const char *check_job_invariants(const struct state *s, const struct job *j)
{
    const struct node *n = state_node(s, j->node);

    if (!j->orphan && (n == NULL || (n->state != NODE_ONLINE && n->state != NODE_JOINING))) {
        return "an action is recorded as in progress on a node that is neither online nor joining (C2)";
    }
    if (j->orphan && !job_row(j->kind)->bars_node) {
        return "a task other than fencing is still recorded as running on a node whose clusterd has exited "
               "(N1)";
    }
    return NULL;
}

static const char *check_cluster_invariants(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const char *wrong = s->node[id].id != 0 ? check_node_invariants(s, &s->node[id]) : NULL;

        if (wrong != NULL) {
            return wrong;
        }
    }
    for (unsigned i = 0; i < s->jobs; i++) {
        const char *wrong = check_job_invariants(s, &s->job[i]);

        if (wrong != NULL) {
            return wrong;
        }
    }
    return NULL;
}

const char *core_check_touched(const struct state *s)
{
    if (s->touched_all) {
        return core_check(s);
    }
    for (unsigned i = 0; i < s->touches; i++) {
        const struct job *j = s->touched[i]->job ? state_job(s, s->touched[i]->job) : NULL;
        const char *wrong = check_vm_invariants(s, s->touched[i]);

        wrong = wrong == NULL && j != NULL ? check_job_invariants(s, j) : wrong;
        if (wrong != NULL) {
            return wrong;
        }
    }
    return s->touched_cluster ? check_cluster_invariants(s) : NULL;
}

const char *core_check(const struct state *s)
{
    const char *cluster = check_cluster_invariants(s);

    if (cluster != NULL) {
        return cluster;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        const char *wrong = check_vm_invariants(s, s->vm[i]);

        if (wrong != NULL) {
            return wrong;
        }
    }
    for (unsigned i = 1; i < s->vms; i++) {
        if (strcmp(s->vm[i - 1]->name, s->vm[i]->name) >= 0 ||
            strcmp(s->by_uuid[i - 1]->uuid, s->by_uuid[i]->uuid) >= 0) {
            return "the VM list in the cluster state is not sorted";
        }
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        if (volume_is_exclusive(s->volume[i]) && (s->volume[i]->online & ~s->volume[i]->held) != 0) {
            return "an exclusive volume is mounted on a node that the cluster has not assigned it to (D5)";
        }
    }
    return state_accounts(s)
               ? NULL
               : "cached values in the cluster state do not match the data they are derived from";
}
