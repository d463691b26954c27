#include "core/node/isolation.h"

#include "common/units.h"
#include "core/exclusive/exclusive.h"
#include "core/fence/policy.h"
#include "core/node/losses.h"
#include <sys/param.h>

#define KEPT_QUERY_LEVEL 11 /* an isolated node's fence devices can be queried after rejoin_grace_ms too */

static bool waits_for_isolated_nodes(const struct state *s)
{
    return s->opt.no_quorum == NO_QUORUM_KEEP &&
           (s->opt.rejoin_grace_ms != 0 || s->opt.on_split == SPLIT_KEEP);
}

bool node_is_keeping_straggler(const struct state *s, const struct world *w, const struct node *n)
{
    if (!waits_for_isolated_nodes(s) || n->outcast || (w->straggling & NODE_BIT(n->id)) == 0) {
        return false;
    }
    /* A timed node keeps its VMs only while it reaches the witness (K5). */
    return !node_is_timed(s, n) || ((w->beating | w->lapsed) & NODE_BIT(n->id)) != 0;
}

/* Whether the witness shows that the node is running and can serve its VMs (K9). */
static bool is_healthy_on_witness(const struct world *w, const struct node *n)
{
    return (w->beating & ~w->impaired & NODE_BIT(n->id)) != 0;
}

/* A short gap in the heartbeats changes nothing (K8). */
static bool counts_as_healthy(const struct world *w, const struct node *n)
{
    return is_healthy_on_witness(w, n) || (w->lapsed & NODE_BIT(n->id)) != 0;
}

/* A VM on an exclusive volume cannot be placed before the fence, so it is assumed to fit. */
static bool vm_could_restart_elsewhere(struct decide *d, const struct vm *vm, uint32_t node)
{
    const struct place p = {.avoid = NODE_BIT(node), .need_room = true, .alone = true};
    const node_set live_closed = d->live_closed;
    char why[TEXT_SIZE];
    bool soon = false, fits;

    if (!vm_comes_back(vm) || vm_exclusive(d->s, vm) != NULL) {
        return vm_comes_back(vm);
    }
    d->live_closed = 0; /* a restart needs no live migration */
    d->forecasts_loss = true;
    fits = place_choose(d, vm, &p, &soon, why) != 0;
    d->live_closed = live_closed;
    d->forecasts_loss = false;
    return fits;
}

/* Whether fencing would stop VMs, and none of them could restart. */
static bool fencing_would_only_stop_vms(struct decide *d, const struct node *n)
{
    bool stops_some = false;

    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (vm_claim(vm, n->id) == NULL || vm->wanted != WANT_RUNNING) {
            continue;
        }
        if (vm_could_restart_elsewhere(d, vm, n->id)) {
            return false;
        }
        stops_some = true;
    }
    return stops_some;
}

bool isolation_fencing_would_only_stop_vms(const struct state *s, const struct world *w, node_set isolated,
                                           uint32_t node)
{
    struct world without = *w;
    struct decide d;
    bool only_stops;

    without.present &= ~isolated;
    without.ring &= ~isolated;
    decide_init(&d, s, &without, NULL);
    only_stops = fencing_would_only_stop_vms(&d, &s->node[node]);
    decide_fini(&d);
    return only_stops;
}

static void emit_node_isolated(struct decide *d, const struct node *n, const char *reason)
{
    struct event *e = decide_emit(d, EV_NODE_ISOLATED,
                                  "%s; the node keeps its VMs running (no_quorum=keep), and has up to %s to "
                                  "rejoin before it is fenced (rejoin_grace_ms, K8)",
                                  reason, duration_text(d->s->opt.rejoin_grace_ms).text);

    if (e != NULL) {
        e->node = n->id;
        e->id = n->session;
    }
}

/* ---- on_split=keep (K11) ---- */

bool split_forecast(const struct state *s, const struct world *w, node_set nodes, struct split_forecast *out)
{
    struct spare sp;

    if (core_spare_if(s, w, &(struct spare_case){.failing = nodes}, &sp) != 0) {
        return false;
    }
    out->vms = sp.vms;
    out->stay_down = sp.without;
    out->keeps = s->opt.on_split == SPLIT_KEEP && out->stay_down > 0;
    return true;
}

node_set split_isolated_nodes(const struct state *s, const struct world *w)
{
    node_set nodes = 0;

    for (node_set left = (w->beating | w->fading | w->lapsed) & ~w->impaired & ~w->present; left != 0;
         left &= left - 1) {
        const struct node *n = state_node(s, node_set_first(left));

        if (n != NULL && n->state != NODE_OFFLINE && n->state != NODE_UNCLEAN && !n->outcast) {
            nodes |= NODE_BIT(n->id);
        }
    }
    return nodes;
}

/* Waits until all of the nodes are isolated, so that one alert names them. */
static void report_kept_nodes(struct decide *d, node_set nodes, const struct split_forecast *f)
{
    bool is_news = false;
    struct event *e;

    for (node_set left = nodes; left != 0; left &= left - 1) {
        const struct node *n = &d->s->node[node_set_first(left)];

        if (!node_is_isolated(n) || !is_healthy_on_witness(d->w, n)) {
            return;
        }
        is_news = is_news || !n->left_running;
    }
    e = is_news ? decide_emit(d, EV_SPLIT_KEPT,
                              "%u of their %u protected VMs could not restart elsewhere (on_split=keep, K11)",
                              f->stay_down, f->vms)
                : NULL;
    if (e != NULL) {
        e->id = nodes;
    }
}

