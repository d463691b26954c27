/*
 * losses.c - reacts to patterns of node loss.
 *
 * If half of the nodes are lost simultaneously, a failed switch is more likely than that many dead hosts,
 * so they get time to rejoin. A node that is lost repeatedly gets VMs only if no other node can take them.
 * Neither affects safety: recovery waits for fencing, however late it comes (S3).
 */
#include "core/node/losses.h"

#include "core/fence/disk_fence.h"

#include <stdlib.h>
#include <string.h>

#include "common/units.h"

#define SIMULTANEOUS_MS 5000 /* corosync may report one switch failure as several membership changes */

void losses_record_node_loss(struct apply *a, struct node *n)
{
    if (!LEGACY_BELOW(a->s, 6)) {
        memmove(&n->lost_ms[1], &n->lost_ms[0], sizeof n->lost_ms - sizeof n->lost_ms[0]);
        n->lost_ms[0] = a->e->time_ms;
    }
}

/* ---- simultaneous loss of half the nodes ---- */

/* Whether at least half of the nodes were lost at about the same time as n. *lost_count receives their
 * number, including n, and *up_before_count the number of nodes that were up before. */
static bool half_of_nodes_lost(const struct state *s, const struct node *n, unsigned *lost_count,
                               unsigned *up_before_count)
{
    *lost_count = *up_before_count = 0;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *m = state_node(s, id);
        bool there = m != NULL && m->state != NODE_OFFLINE && m->state != NODE_UNCLEAN;
        bool with = m != NULL && m->state == NODE_UNCLEAN && m->lost_ms[0] != 0 &&
                    llabs(m->lost_ms[0] - n->lost_ms[0]) <= SIMULTANEOUS_MS;

        *lost_count += with;
        *up_before_count += with || there;
    }
    return n->lost_ms[0] != 0 && losses_suggest_outage(*lost_count, *up_before_count);
}

int apply_outage_grace_start(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || n->state != NODE_UNCLEAN || n->loss != a->e->id || n->patience != PATIENCE_NONE) {
        return reject(a, RC_REFUSED,
                      "node %u does not need a grace period to rejoin: it is no longer lost, or it has "
                      "already been given one",
                      a->e->node);
    }
    n->patience = PATIENCE_RUNS;
    return 0;
}

void losses_query_power_status(struct decide *d, const struct node *n, uint64_t since)
{
    struct event *e;

    if (count_power_fences(d->s, n->id) == 0) {
        return;
    }
    for (unsigned i = 0; i < d->s->ops; i++) {
        const struct op *o = &d->s->op[i];

        if (o->kind == OP_CONFIRM && o->node == n->id && o->id > n->loss &&
            (o->id > since || o->state < OPS_DONE)) {
            return;
        }
    }
    e = decide_emit(d, EV_OP_BEGIN,
                    "checking whether node '%s' is already powered off; if it is, its VMs can be recovered "
                    "without waiting for it to rejoin (L1)",
                    n->name);
    if (e != NULL) {
        e->num = OP_CONFIRM;
        e->node = n->id;
    }
}

/* Gives the node outage_grace_ms to rejoin if it was lost together with half of the nodes, and has not
 * been given that time yet. Returns whether this applies, even for `clusterctl explain`, where no event is
 * emitted. */
static bool start_outage_grace(struct decide *d, const struct node *n)
{
    unsigned lost, of;
    struct event *e;

    if (n->patience != PATIENCE_NONE || !half_of_nodes_lost(d->s, n, &lost, &of)) {
        return false;
    }
    e = decide_emit(d, EV_NODE_AWAITED,
                    "%u of %u nodes were lost simultaneously, so the network may have failed; node '%s' has "
                    "%s to rejoin before it is fenced (outage_grace_ms)",
                    lost, of, n->name, duration_text(d->s->opt.outage_grace_ms).text);
    if (e != NULL) {
        e->node = n->id;
        e->id = n->loss;
    }
    return true;
}

