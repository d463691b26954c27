#include "shell/base/presence.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define CHECK_INTERVAL_MS 1000 /* interval of checks and health reports, as in observer.c */
/* A problem counts after this time, and expires this long after its last report. */
#define UNHEALTHY_MS 5000
#define LATE_MS      30000 /* time allowed for a present node to report its VMs; normally it takes a second */
#define BACK_MS      5000  /* like LATE_MS, for a lost node that returns: shorter, as its VMs might be down */
#define SILENT_MS    60000 /* silence until a daemon counts as absent; longer than a disk hang and reset */
#define QUIET_MS     10000 /* silence, while other messages arrive, until a daemon is reported as silent */
#define HELD_MS      1500  /* a longer gap between messages means that a ring is forming */
#define PROOF_MS     250   /* after such a gap, delay of the next own message, which tests the ring (S2) */
#define DEAF_MS      3000  /* silence beyond corosync's ring timeout until its delivery counts as stuck */
#define BEAT_MS      2000 /* maximum age of a live node's witness heartbeat, written several times a second */
#define LAST_MS      500 /* a witness heartbeat read this long after a node left the ring shows it is alive */
#define ALONE_MS     2000 /* shortest quorum loss that counts, as corosync's flag lags behind ring changes */
/* A running node's witness heartbeat is younger than this. A crashed node's is older by the time that
 * corosync reports the loss. */
#define FRESH_MS        1000
#define FADING_CHECK_MS 100   /* interval of checks while it is unclear whether a node has crashed */
#define OUTAGE_MS       5000  /* a shorter loss of the majority is part of an ordinary failover (K8) */
#define TOKEN_HOLDS     10    /* corosync's ring timeout is longer than this many holds of an idle token */
#define SETTLE_MS       30000 /* after an outage, switch ports might flap for this long (K8) */

/* ---- this node ---- */

/* Tracks since when a condition holds. Returns true once it has held for UNHEALTHY_MS. */
static bool condition_has_lasted_long_enough(const struct presence *p, uint64_t *since_ms, bool holds_now)
{
    *since_ms = !holds_now ? 0 : *since_ms != 0 ? *since_ms : p->base->now;
    return holds_now && p->base->now >= *since_ms + UNHEALTHY_MS;
}

static void send_health_report(struct presence *p, unsigned problem_bits)
{
    const unsigned blind = 1u << AIL_BLIND, unstored = 1u << AIL_UNSTORED;
    uint8_t text[] = {SHELL_AILS, SHELL_MESSAGE_FORMAT, (uint8_t)(problem_bits & ~(blind | unstored))};

    if (condition_has_lasted_long_enough(p, &p->blind_ms, (problem_bits & blind) != 0)) {
        text[2] |= blind;
    }
    if (condition_has_lasted_long_enough(p, &p->unstored_ms, (problem_bits & unstored) != 0)) {
        text[2] |= unstored;
    }
    /* If no coordinator is in contact, send the report even without a problem. Its delivery shows that
     * corosync still works (S2). */
    if (text[2] != 0 || !local_state_has_coordinator(p->local)) {
        outbox_send_unless_in_flight(p->outbox, text, sizeof text);
    }
}

/* ---- all nodes ---- */

static bool has_reported_problem(const struct presence *p, uint32_t node, enum health_problem problem)
{
    uint64_t ms = p->peer[node].said_ms[problem];

    return ms != 0 && p->base->now < ms + UNHEALTHY_MS;
}

static uint64_t silent_since_ms(const struct presence *p, uint32_t node)
{
    return MAX(MAX(p->peer[node].heard_ms, p->peer[node].came_ms), MAX(p->base->awake_ms, p->formed_ms));
}

/* Returns true if the node's daemon has been silent for SILENT_MS. Only a daemon that sends messages
 * counts as present (A2), and a healthy one sends many per second. */
static bool node_daemon_is_silent(const struct presence *p, uint32_t node)
{
    return node != p->base->cfg.self && p->base->now >= silent_since_ms(p, node) + SILENT_MS;
}

/* Counts only the time in which corosync has delivered other messages. */
static bool node_daemon_seems_silent(const struct presence *p, uint32_t node)
{
    uint64_t since = silent_since_ms(p, node);

    since = since > p->steady_ms ? since : p->steady_ms;
    return node != p->base->cfg.self && p->word_ms >= since + journal_allow_ms(p->local->j, QUIET_MS);
}

