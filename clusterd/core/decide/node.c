/* node.c - nodes that are gone (N1, N2), or do not come after a cold start. */
#include "core/fence/disk_fence.h"
#include "core/fence/lock_release.h"
#include "core/node/hung_libvirt.h"
#include "core/node/isolation.h"
#include "core/node/losses.h"
#include "core/node/slow_disk.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/shutdown/shutdown.h"

#include <stdio.h>

#define ASKS_MAX 10 /* for each node that is awaited after a cold start: some minutes */

const char *core_ailment(const struct world *w, uint32_t node)
{
    node_set bit = NODE_BIT(node);

    return (w->stopped & bit) != 0 ? "clusterd was stopped on the node"
           : (w->observing & bit) != 0
               ? "clusterd on the node is in observer mode and manages no VMs (its log gives the reason)"
           : (w->unstored & bit) != 0 ? "the node cannot write its journal"
           : (w->blind & bit) != 0    ? "libvirt on the node is not responding"
           : (w->late & bit) != 0
               ? "the node has not reported which VMs it runs, and that report is long overdue"
           : (w->barred & bit) != 0 ? "the node cannot join yet, because it may still be fenced by a fence "
                                      "agent that was started on another node (N1)"
                                    : NULL;
}

/* ---- nodes that are gone (N1, N2) ---- */

/* It has not been heard since the cold start. */
static bool is_booting(const struct state *s, const struct node *n)
{
    return n->state == NODE_GRACE ? n->loss < s->cold.index : !node_has_come(s, n);
}

/* Says why the cluster does not wait, or no longer waits, for a node outside the membership. */
static const char *loss_detail(const struct decide *d, const struct node *n)
{
    if (n->stopped) {
        return "; its clusterd was stopped and did not restart in time";
    }
    if (d->s->opt.no_quorum == NO_QUORUM_KEEP && (d->w->impaired & NODE_BIT(n->id)) != 0) {
        return "; it reports on the witness that it cannot serve its VMs";
    }
    return node_is_isolated(n) ? "; it did not rejoin in time, or stopped writing to the witness" : "";
}

static void decide_lost(struct decide *d, const struct node *n)
{
    bool ring = (d->w->ring & NODE_BIT(n->id)) != 0;
    struct event *e;

    if (n->outcast && n->state == NODE_OFFLINE && ring) {
        e = decide_emit(d, EV_NODE_LOST,
                        "node '%s' was evicted when quorum was forced, but has reappeared; it will be fenced "
                        "unless it joins within restart_grace_ms (A16)",
                        n->name);
        if (e != NULL) {
            e->node = n->id;
            e->id = n->session;
        }
        return;
    }
    if ((d->w->present & NODE_BIT(n->id)) != 0 ||
        (n->state != NODE_ONLINE && n->state != NODE_JOINING && n->state != NODE_GRACE)) {
        return;
    }
    if (d->s->startup && is_booting(d->s, n)) {
        decide_note(d, "the cluster has just started; waiting up to startup_grace_ms for the node to join");
        return;
    }
    if (!ring && (d->w->coming & NODE_BIT(n->id)) != 0) { /* in the ring, DL_GRACE gives it that time */
        decide_note(d,
                    "quorum has just been restored; waiting up to restart_grace_ms for the node to rejoin");
        isolation_begin_after_takeover(d, n);
        return;
    }
    if (n->stopped && (d->w->stopped & NODE_BIT(n->id)) != 0) {
        decide_note(
            d, ring && n->loss < d->s->cold.index
                   ? "clusterd on the node was stopped cleanly before the cluster restarted; if the node has "
                     "rebooted since then, its VMs stay down until you start clusterd there (N2)"
               : ring ? "clusterd on the node was stopped cleanly; its VMs keep running unmanaged as "
                        "long as corosync is running on the node (N2)"
                      : "clusterd on the node was stopped cleanly, and its corosync is now down too; "
                        "waiting up to restart_grace_ms for the node to rejoin (N2)");
        return;
    }
    if (n->state == NODE_GRACE && (d->w->observing & NODE_BIT(n->id)) != 0) {
        decide_note(d, "clusterd on the node is idle in observer mode (see its log for why); the node's VMs "
                       "keep running unmanaged (A15)");
        return;
    }
    if (isolation_delays_loss(d, n)) {
        return;
    }
    if (n->state == NODE_GRACE && ring && !node_is_isolated(n)) {
        decide_note(d, "clusterd on the node is not responding, but corosync is still running; waiting up to "
                       "restart_grace_ms for the node to rejoin");
        return;
    }
    e = decide_emit(
        d, EV_NODE_LOST,
        ring ? "clusterd on node '%s' is not responding, but corosync is still running%s (N2)"
             : "node '%s' dropped out of the corosync membership without leaving the cluster cleanly%s (N2)",
        n->name, ring ? "" : loss_detail(d, n));
    if (e != NULL) {
        e->node = n->id;
        e->num = ring ? 0 : 1;
        e->id = n->session; /* which daemon of it is lost: it may be back by the time this is committed */
    }
}