bool losses_delay_fencing(struct decide *d, const struct node *n)
{
    if (d->s->opt.outage_grace_ms == 0 || n->fence_wanted || n->outcast || n->given_up != 0 ||
        (n->patience != PATIENCE_RUNS && !start_outage_grace(d, n))) {
        return false;
    }
    decide_note(d, "at least half of the nodes were lost simultaneously, which may be a network failure; "
                   "fencing of this node is delayed by outage_grace_ms so that it can rejoin");
    if (n->patience == PATIENCE_RUNS) {
        losses_query_power_status(d, n, n->loss);
    }
    return true;
}

/* ---- repeated losses of one node ---- */

unsigned losses_count_recent(const struct state *s, const struct node *n)
{
    unsigned count = 0;

    for (unsigned i = 0; i < LOSSES_KEPT && n->lost_ms[i] != 0; i++) {
        count += llabs(s->time_ms - n->lost_ms[i]) <= (int64_t)s->opt.unsteady_window_ms;
    }
    return count;
}

void losses_decide_node_unstable(struct decide *d, const struct node *n)
{
    const struct options *opt = &d->s->opt;
    struct event *e;

    if (n->unsteady || opt->unsteady_losses == 0 || losses_count_recent(d->s, n) < opt->unsteady_losses) {
        return;
    }
    e = decide_emit(d, EV_NODE_UNSTEADY,
                    "node '%s' was lost %u time%s within %s; until it has been stable for that long, VMs go "
                    "to other nodes if possible; to clear this now: clusterctl node resume %s",
                    n->name, losses_count_recent(d->s, n), losses_count_recent(d->s, n) == 1 ? "" : "s",
                    duration_text(opt->unsteady_window_ms).text, n->name);
    if (e != NULL) {
        e->node = n->id;
    }
}

int apply_node_unsteady(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || n->unsteady || n->lost_ms[0] == 0) {
        return reject(a, RC_REFUSED,
                      "the request to mark node %u as unstable is obsolete: the node is already marked, or "
                      "its failure count was reset",
                      a->e->node);
    }
    n->unsteady = true;
    return 0;
}

void losses_clear_node_history(struct node *n)
{
    memset(n->lost_ms, 0, sizeof n->lost_ms);
    n->unsteady = false;
}

/* ---- timers ---- */

void losses_list_deadlines(const struct state *s, const struct node *n,
                           void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    /* Measure from the recorded loss, so that a new coordinator does not restart the timer. */
    int64_t gone = s->time_ms - n->lost_ms[0];
    uint32_t ms = s->opt.unsteady_window_ms;

    if (n->patience == PATIENCE_RUNS) {
        uint32_t grace_ms = node_is_isolated(n) ? s->opt.rejoin_grace_ms : s->opt.outage_grace_ms;

        cb(ctx, &(struct deadline){DL_OUTAGE, n->id, n->loss, grace_ms});
    }
    if (n->unsteady) {
        ms = gone <= 0 ? ms : gone >= ms ? 1 : ms - (uint32_t)gone;
        cb(ctx, &(struct deadline){DL_STEADY, n->id, (uint64_t)n->lost_ms[0], ms});
    }
}

int apply_outage_grace_timeout(struct apply *a, struct node *n)
{
    if (n == NULL || n->patience != PATIENCE_RUNS || n->loss != a->e->index) {
        return reject(a, RC_REFUSED,
                      "the timer is obsolete, because fencing of the node is no longer being delayed");
    }
    n->patience = PATIENCE_OVER;
    return 0;
}

int apply_node_stable_timeout(struct apply *a, struct node *n)
{
    if (n == NULL || !n->unsteady || (uint64_t)n->lost_ms[0] != a->e->index) {
        return reject(a, RC_REFUSED,
                      "the timer to clear the node's unstable status is ignored, because the status was "
                      "cleared or renewed after the timer started");
    }
    losses_clear_node_history(n);
    return 0;
}