/* Returns true if a present node has taken too long to join or to report its VMs in this term (C3, N1). */
static bool inventory_is_overdue(struct presence *p, uint32_t node)
{
    const struct node *n = state_node(p->local->st, node);
    uint64_t *since = &p->peer[node].unsaid_ms;
    bool lost = n != NULL && n->state == NODE_UNCLEAN;
    bool unsaid = n != NULL && (lost || n->state == NODE_JOINING ||
                                (n->state == NODE_ONLINE && n->inventory_term != p->local->st->term));

    *since = !unsaid ? 0 : *since != 0 ? *since : p->base->now;
    return unsaid && p->base->now >= *since + (lost ? BACK_MS : LATE_MS);
}

/* Returns the nodes whose clusterd has not joined since quorum was regained, or none once restart_grace_ms
 * has passed. Their switch port, host or daemon might just be slower to come back. */
static node_set nodes_expected_back(const struct presence *p)
{
    uint64_t since = p->gathered_ms;

    return since != 0 && p->base->now < since + p->local->st->opt.restart_grace_ms ? ~p->seen : 0;
}

/* Called when corosync regains quorum, and when the daemons regain the majority. The latter needs a longer
 * outage, or a quick restart of one daemon would delay the failover of another node. */
static void begin_restart_grace(struct presence *p)
{
    p->gathered_ms = p->base->now;
    p->seen = p->group;
}

/* Returns how long a survivor can lack quorum although the witness works. That time is part of an ordinary
 * failover, not an outage (K8). corosync counts the vote with its next token, which it holds while idle. */
static uint64_t witness_vote_ms(const struct presence *p)
{
    struct journal_witness_status s;

    journal_witness_status(p->local->j, &s);
    return s.here ? s.takeover_ms + p->base->p.msg.ring_ms(p->base->p.msg.ctx) / TOKEN_HOLDS : 0;
}

static bool group_has_majority(const struct presence *p)
{
    unsigned all, here = local_state_count_votes(p->local, p->group, &all);

    return p->quorate && (2 * here > all || (p->base->cfg.arbiter && 2 * here == all));
}

bool presence_has_lost_majority(const struct presence *p)
{
    return !p->has_majority && p->base->now >= p->minority_ms + OUTAGE_MS + witness_vote_ms(p);
}

/* A restarted daemon does not know whether there was an outage, so it waits for the nodes that are absent.
 * After a reboot, startup_grace_ms applies instead. */
static void expect_stragglers(struct presence *p)
{
    if (!p->had_majority) {
        p->stragglers = local_state_own_node_of_this_boot(p->local) != NULL ? ~p->group : 0;
        p->majority_ms = p->base->now;
    } else if (presence_has_lost_majority(p)) {
        p->stragglers = ~(node_set)0;
        p->settle_ms = SETTLE_MS;
        p->majority_ms = p->base->now;
        /* corosync can keep its quorum during an outage, if its expected votes were lowered (A9). */
        if (p->gathered_ms <= p->minority_ms) {
            begin_restart_grace(p);
        }
    }
}

/* Returns the nodes that might still be returning from an outage of the whole cluster (K8). */
static node_set update_stragglers(struct presence *p)
{
    bool majority = group_has_majority(p);

    if (majority && !p->has_majority) {
        expect_stragglers(p);
    } else if (!majority && p->has_majority) {
        p->minority_ms = p->base->now;
    }
    p->has_majority = majority;
    p->had_majority = p->had_majority || majority;
    for (node_set left = p->stragglers & p->group; left != 0; left &= left - 1) {
        uint32_t node = node_set_first(left);
        uint64_t since = p->peer[node].came_ms > p->majority_ms ? p->peer[node].came_ms : p->majority_ms;

        p->stragglers &= p->base->now >= since + p->settle_ms ? ~NODE_BIT(node) : ~(node_set)0;
    }
    if (p->base->now >= p->majority_ms + p->local->st->opt.rejoin_grace_ms) {
        p->stragglers = 0;
    }
    return p->local->st->opt.no_quorum == NO_QUORUM_KEEP ? p->stragglers : 0;
}

/* Returns true if the node's clusterd was stopped deliberately (N2). This stays true for restart_grace_ms
 * after its corosync stops, because an upgrade restarts corosync too. */
