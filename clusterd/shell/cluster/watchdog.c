#include "shell/cluster/watchdog.h"

#include "core/fence/policy.h"

#define EMPTY_MS 60000 /* on a node without VMs, a clusterd that hangs this long causes a reset */
#define AGAIN_MS 1000
#define NO_LIMIT UINT64_MAX /* no limit, because no node relies on the watchdog */

static const struct watchdog_port *get_watchdog_port(const struct watchdog *w)
{
    return &w->base->p.watchdog;
}

static bool holds_watchdog(const struct watchdog *w)
{
    return get_watchdog_port(w)->lease != NULL && !w->released;
}

/* Returns how long after the last answered heartbeat this node is allowed to feed the watchdog, or
 * NO_LIMIT. */
static uint64_t max_feed_time_after_heartbeat(const struct watchdog *w)
{
    const struct node *n = local_state_own_node_of_this_boot(w->local);
    uint64_t bound = NO_LIMIT, asked;

    if (n != NULL && n->armed_ms != 0 && !power_off_knows_watchdog_is_disarmed(w->power_off)) {
        bound = n->armed_ms - n->watchdog_ms;
    }
    if (w->asked_ms != 0 && proposal_waits(w->proposals, EV_NODE_ARMED)) {
        asked = w->asked_ms - get_watchdog_port(w)->timeout_ms;
        bound = asked < bound ? asked : bound;
    }
    return bound;
}

/* K7: with no_quorum=keep, an armed watchdog would only stop VMs that no other node could take over. */
static bool is_watchdog_useless_for_failover(const struct watchdog *w)
{
    const struct journal_members *m = journal_members(w->local->j);
    unsigned all = 0, others = 0;

    for (size_t i = 0; i < m->n; i++) {
        bool is_out = m->v[i].kind == JOURNAL_NODE && node_is_out_of_service(w->local->st, m->v[i].node);

        all += m->v[i].votes;
        others += m->v[i].node != w->base->cfg.self && !is_out ? m->v[i].votes : 0;
    }
    return w->local->st->opt.no_quorum == NO_QUORUM_KEEP && 2 * others <= all;
}

/* If all hosts are shutting down, no node is left to take over. The last ones may lose quorum before they can
 * leave, and their watchdogs would then reset them, so they disarm while a commit is possible (W3). */
static bool all_hosts_are_shutting_down(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];
        bool goes_down = n->until_boot && n->mode != MODE_ACTIVE;

        if (n->id != 0 && n->state != NODE_OFFLINE && !goes_down) {
            return false;
        }
    }
    return true;
}

/* Returns the self-fencing time to announce: how long after its last answered heartbeat this node is
 * certain to be reset. It is 0 if there is no trusted watchdog (W4, W6) or the cluster is disarmed (N4). */
static uint32_t wanted_self_fence_ms(const struct watchdog *w)
{
    const struct state *s = w->local->st;

    if (get_watchdog_port(w)->lease == NULL || !get_watchdog_port(w)->trusted || s->disarm.index != 0) {
        return 0;
    }
    if (is_watchdog_useless_for_failover(w)) {
        return 0;
    }
    if (all_hosts_are_shutting_down(s)) {
        return 0;
    }
    return lease_duration_ms(w->lease) + get_watchdog_port(w)->timeout_ms;
}

static bool must_announce_self_fence_time(const struct watchdog *w, const struct node *self,
                                          uint32_t wanted_ms)
{
    if (self == NULL || (self->state != NODE_ONLINE && self->state != NODE_JOINING)) {
        return false;
    }
    if (self->armed_ms == wanted_ms) {
        return false;
    }
    if (w->base->leaving || w->base->now < w->again_ms) {
        return false;
    }
    if (proposal_waits(w->proposals, EV_NODE_ARMED) || !local_state_may_act(w->local)) {
        return false;
    }
    if (wanted_ms == 0) {
        return true;
    }
    /* K7: an armed watchdog counts from the last answered heartbeat. If that predates an outage, arming would
     * stop the VMs immediately. */
    return w->pulse->held_ms != 0 && (w->pulse->bound || lease_has_recent_heartbeat_answer(w->lease));
}

