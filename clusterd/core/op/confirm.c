/*
 * confirm.c - confirms that a node is powered off, after it was lost or has not joined since a cold start.
 *
 * An operator confirms this with `node confirm-down`, which is refused while the node shows signs of life
 * (N3). The cluster can also begin the operation, and then relies only on the node's fence devices (S3).
 * With --query, the operation only reports whether those devices show an offline node as powered off.
 */
#include "core/fence/disk_fence.h"
#include "core/fence/lock_release.h"
#include "core/fence/policy.h"
#include "core/fence/verify.h"
#include "core/node/failure.h"
#include "core/node/isolation.h"
#include "core/op/op.h"

#include <string.h>

#define CONFIRM_QUERY 8u /* in the phase, beside CONFIRM_OFF and the others */

static int begin_power_query(struct apply *a, const struct node *n)
{
    struct op *o;

    if (n->state != NODE_OFFLINE || node_may_come(a->s, n)) {
        return reject(a, RC_REFUSED, "node '%s' is %s; only an offline node can be queried", n->name,
                      node_state_key(a->s, n));
    }
    if (count_power_fences(a->s, n->id) == 0) {
        return reject(a, RC_REFUSED, "node '%s' has no power fence device to query", n->name);
    }
    o = op_begin_node(a, n, OP_CONFIRM);
    if (o == NULL) {
        return a->out->rc;
    }
    o->phase = CONFIRM_QUERY;
    return 0;
}

static int begin_confirm_down(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);

    if (n == NULL) {
        return a->out->rc;
    }
    if (a->s->level >= POWER_QUERY_LEVEL && event_get(a->e, "query") != NULL) {
        return begin_power_query(a, n);
    }
    if (n->state != NODE_UNCLEAN && n->state != NODE_GRACE && !node_may_come(a->s, n)) {
        (void)reject(a, RC_REFUSED, "node '%s' is %s; only a lost node can be confirmed down", n->name,
                     node_state_key(a->s, n));
        return RC_REFUSED;
    }
    return op_begin_node(a, n, OP_CONFIRM) != NULL ? 0 : a->out->rc;
}

/* Whether the cluster is waiting for the node to join or rejoin, instead of fencing it. */
static bool cluster_awaits_node_join(const struct state *s, const struct node *n)
{
    return node_may_come(s, n) || n->patience == PATIENCE_RUNS || isolation_allows_power_query(s, n);
}

/* Begins the cluster's own check of whether the node is already off (S3, L1). Only the reports of the
 * node's fence devices count. */
static int begin_automatic_power_check(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    struct op *o;

    if (n == NULL || !cluster_awaits_node_join(a->s, n) || count_power_fences(a->s, n->id) == 0) {
        return reject(a, RC_REFUSED,
                      "the power status of node %u is not checked: either the cluster is not waiting for the "
                      "node to join, or the node has no power fence device",
                      a->e->node);
    }
    o = op_begin_node(a, n, OP_CONFIRM);
    if (o == NULL) {
        return a->out->rc;
    }
    o->recovery = true;
    return 0;
}

/* Whether operation o can still confirm that the node is off. A confirmation is void once the node has
 * rejoined, even if it is then lost again (N1, S3). */
static bool confirmation_is_current(const struct state *s, const struct node *n, const struct op *o)
{
    if (o->kind != OP_CONFIRM || o->node != n->id || o->state >= OPS_DONE) {
        return false;
    }
    if (n->state != NODE_UNCLEAN && !node_is_isolated(n) && !node_may_come(s, n)) {
        return false;
    }
    return n->loss < o->id && !op_is_refuted(o);
}

static enum off_by way_of_confirmation(const struct op *o)
{
    if (o->recovery) {
        return OFF_BY_QUERY;
    }
    return strcmp(o->by, BY_FORCED_QUORUM) == 0 ? OFF_BY_FORCE : OFF_BY_OPERATOR;
}