static bool was_stopped_cleanly(struct presence *p, uint32_t node)
{
    const struct node *n = state_node(p->local->st, node);
    uint64_t *gone = &p->peer[node].gone_ms;

    if ((p->ring & NODE_BIT(node)) != 0) {
        *gone = 0;
        p->peer[node].gone_wall_ms = 0;
    } else if (*gone == 0) {
        *gone = p->base->now;
        p->peer[node].gone_wall_ms = p->base->p.clock.wall_ms(p->base->p.clock.ctx);
    }
    return n != NULL && n->stopped &&
           (*gone == 0 || p->base->now < *gone + p->local->st->opt.restart_grace_ms);
}

/* A high election_ms makes the heartbeats rarer, and also the reads that find them. */
static uint64_t max_heartbeat_age_ms(const struct journal_witness_status *s)
{
    return (3 * s->interval_ms > BEAT_MS ? 3 * s->interval_ms : BEAT_MS) + s->takeover_ms;
}

/*
 * K8: finds the isolated nodes whose heartbeat has stopped only recently. Their daemon may be restarting, or
 * a path to the witness may have stalled, including this node's. Every node tracks this, because such a stall
 * can pass the witness's vote to the other side of a split.
 */
static void find_lapsed_heartbeats(struct presence *p, const struct journal_witness_status *s, node_set unfit,
                                   struct world *w)
{
    const struct state *st = p->local->st;
    node_set lapsed = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        uint64_t gone = p->peer[id].gone_ms, *last = &p->peer[id].isolated_beat_ms;

        if (gone == 0 || (w->beating & NODE_BIT(id)) != 0) {
            *last = gone != 0 ? s->beat_ms[id] : 0;
            continue;
        }
        if (*last == 0 && st->witness.index != 0 && node_is_isolated(&st->node[id])) {
            *last = gone; /* this daemon has just started, and has seen no heartbeat yet */
        }
        lapsed |= *last != 0 && p->base->now < *last + st->opt.restart_grace_ms ? NODE_BIT(id) & ~unfit : 0;
    }
    w->lapse_index = (lapsed & ~w->lapsed) != 0 ? p->local->applied : w->lapse_index;
    w->lapsed = lapsed;
}

/* Finds the nodes that write to the witness, and those that still do so after leaving the ring (A12). */
static void check_witness_heartbeats(struct presence *p, struct world *w)
{
    const node_set unfit = (p->degraded_too ? 0 : p->degraded) | p->stopping | p->rebooted;
    struct journal_witness_status s;

    journal_witness_status(p->local->j, &s);
    p->writing = w->beating = w->fading = w->witnessed = 0;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        uint64_t gone = p->peer[id].gone_ms;

        if (s.here && s.beat_ms[id] != 0 && (s.writing[id] || p->base->now < s.beat_ms[id] + BEAT_MS)) {
            p->writing |= NODE_BIT(id);
            w->witnessed |= p->base->now < s.beat_ms[id] + max_heartbeat_age_ms(&s) ? NODE_BIT(id) : 0;
            w->beating |= gone != 0 && s.beat_ms[id] > gone + LAST_MS + 3 * s.latency_ms ? NODE_BIT(id) : 0;
            w->fading |=
                gone != 0 && (s.writing[id] || p->base->now < s.beat_ms[id] + FRESH_MS) ? NODE_BIT(id) : 0;
        }
    }
    w->fading &= ~w->beating;
    w->impaired = w->beating & unfit;
    find_lapsed_heartbeats(p, &s, unfit, w);
}

/* Returns true during quiet_hours, by this host's local time. */
static bool in_quiet_hours(const struct presence *p)
{
    const struct clock_port *c = &p->base->p.clock;
    unsigned minute = c->minute != NULL ? c->minute(c->ctx) : (unsigned)(c->wall_ms(c->ctx) / 60000 % 1440);

    return hours_have(p->local->st->opt.quiet_hours, minute);
}

