#include "shell/cluster/departure.h"

#include "shell/consensus/intake.h"

#define LEFT_AGAIN_MS 200
/* The shutdown's time limit while it waits for a migration whose VM arrives paused, or for a new corosync
 * ring. systemd waits 60 s. */
#define LEAVE_LONG_MS       45000
#define ANNOUNCE_RESERVE_MS 3000 /* announce the stop this long before the deadline, even if agents run */
#define REOPENS_MS          1500 /* after a ring change, a coordinator is active again within this time */
#define ANSWERED_MS         1200 /* all heartbeats in a new ring are answered within this time */

/* Returns true if this node is migrating a VM that arrives paused. The target resumes the VM only after
 * this node's agent reports success; without that report, the VM would count as crashed (C5). */
static bool migrates_vm_that_arrives_paused(const struct departure *dp)
{
    for (const struct run *r = dp->runs->first; r != NULL; r = r->next) {
        if (r->job.kind == JOB_MIGRATE && (r->job.flags & EVF_PAUSED) != 0) {
            return true;
        }
    }
    return false;
}

void departure_begin(struct departure *dp)
{
    struct journal_event ends = {.type = JOURNAL_EV_ENDS};

    dp->base->leaving = true;
    driver_feed(dp->driver, &ends, NULL);
    dp->base->leave_ms = dp->base->now + (migrates_vm_that_arrives_paused(dp) ? LEAVE_LONG_MS : LEAVE_MS);
    dp->last_ms = dp->base->now + LEAVE_LONG_MS;
}

static bool own_node_is_online_or_joining(const struct departure *dp)
{
    const struct node *self = local_state_self(dp->local);

    return self != NULL && (self->state == NODE_ONLINE || self->state == NODE_JOINING);
}

/*
 * Chooses the final announcement (N2): EV_NODE_LEFT if this node has no VMs or mounts, otherwise
 * EV_NODE_STOPPED, which keeps the host from being fenced. EV_NODE_STOPPED is also used when time is
 * nearly up (`deadline_is_near`), because a long-running agent can keep EV_NODE_LEFT from being accepted.
 */
static enum event_kind choose_departure_event(const struct departure *dp, bool deadline_is_near)
{
    if (!own_node_is_online_or_joining(dp)) {
        return EV_NONE;
    }
    if (!deadline_is_near && !node_holds_vms(dp->local->st, dp->base->cfg.self) &&
        !node_holds_mounts(dp->local->st, dp->base->cfg.self)) {
        return EV_NODE_LEFT;
    }
    return EV_NODE_STOPPED;
}

/* Returns true if the other present nodes need this node's vote for a majority. Only a coordinator can
 * suspend that vote. */
static bool other_nodes_need_own_vote(const struct departure *dp)
{
    unsigned all, others = local_state_count_votes(dp->local,
                                                   dp->presence->group & ~NODE_BIT(dp->base->cfg.self), &all);
    unsigned own = local_state_count_votes(dp->local, NODE_BIT(dp->base->cfg.self), &all);

    if (!departure_may_suspend_votes(dp->local, dp->base->cfg.self)) {
        return false;
    }
    return others > 0 && 2 * others <= all && 2 * (others + own) > all;
}

/* Returns the time until which the shutdown waits for an active coordinator, or 0 if there is one or the
 * wait would be too long. Without one, this node cannot announce that it is leaving, and the others would
 * lose its vote. The coordinator is briefly missing when corosync reloads its node list or removes a dead
 * host (A9), or when the coordinator has also left and disks are slow. */
static uint64_t coordinator_wait_end_ms(const struct departure *dp)
{
    uint32_t ring = dp->presence->quorate ? dp->base->p.msg.ring_ms(dp->base->p.msg.ctx) : 0;
    uint64_t from = dp->lease->open_ms + ring, formed = dp->presence->formed_ms;
    uint64_t until = (formed > from ? formed : from) + REOPENS_MS;

    if (dp->presence->quorate && other_nodes_need_own_vote(dp)) {
        until = dp->last_ms - LEAVE_MS;
    }
    return !journal_is_open(dp->local->j) && dp->local->st->term != 0 && until < dp->last_ms ? until : 0;
}