int apply_node_confirmed(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    struct op *o = state_op(a->s, a->e->id);
    bool cold = n != NULL && node_may_come(a->s, n);

    if (n == NULL || o == NULL || !confirmation_is_current(a->s, n, o)) {
        return reject(a, RC_REFUSED,
                      "the confirmation that node %u is powered off is out of date, and is ignored",
                      a->e->node);
    }
    /* Advance n->loss to the confirmation, so that node_down() also releases the claims of VMs that
     * migrated to the node after its loss but before the confirmation. */
    n->loss = n->loss > o->id ? n->loss : o->id;
    if (o->recovery) { /* C8: verified devices have reported OFF; an operator's confirmation is not enough */
        lock_release_begin(a, n);
    }
    node_down(a, n, o->recovery);
    failure_record(a, n, way_of_confirmation(o));
    /* End any fence operation, unless node_down() left the node lost because a VM might have migrated
     * there since the confirmation. */
    if (n->state == NODE_OFFLINE) {
        op_end_of_node(a, n->id, OP_FENCE, OPS_DONE, NULL);
    }
    if (o->recovery) {
        text_copy(n->error, sizeof n->error,
                  cold ? WORDING(a->s, "the node was already powered off when the cluster started",
                                 "it was off already when the cluster was started")
                       : WORDING(a->s, "the node was found powered off after it was lost",
                                 "it was off when it was lost"));
    }
    op_finish(a, o, OPS_DONE, NULL);
    return 0;
}

static void handle_confirm_down_end(struct apply *a, const struct op *o)
{
    struct node *n = state_node(a->s, o->node);

    if (n != NULL && o->recovery && o->state == OPS_FAILED && (o->phase & CONFIRM_ON) == 0 &&
        node_may_come(a->s, n)) {
        n->fence_tries++; /* the query failed, so retry after a delay (L1) */
        n->fence_wait = true;
    }
}

/* ---- reports of the fence devices ---- */

/* Adds one device's answer to o->phase. `answer` is CONFIRM_ON, CONFIRM_OFF, or 0 for no usable answer. The
 * node is off once all power devices of one fence level report OFF (N3, S3). */
static void record_device_answer(struct apply *a, struct op *o, const struct job *j, uint32_t answer,
                                 const char *error)
{
    const struct fence_device *f = state_fence(a->s, j->subject);

    if (answer == CONFIRM_ON || (answer == 0 && (o->phase & CONFIRM_ON) == 0)) {
        text_copy(o->error, sizeof o->error, error);
    }
    if (answer != CONFIRM_OFF) {
        o->phase |= answer | CONFIRM_OPEN;
    }
    if (f == NULL || fence_next_power_device(a->s, j->to, f->level, f->name) == NULL) {
        o->phase |= (o->phase & CONFIRM_OPEN) == 0 ? CONFIRM_OFF : 0;
        o->phase &= ~CONFIRM_OPEN;
    }
    o->tries++;
}

static void handle_power_status_result(struct apply *a, struct op *o, const struct job *j, enum power power,
                                       const char *error)
{
    const struct fence_device *f = state_fence(a->s, j->subject);
    char text[TEXT_SIZE];

    if (power == POWER_UNKNOWN) {
        record_device_answer(a, o, j, 0, error);
    } else if (power == POWER_ON) { /* evidence that the node is not down (N3) */
        text_format(text, sizeof text,
                    WORDING(a->s, "fence device '%s' reports that node '%s' is powered on",
                            "fence device '%s' says that node '%s' is on"),
                    j->subject, a->s->node[j->to].name);
        record_device_answer(a, o, j, CONFIRM_ON, text);
    } else if (!LEGACY_BELOW(a->s, 7) &&
               (f == NULL || j->id < f->added || !fence_is_verified(a->s, f, j->to))) {
        text_format(text, sizeof text,
                    "fence device '%s' reports OFF, but is not trusted: it has not reported ON for node '%s' "
                    "while the node was up (N5)",
                    j->subject, a->s->node[j->to].name);
        record_device_answer(a, o, j, 0, text);
    } else {
        record_device_answer(a, o, j, CONFIRM_OFF, "");
    }
}

/* D6: a node that has left the cluster may still run DRBD. The answer is not stored, because the host can be
 * powered on without joining. */