static void compute_presence_and_health(struct presence *p, struct world *w)
{
    w->present = w->stopped = w->observing = w->blind = w->slow = w->unstored = w->late = w->barred = 0;
    w->slow_disk = w->silent = w->starved = w->full = 0;
    w->ring = p->ring;
    w->connected = p->group;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        node_set bit = NODE_BIT(id);

        w->stopped |= was_stopped_cleanly(p, id) ? bit : 0;
        if ((p->group & bit) == 0) {
            p->peer[id].unsaid_ms = 0;
            continue;
        }
        if (inventory_is_overdue(p, id)) {
            *(node_barred_by(p->local->st, &p->local->st->node[id]) != NULL ? &w->barred : &w->late) |= bit;
        }
        w->blind |= has_reported_problem(p, id, AIL_BLIND) ? bit : 0;
        if ((w->blind & bit) == 0) {
            p->peer[id].responsive_ms = p->base->now;
        } else if (p->base->now < p->peer[id].responsive_ms + LIBVIRT_SLOW_MS) {
            w->slow |= bit;
        }
        w->unstored |= has_reported_problem(p, id, AIL_UNSTORED) ? bit : 0;
        w->slow_disk |= journal_disk_of(p->local->j, id).write_ms != 0 ? bit : 0;
        w->silent |= node_daemon_seems_silent(p, id) ? bit : 0;
        w->starved |= has_reported_problem(p, id, AIL_STARVED) ? bit : 0;
        w->full |= has_reported_problem(p, id, AIL_FULL) ? bit : 0;
        if (has_reported_problem(p, id, AIL_OBSERVING)) {
            w->observing |= bit; /* a daemon in observer mode does not count as present */
        } else if (!node_daemon_is_silent(p, id)) {
            w->present |= bit;
        }
    }
    w->late &= w->present;
    w->barred &= w->present;
    w->quiet = in_quiet_hours(p);
    check_witness_heartbeats(p, w);
    w->straggling = update_stragglers(p) & ~(w->beating & p->stopping);
    w->coming = nodes_expected_back(p);
}

/* Logs each health problem once, when it begins. `status` shows it for as long as it lasts. */
static void log_health_changes(struct presence *p, const struct world *w)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const char *ails = core_ailment(w, id);

        if (ails != NULL && ails != core_ailment(&p->world, id) && (w->stopped & NODE_BIT(id)) == 0) {
            base_log(p->base, LOG_L_ERROR, "alarm: node %u is unhealthy: %s", id, ails);
        }
        if ((w->slow_disk & ~p->world.slow_disk & NODE_BIT(id)) != 0) {
            base_log(p->base, LOG_L_WARNING, "the system disk of node %u is slow", id);
        }
        if ((p->group & NODE_BIT(id)) != 0 && ((w->present | w->observing) & NODE_BIT(id)) == 0 &&
            (p->world.present & NODE_BIT(id)) != 0) {
            base_log(p->base, LOG_L_ERROR,
                     "alarm: clusterd on node %u appears to be hung: no heartbeat for %u s", id,
                     SILENT_MS / 1000);
        }
    }
}

static bool worlds_are_equal(const struct world *a, const struct world *b)
{
    return a->witness == b->witness && a->quiet == b->quiet &&
           memcmp(a, b, offsetof(struct world, witness)) == 0;
}

bool presence_refresh_if_due(struct presence *p, unsigned problem_bits)
{
    bool has_witness_vote = journal_witness_favours(p->local->j);
    struct world w = p->world;

    /* The witness's vote can restore the majority without any notice from corosync. */
    if (p->base->now < p->look_ms && has_witness_vote == p->has_witness_vote) {
        return false;
    }
    p->has_witness_vote = has_witness_vote;
    if (p->base->now >= p->said_ms + CHECK_INTERVAL_MS) {
        p->said_ms = p->base->now;
        send_health_report(p, problem_bits);
    }
    p->look_ms = p->said_ms + CHECK_INTERVAL_MS; /* a check between reports does not delay the next */
    compute_presence_and_health(p, &w);
    if (w.fading != 0 && p->look_ms > p->base->now + FADING_CHECK_MS) {
        p->look_ms = p->base->now + FADING_CHECK_MS;
    }
    if (worlds_are_equal(&w, &p->world)) {
        return false;
    }
    log_health_changes(p, &w);
    p->world = w;
    return true;
}

uint64_t presence_next_wakeup_ms(const struct presence *p)
{
    return p->look_ms;
}

/* ---- input ---- */

void presence_on_membership(struct presence *p, node_set daemon_nodes, node_set corosync_nodes, bool quorate)
{
    /* S2: a new ring begins without quorum. A repeated notice can come while the ring is broken. */
    if (quorate && p->quorate && daemon_nodes == p->group && corosync_nodes == p->ring) {
        return;
    }
    p->changed_ms = corosync_nodes != p->ring ? p->base->now : p->changed_ms;
    p->ring = corosync_nodes;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((daemon_nodes & ~p->group & NODE_BIT(id)) != 0) {
            p->peer[id].came_ms = p->base->now;
        }
    }
    p->group = daemon_nodes;
    p->seen |= daemon_nodes;
    if (quorate && !p->quorate && p->base->now >= p->alone_ms + ALONE_MS + witness_vote_ms(p)) {
        begin_restart_grace(p);
    } else if (!quorate && p->quorate) {
        p->alone_ms = p->base->now;
    }
    p->quorate = quorate;
    p->formed_ms = p->base->now;
    p->look_ms = 0;
    if (!journal_is_large(p->local->j)) { /* a large cluster would send too many reports */
        p->said_ms = 0;                   /* report immediately in a new ring */
    }
}