/* Extends the shutdown deadline if the coordinator still counts as active but its messages have stopped,
 * which can last long if earlier messages were slow. corosync might be removing a dead host, so the node
 * waits for the new ring, as in coordinator_wait_end_ms() (A9). */
static void delay_shutdown_for_ring_change(struct departure *dp)
{
    uint64_t until =
        dp->lease->open_ms + dp->base->p.msg.ring_ms(dp->base->p.msg.ctx) + REOPENS_MS + LEAVE_MS;

    if (journal_is_open(dp->local->j) && dp->base->now > dp->lease->open_ms + LEAVE_MS / 2 &&
        dp->base->leave_ms < until && until <= dp->last_ms) {
        dp->base->leave_ms = until;
    }
}

/* Returns the time by which watchdog heartbeats will have been answered in corosync's current ring, or 0
 * if no node sends any. This node must not exit earlier: that causes another ring change, and two changes
 * without an answer in between would outlast the other nodes' watchdog leases (W1). */
static uint64_t heartbeat_answers_expected_by_ms(const struct departure *dp)
{
    return dp->lease->pulse->asked_ms != 0 ? dp->presence->formed_ms + ANSWERED_MS : 0;
}

void departure_advance_shutdown(struct departure *dp)
{
    bool said = dp->said_ms != 0 && !own_node_is_online_or_joining(dp); /* the departure event is committed */
    bool late;
    struct event e;

    if (!dp->base->leaving || dp->may_exit || dp->base->failed) {
        return;
    }
    if (!said) {
        delay_shutdown_for_ring_change(dp);
    }
    late = dp->base->now + ANNOUNCE_RESERVE_MS >= dp->base->leave_ms;
    if (!said && dp->base->now < coordinator_wait_end_ms(dp)) {
        if (dp->base->leave_ms <
            coordinator_wait_end_ms(dp) + LEAVE_MS) { /* allow time to announce afterwards */
            dp->base->leave_ms = coordinator_wait_end_ms(dp) + LEAVE_MS;
        }
        return;
    }
    if (!said && dp->base->now < dp->base->leave_ms && journal_is_open(dp->local->j)) {
        enum event_kind word = choose_departure_event(dp, late);
        bool works = dp->runs->first != NULL && !(late && word == EV_NODE_STOPPED);

        if (works || dp->proposals->queue != NULL || !local_state_is_current(dp->local) ||
            dp->base->now < heartbeat_answers_expected_by_ms(dp)) {
            return;
        }
        if (word != EV_NONE) {
            if (dp->base->now < dp->said_ms ||
                (word == EV_NODE_LEFT && inventory_has_unseen_vms(dp->inventory))) {
                return;
            }
            /* The departure event is proposed repeatedly, because it is rejected while this node has a job
             * in flight. */
            dp->said_ms = dp->base->now + LEFT_AGAIN_MS;
            event_init(&e, word);
            e.node = dp->base->cfg.self;
            e.flags = late && node_holds_vms(dp->local->st, dp->base->cfg.self) ? EVF_FORCE : 0;
            propose_event(dp->proposals, &e, 0);
            event_fini(&e);
            return;
        }
    }
    if (said && dp->base->now < dp->base->leave_ms && heartbeat_answers_expected_by_ms(dp) > dp->base->now) {
        return; /* corosync's ring has just changed, so let watchdog heartbeats be answered first (W1) */
    }
    driver_resign_as_coordinator(dp->driver);
    dp->may_exit = true;
}

uint64_t departure_next_wakeup_ms(const struct departure *dp)
{
    uint64_t next = dp->base->leave_ms, now = dp->base->now, reopens,
             answered = heartbeat_answers_expected_by_ms(dp);

    if (!dp->base->leaving || dp->may_exit) {
        return NEVER;
    }
    next = dp->said_ms > now && dp->said_ms < next ? dp->said_ms : next;
    next = answered > now && answered < next ? answered : next;
    reopens = coordinator_wait_end_ms(dp);
    return reopens > now && reopens < next ? reopens : next;
}