/* Decides once per round, and before any loss is committed, because that ends the node's lease (W1). */
static bool split_keeps_node(struct decide *d, const struct node *n)
{
    node_set nodes = d->s->opt.on_split == SPLIT_KEEP ? split_isolated_nodes(d->s, d->w) : 0;
    struct split_forecast f = {.keeps = true};

    if ((nodes & NODE_BIT(n->id)) == 0) {
        return false;
    }
    if (d->split == SPLIT_UNDECIDED) {
        if (split_forecast(d->s, d->w, nodes, &f) && f.keeps) {
            report_kept_nodes(d, nodes, &f);
        }
        d->split = f.keeps ? SPLIT_KEEPS : SPLIT_FENCES;
    }
    d->nodes_wait = true; /* a change to any VM might change the forecast */
    return d->split == SPLIT_KEEPS;
}

int apply_split_kept(struct apply *a)
{
    for (node_set left = a->e->id; left != 0; left &= left - 1) {
        if (!node_is_isolated(&a->s->node[node_set_first(left)])) {
            return reject(a, RC_REFUSED, "node %u is no longer isolated", node_set_first(left));
        }
    }
    for (node_set left = a->e->id; left != 0; left &= left - 1) {
        a->s->node[node_set_first(left)].left_running = true;
    }
    return 0;
}

/* ---- the wait (K8) ---- */

/* Whether the wait continues after rejoin_grace_ms. */
static bool extends_wait(struct decide *d, const struct node *n)
{
    if (!counts_as_healthy(d->w, n) || !fencing_would_only_stop_vms(d, n)) {
        return false;
    }
    d->nodes_wait = true; /* a change to any VM might free capacity */
    decide_note(d,
                "the node is isolated but running, and is not fenced because none of its VMs could restart "
                "elsewhere; to fence it anyway: clusterctl node fence %s",
                n->name);
    return true;
}

static const char *reason_to_wait(const struct world *w, const struct node *n)
{
    if (is_healthy_on_witness(w, n)) {
        return "the node is unreachable, but still writes its heartbeat to the witness";
    }
    if ((w->lapsed & NODE_BIT(n->id)) != 0) {
        return "the node is unreachable, but wrote its heartbeat to the witness until a moment ago";
    }
    return "the node has not rejoined since the cluster regained quorum";
}

static bool waits_for_node(struct decide *d, const struct node *n)
{
    const char *reason = reason_to_wait(d->w, n);

    if (node_is_isolated(n) && split_keeps_node(d, n)) {
        decide_note(
            d,
            "the node is isolated but running, and is not fenced because some VMs of the isolated nodes "
            "could not restart elsewhere (on_split=keep); to fence it anyway: clusterctl node fence %s",
            n->name);
        return true;
    }
    if (node_is_isolated(n) && n->patience == PATIENCE_OVER) {
        return extends_wait(d, n);
    }
    if (!counts_as_healthy(d->w, n) && !node_is_keeping_straggler(d->s, d->w, n)) {
        if ((d->w->fading & NODE_BIT(n->id)) != 0) {
            decide_note(d, "checking whether the node still writes its heartbeat to the witness");
        }
        return (d->w->fading & NODE_BIT(n->id)) != 0;
    }
    decide_note(d, "%s; waiting up to rejoin_grace_ms before it is fenced", reason);
    if (!node_is_isolated(n)) {
        emit_node_isolated(d, n, reason);
    } else if (((d->w->beating | d->w->fading | d->w->lapsed | d->w->ring) & NODE_BIT(n->id)) == 0) {
        losses_query_power_status(d, n, n->loss);
    }
    return true;
}

/* L1: a host that is off need not be waited for. Its fence devices are asked once for each gap. */
static void check_lapsed_node(struct decide *d, const struct node *n)
{
    decide_note(
        d, "the isolated node's heartbeat on the witness has stopped; waiting up to restart_grace_ms for it "
           "to resume, because clusterd may be restarting or the witness may have stalled (K8)");
    if ((d->w->fading & NODE_BIT(n->id)) == 0 && isolation_allows_power_query(d->s, n)) {
        losses_query_power_status(d, n, MAX(n->loss, d->w->lapse_index));
    }
}

bool isolation_allows_power_query(const struct state *s, const struct node *n)
{
    return node_is_isolated(n) && (n->patience == PATIENCE_RUNS || s->level >= KEPT_QUERY_LEVEL);
}

bool isolation_delays_loss(struct decide *d, const struct node *n)
{
    if (!waits_for_isolated_nodes(d->s) || n->outcast || !waits_for_node(d, n)) {
        return false;
    }
    if ((d->w->lapsed & NODE_BIT(n->id)) != 0) {
        check_lapsed_node(d, n);
    }
    return true;
}

void isolation_begin_after_takeover(struct decide *d, const struct node *n)
{
    if (d->w->lapsed != 0 && counts_as_healthy(d->w, n)) {
        (void)isolation_delays_loss(d, n);
    }
}

int apply_node_isolated(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || n->state == NODE_OFFLINE || n->state == NODE_UNCLEAN || node_is_isolated(n)) {
        return reject(a, RC_REFUSED, "node %u is already offline, lost or isolated", a->e->node);
    }
    if (n->session != a->e->id) {
        return reject(a, RC_REFUSED, "node '%s' has rejoined since it was detected as isolated", n->name);
    }
    node_lose(a, n, NODE_GRACE);
    n->patience = PATIENCE_RUNS;
    return 0;
}
