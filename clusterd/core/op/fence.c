/*
 * fence.c - the operation that fences a node deliberately: on an operator's command, after storage loss
 * (D8), or because libvirtd hangs (N6). The node counts as lost from then on, and decide/fence.c does the
 * rest.
 */
#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "core/node/hung_libvirt.h"
#include "core/node/zone.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"

static int start_fence_op(struct apply *a, struct node *n)
{
    if (op_begin_node(a, n, OP_FENCE) == NULL) {
        return a->out->rc;
    }
    n->fence_wanted = true;
    n->fence_wait = false;
    n->fence_tries = 0; /* count only this operation's attempts */
    if (n->state != NODE_UNCLEAN) {
        node_lose(a, n, NODE_UNCLEAN); /* treat the node like one that has become unreachable */
    }
    return 0;
}

/* Rejects fencing because no fence device is verified to control the node. The node would count as lost,
 * and nothing could confirm that it is off (N5). */
static int reject_unverified_fencing(struct apply *a, const struct node *n)
{
    char why[TEXT_SIZE];

    (void)reject(a, RC_REFUSED, "%s (N5)", fence_why_device_unverified_for_node(a->s, n->id, why));
    if ((fence_nodes_known_running(a->s) & NODE_BIT(n->id)) != 0) {
        advise(a, "fix the fence device, then test it: clusterctl fence test %s",
               fence_first_unverified_device(a->s, n->id)->name);
    } else {
        advise(a, "power off the host, then run: clusterctl node confirm-down %s", n->name);
    }
    return RC_REFUSED;
}

/* The committed loss ends the node's lease, so its watchdog fences it (W1, K11). */
static bool watchdog_will_fence(const struct state *s, const struct node *n)
{
    return !LEGACY_BELOW(s, 10) && n->armed_ms != 0;
}

static int begin_requested_fence(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);

    if (n == NULL) {
        return a->out->rc;
    }
    if (node_is_isolated(n) && watchdog_will_fence(a->s, n)) {
        return start_fence_op(a, n);
    }
    if (state_fences_of(a->s, n->id) == 0) {
        (void)reject(a, RC_REFUSED, "node '%s' has no fence device", n->name);
        advise(a, "add a fence device: clusterctl fence add NAME --agent AGENT --nodes %s", n->name);
        return RC_REFUSED;
    }
    if (n->state == NODE_OFFLINE) {
        return reject(a, RC_REFUSED, "node '%s' is already offline", n->name);
    }
    if (!fence_node_has_verified_level(a->s, n->id)) {
        return reject_unverified_fencing(a, n);
    }
    if (!node_has_others(a->s, n->id)) { /* nobody could fence it, so it would stay lost forever (L2) */
        (void)reject(a, RC_REFUSED, "no other node is online to fence node '%s'", n->name);
        advise(a, "stop the node's VMs, then power off the host manually");
        return RC_REFUSED;
    }
    return start_fence_op(a, n);
}

static int begin_fence_for_hung_libvirt(struct apply *a, struct node *n)
{
    char why[TEXT_SIZE];

    if (!libvirt_hang_allows_fencing(a->s, n, why)) {
        return reject(a, RC_REFUSED, "node '%s' cannot be fenced for a hung libvirtd: %s (N6)", n->name, why);
    }
    state_touch(a->s, NULL);
    return start_fence_op(a, n);
}

/* Begins a fence that the cluster has decided on: for a hung libvirtd (N6), or after storage loss, once
 * the node has only VMs that hang on the lost storage (D8). */
static int begin_automatic_fence(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);
    const struct op *drain = n != NULL ? state_op(a->s, n->op) : NULL;
    char why[TEXT_SIZE] = "the VMs that can still be moved have not left the node yet";

    if (n == NULL) {
        return a->out->rc;
    }
    if (!LEGACY_BELOW(a->s, 7) && event_get(a->e, "cause") != NULL) {
        return begin_fence_for_hung_libvirt(a, n);
    }
    if (drain == NULL || (drain->flags & a->e->flags & EVF_LOSS) == 0 ||
        !loss_allows_node_drain_or_fence(a->s, n, true, why)) {
        return reject(a, RC_REFUSED,
                      "node '%s' has lost access to its storage, but cannot be fenced now: %s (D8)", n->name,
                      why);
    }
    if (start_fence_op(a, n) == 0) {
        state_touch(a->s, NULL);
        op_end_of_node(a, n->id, OP_DRAIN, OPS_DONE, NULL);
    }
    return a->out->rc;
}

static void handle_fence_op_end(struct apply *a, const struct op *o)
{
    struct node *n = state_node(a->s, o->node);

    if (n != NULL) {
        n->fence_wanted = false; /* whatever the outcome, the node is now allowed to rejoin */
    }
    if ((o->flags & EVF_LOSS) != 0 && o->state == OPS_FAILED) {
        loss_delay_next_fence(a->s, o->node);
    }
}

/* Fails the operation if fencing cannot succeed (L2). The cluster then keeps trying to fence an
 * unreachable node, and lets a reachable one rejoin. */
static void decide_fence_op_step(struct decide *d, const struct op *o)
{
    const struct node *n = state_node(d->s, o->node);
    char why[TEXT_SIZE];

    if (n == NULL || n->state != NODE_UNCLEAN) {
        decide_op_end(d, o, OPS_FAILED, "the node rejoined before it was fenced");
        return;
    }
    if (watchdog_will_fence(d->s, n) && ((d->w->present | d->w->ring) & NODE_BIT(n->id)) == 0) {
        return;
    }
    if (state_fences_of(d->s, n->id) == 0) {
        decide_op_end(d, o, OPS_FAILED, "the node no longer has a fence device");
    } else if (!fence_node_has_verified_level(d->s, n->id)) {
        decide_op_end(d, o, OPS_FAILED, fence_why_device_unverified_for_node(d->s, n->id, why));
    } else if (fence_is_spent(d->s, n) && !fence_runs(d->s, n->id)) {
        text_format(why, sizeof why, "fencing failed after %u attempts: %.300s", n->fence_tries, n->error);
        decide_op_end(d, o, OPS_FAILED, why);
    }
}

const struct op_driver op_fence = {.command = EV_CMD_NODE_FENCE,
                                   .begin = begin_requested_fence,
                                   .decided = begin_automatic_fence,
                                   .ended = handle_fence_op_end,
                                   .next = decide_fence_op_step};