void presence_note_message(struct presence *p, uint32_t sender)
{
    if (sender >= 1 && sender <= NODES_MAX) {
        if (node_daemon_is_silent(p, sender)) {
            p->look_ms = 0;
        }
        if (p->base->now > p->word_ms + HELD_MS) {
            p->steady_ms = p->base->now;
            p->said_ms = p->base->now + PROOF_MS - CHECK_INTERVAL_MS;
            if (p->look_ms != 0) { /* do not postpone a check that is already due (A15) */
                p->look_ms = p->said_ms + CHECK_INTERVAL_MS;
            }
        }
        p->peer[sender].heard_ms = p->word_ms = p->base->now;
    }
}

void presence_note_unhealthy(struct presence *p, uint32_t node, unsigned problem_bits)
{
    for (int ail = 0; ail < HEALTH_PROBLEMS && node >= 1 && node <= NODES_MAX; ail++) {
        if ((problem_bits & 1u << ail) != 0) {
            p->look_ms = has_reported_problem(p, node, (enum health_problem)ail) ? p->look_ms : 0;
            p->peer[node].said_ms[ail] = p->base->now;
        }
    }
}

/* Records why a node's join was rejected. Every node applies the entry, so any node can report the reason. */
static void record_join_refusal(struct presence *p, const struct event *e, const struct applied *a)
{
    struct err **refusal = &p->peer[e->origin <= NODES_MAX ? e->origin : 0].refusal;

    free(*refusal);
    *refusal = a->rc != 0 ? malloc(sizeof **refusal) : NULL;
    if (*refusal != NULL) {
        **refusal = a->err;
    }
}

void presence_on_event_applied(struct presence *p, const struct event *e, const struct applied *a)
{
    if (e->kind != EV_NODE_UP) {
        return;
    }
    if (a->rc == 0) { /* the previous daemon's health reports no longer apply */
        memset(p->peer[e->node].said_ms, 0, sizeof p->peer[e->node].said_ms);
        p->look_ms = 0;
    }
    if (!a->duplicate) {
        record_join_refusal(p, e, a);
    }
}

void presence_fini(struct presence *p)
{
    for (unsigned i = 0; i <= NODES_MAX; i++) {
        free(p->peer[i].refusal);
    }
}

/* ---- queries ---- */

bool presence_corosync_delivery_is_stuck(const struct presence *p)
{
    uint64_t last = p->peer[p->base->cfg.self].heard_ms;

    last = last > p->formed_ms ? last : p->formed_ms;
    last = last > p->base->awake_ms ? last : p->base->awake_ms;
    return p->quorate && !journal_is_open(p->local->j) &&
           p->base->now > last + p->base->p.msg.ring_ms(p->base->p.msg.ctx) + DEAF_MS;
}

const struct err *presence_join_refusal(const struct presence *p, uint32_t node)
{
    return node <= NODES_MAX && (p->group & NODE_BIT(node)) != 0 ? p->peer[node].refusal : NULL;
}

bool presence_has_lost_quorum(const struct presence *p)
{
    return !p->quorate && p->base->now >= p->alone_ms + ALONE_MS;
}

uint64_t presence_recent_witness_heartbeat_ms(const struct presence *p, uint32_t node)
{
    struct journal_witness_status s;

    journal_witness_status(p->local->j, &s);
    return s.here && (s.writing[node] || p->base->now < s.beat_ms[node] + FRESH_MS) ? s.beat_ms[node] : 0;
}

void presence_get_cluster_health(const struct presence *p, struct world *w)
{
    const struct journal_members *m = journal_members(p->local->j);

    *w = p->world;
    w->witness = !journal_members_settled(p->local->j);
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].kind == JOURNAL_NODE && m->v[i].node <= NODES_MAX) {
            w->members |= NODE_BIT(m->v[i].node);
            w->unborn |= m->v[i].votes == 0 && m->v[i].incarnation == 0 ? NODE_BIT(m->v[i].node) : 0;
        }
        w->witness = w->witness || m->v[i].kind == JOURNAL_WITNESS;
    }
}