static void announce_self_fence_time(struct watchdog *w)
{
    const struct node *self = local_state_self(w->local);
    uint32_t wanted = wanted_self_fence_ms(w);
    struct event e;

    if (!must_announce_self_fence_time(w, self, wanted)) {
        return;
    }
    event_init(&e, EV_NODE_ARMED);
    e.node = w->base->cfg.self;
    e.num = wanted;
    e.index = wanted != 0 ? get_watchdog_port(w)->timeout_ms : 0;
    if (propose_event(w->proposals, &e, 0) == 0) {
        w->asked_ms = wanted;
    }
    w->again_ms = w->base->now + AGAIN_MS;
    event_fini(&e);
}

static void log_if_feeding_stopped_or_resumed(struct watchdog *w, bool feeding_stopped)
{
    if (feeding_stopped && !w->starved) {
        base_log(w->base, LOG_L_ERROR,
                 "alarm: self-fencing: this node has lost contact with the majority and still has VMs; the "
                 "watchdog will reset this host in %.1f s%s (W1)",
                 get_watchdog_port(w)->timeout_ms / 1e3,
                 w->self_stop->reset_ms != 0 ? " because no_quorum=reset is set" : "");
    } else if (!feeding_stopped && w->starved) {
        base_log(w->base, LOG_L_NOTICE, "self-fencing is cancelled: clusterd is feeding the watchdog again");
    }
    w->starved = feeding_stopped;
}

/* Disarms the watchdog when the daemon shuts down, or when clusterd.conf no longer names the watchdog.
 * That is allowed only after the journal has committed that other nodes must no longer rely on it (W3). */
static void release_watchdog(struct watchdog *w)
{
    if (!w->released) {
        get_watchdog_port(w)->release(get_watchdog_port(w)->ctx);
    }
    w->released = true;
}

/*
 * Like max_feed_time_after_heartbeat(). A new daemon uses the previous daemon's limit until its own session
 * is in the state, because the state might be outdated before that (K6).
 */
static uint64_t feed_span_ms(struct watchdog *w)
{
    const struct watchdog_port *port = get_watchdog_port(w);

    w->joined = w->joined || local_state_self(w->local) != NULL;
    if (w->joined) {
        return max_feed_time_after_heartbeat(w);
    }
    return port->held_ms == 0 || port->held_ms == NO_LIMIT ? NO_LIMIT : port->span_ms;
}

/* Returns until when this node is allowed to feed the watchdog. */
static uint64_t watchdog_feed_deadline_ms(struct watchdog *w, uint64_t span_ms)
{
    uint64_t inherited = get_watchdog_port(w)->held_ms, until = inherited, empty = w->base->now + EMPTY_MS;

    if (span_ms == NO_LIMIT) {
        until = !w->joined && inherited != 0 ? inherited : NO_LIMIT;
    } else if (w->pulse->held_ms != 0 && (w->joined || w->pulse->held_ms + span_ms > inherited)) {
        until = w->pulse->held_ms + span_ms;
    }
    w->pulse->bound = until != NO_LIMIT;
    if (w->self_stop->reset_ms != 0 && w->self_stop->reset_ms < until) {
        return w->self_stop->reset_ms; /* no_quorum=reset */
    }
    /* A node whose VMs have all stopped keeps feeding the watchdog (C4). */
    return w->self_stop->ended && lease_is_expired(w->lease) && until < empty ? empty : until;
}

void watchdog_update_feed_deadline(struct watchdog *w)
{
    uint64_t until, span_ms;

    announce_self_fence_time(w);
    w->pulse->wanted = holds_watchdog(w) || lease_is_renewed_by_heartbeats(w->lease);
    if (!holds_watchdog(w)) {
        w->pulse->bound = false;
        return;
    }
    span_ms = feed_span_ms(w);
    until = watchdog_feed_deadline_ms(w, span_ms);
    if (until == NO_LIMIT && (w->base->leaving || get_watchdog_port(w)->retired)) {
        release_watchdog(w);
        return;
    }
    if (until != w->until_ms) {
        w->until_ms = until;
        get_watchdog_port(w)->lease(get_watchdog_port(w)->ctx, until, span_ms);
    }
    log_if_feeding_stopped_or_resumed(w, w->base->now >= until);
}

uint64_t watchdog_next_wakeup_ms(const struct watchdog *w)
{
    if (!holds_watchdog(w) || w->until_ms == NO_LIMIT || w->starved) {
        return NEVER;
    }
    return w->until_ms > w->base->now + EMPTY_MS / 2 ? w->until_ms - EMPTY_MS / 2 : w->until_ms;
}