/* A16: the word that the operator gave with `quorum force`. */
static void decide_given_up(struct decide *d, const struct node *n)
{
    struct event *e;

    if (n->given_up != 0 && n->given_up == n->loss && n->state == NODE_UNCLEAN) {
        e = decide_emit(d, EV_NODE_GIVEN_UP, "the operator declared node '%s' down when forcing quorum (N3)",
                        n->name);
        if (e != NULL) {
            e->node = n->id;
        }
    }
}

/*
 * L1: a host that stays off after a blackout is known at once where its fence devices say so, and its VMs
 * need not wait for it. One that is on may be booting, and is not switched off; where a device could not be
 * asked (its switch boots as well), that is tried again.
 */
static void ask_the_power(struct decide *d, const struct node *n)
{
    struct event *e;

    if (!node_may_come(d->s, n) || ((d->w->present | d->w->ring) & NODE_BIT(n->id)) != 0 ||
        count_power_fences(d->s, n->id) == 0 || !decide_ready(d, d->w->self)) {
        return;
    }
    for (unsigned i = 0; i < d->s->ops; i++) {
        const struct op *o = &d->s->op[i];

        if (o->kind == OP_CONFIRM && o->node == n->id && o->id > d->s->cold.index &&
            (o->state < OPS_DONE || (o->phase & CONFIRM_ON) != 0 || n->fence_wait || n->fence_tries == 0 ||
             n->fence_tries >= ASKS_MAX)) {
            return;
        }
    }
    e = decide_emit(d, EV_OP_BEGIN,
                    "node '%s' has not joined since the cluster started and may be powered off (L1)",
                    n->name);
    if (e != NULL) {
        e->num = OP_CONFIRM;
        e->node = n->id;
    }
}

/* The VM is on the node, or may have to start there again. */
static bool is_left_on(const struct state *s, const struct vm *vm, uint32_t node)
{
    const struct op *o = state_op(s, vm->op);
    bool failed = o == NULL && vm->wanted == WANT_RUNNING && !vm_comes_back(vm);

    return vm_claim(vm, node) != NULL || (o != NULL && o->from == node) || (vm->owner == node && !failed);
}

/* Its drain has failed, and the VMs that were left have gone or failed since. */
static void decide_emptied(struct decide *d, const struct node *n)
{
    struct event *e;

    if (n->mode != MODE_DRAINING || n->op != 0) {
        return;
    }
    if (node_holds_mounts(d->s, n->id)) {
        d->nodes_wait = true;
        return;
    }
    for (unsigned i = 0; i < d->s->vms; i++) {
        if (is_left_on(d->s, d->s->vm[i], n->id)) {
            d->nodes_wait = true;
            return;
        }
    }
    for (unsigned i = 0; i < d->s->ops; i++) {
        if (drain_waits_for_op(d->s, n->id, &d->s->op[i], NULL)) {
            d->nodes_wait = true;
            return;
        }
    }
    e = decide_emit(d, EV_NODE_DRAINED, "the drain of node '%s' did not finish, but no VM is left on it now",
                    n->name);
    if (e != NULL) {
        e->node = n->id;
    }
}

/* Nothing to decide: why it takes so long. */
static void note_barred(struct decide *d, const struct node *n)
{
    const struct node *by = node_barred_by(d->s, n);

    if (by != NULL && lock_release_may_act(d->s, n->id, by->id)) {
        decide_note(
            d,
            "node '%s' may still release this node's storage locks; this node joins when that node has "
            "reported the result or is fenced (C8)",
            by->name);
    } else if (by != NULL && by->state == NODE_UNCLEAN) {
        decide_note(d,
                    "this node cannot join, because a fence agent on lost node '%s' may still fence it (N1); "
                    "wait until the lost node rejoins or is fenced, or confirm it is powered off: clusterctl "
                    "node confirm-down %s",
                    by->name, by->name);
    } else if (by != NULL) {
        decide_note(d,
                    "a fence agent on node '%s' may still fence this node; this node joins when that agent "
                    "has exited (N1)",
                    by->name);
    }
}

void decide_node(struct decide *d, const struct node *n)
{
    d->note[0] = '\0';
    if (shutdown_decide_absent_node(d, n)) {
        return;
    }
    note_barred(d, n);
    decide_lost(d, n);
    decide_given_up(d, n);
    losses_decide_node_unstable(d, n);
    slow_disk_decide_change(d, n);
    decide_fence(d, n);
    decide_lock_release(d, n);
    decide_node_drain_on_storage_loss(d, n);
    decide_hung_libvirt_fencing(d, n);
    decide_key_registration(d, n);
    ask_the_power(d, n);
    decide_emptied(d, n);
    sleep_decide_power_off(d, n);
}