static void decide_power_query_step(struct decide *d, const struct op *o, const struct node *n)
{
    const struct fence_device *f = fence_device_after(d->s, o->node, o->tries);

    if (n == NULL || n->state != NODE_OFFLINE) {
        decide_op_end(d, o, OPS_FAILED, "the node is no longer offline");
    } else if ((o->phase & CONFIRM_OFF) != 0) {
        decide_op_end(d, o, OPS_DONE, "the node's fence devices report that it is powered off");
    } else if (f == NULL) {
        decide_op_end(d, o, OPS_FAILED, o->error);
    } else if (!op_has_job(d->s, o->id)) {
        fence_ask_status(d, o, f, n->id);
    }
}

/* Queries the fence devices in turn, then confirms the node as down. Fails if the node shows signs of life
 * (N3). */
static void decide_confirm_down_step(struct decide *d, const struct op *o)
{
    const struct node *n = state_node(d->s, o->node);
    const struct fence_device *f;
    char why[TEXT_SIZE];
    struct event *e;

    if ((o->phase & CONFIRM_QUERY) != 0) {
        decide_power_query_step(d, o, n);
        return;
    }
    if (n == NULL || (n->state != NODE_UNCLEAN && n->state != NODE_GRACE && !node_may_come(d->s, n))) {
        decide_op_end(d, o, OPS_FAILED, "the node is no longer lost");
        return;
    }
    if (n->loss >= o->id) {
        decide_op_end(d, o, OPS_FAILED,
                      "the node rejoined and was lost again; check that it is powered off, then repeat "
                      "clusterctl node confirm-down (N1)");
        return;
    }
    if (((d->w->present | d->w->ring) & NODE_BIT(n->id)) != 0) {
        decide_op_end(d, o, OPS_FAILED, "the node is not down: it is still in the corosync membership (N3)");
        return;
    }
    /* K4: a node that keeps its VMs would go on writing to their disks, so --force does not apply. */
    if ((d->w->beating & NODE_BIT(n->id)) != 0 &&
        ((o->flags & EVF_FORCE) == 0 || node_might_keep_vms(d->s, n))) {
        decide_op_end(
            d, o, OPS_FAILED,
            "the node is isolated but still running: it keeps updating its heartbeat on the witness (N3)");
        return;
    }
    if ((d->w->fading & NODE_BIT(n->id)) != 0 && node_might_keep_vms(d->s, n)) {
        return; /* wait until it is known whether the heartbeat continues */
    }
    if (n->state == NODE_GRACE && !node_is_isolated(n) && !node_may_come(d->s, n)) {
        return; /* wait until the node is marked as lost */
    }
    f = fence_device_after(d->s, n->id, o->tries);
    if ((o->flags & EVF_FORCE) == 0 && f != NULL) {
        if (!op_has_job(d->s, o->id)) {
            fence_ask_status(d, o, f, n->id);
        }
        return;
    }
    if (op_is_refuted(o)) {
        text_format(why, sizeof why,
                    (o->phase & CONFIRM_ON) == 0
                        ? "no fence device could confirm that the node is powered off: %.300s"
                    : o->recovery && node_may_come(d->s, n)
                        ? "%.300s; the node may be booting, so the cluster waits for it to join"
                        : "%.300s",
                    o->error);
        decide_op_end(d, o, OPS_FAILED, why);
        return;
    }
    e = o->recovery
            ? decide_emit(d, EV_NODE_DOWN,
                          "the fence devices of node '%s' report that it is powered off (S3)", n->name)
            : decide_emit(d, EV_NODE_DOWN, "%s confirmed that node '%s' is powered off (S3)",
                          o->by[0] ? o->by : "root", n->name);
    if (e != NULL) {
        e->node = n->id;
        e->id = o->id;
    }
}

const struct op_driver op_confirm = {.command = EV_CMD_NODE_CONFIRM_DOWN,
                                     .begin = begin_confirm_down,
                                     .decided = begin_automatic_power_check,
                                     .ended = handle_confirm_down_end,
                                     .power = handle_power_status_result,
                                     .next = decide_confirm_down_step};
