#include "shell/consensus/lease.h"

#include <sys/param.h>

#include "core/fence/policy.h"
#include "core/timing.h"

#define RING_MS      2000  /* time for a new ring's quorum and first messages to arrive */
#define HUNG_MS      1500  /* a longer gap between lease checks means a hang; they run every second */
#define LISTEN_MS    1500  /* wait after a hang; fits an election, below half the minimum timeout */
#define FORMED_MS    1200  /* the part of LISTEN_MS that corosync can use to form a new ring */
#define SPARED_MS    2000  /* validity of proof of a majority ring; health reports renew it each second */
#define STEADY_MS    200   /* messages prove nothing this soon after a gap: the ring might change */
#define OWN_MS       10000 /* other nodes' messages count for this long after one of this node's own */
#define READMIT_MS   60000 /* validity of a discarded journal's member list */
#define LATE_PERCENT 20    /* % of the timeout to backdate ring contact; messages can predate a split */
#define QUIET_MS     1500  /* a ring has no coordinator after this long without its messages */
#define START_MS     2500  /* time for a new daemon's first contact; less than DL_ENDED's margin allows */
#define SAVE_MS      250   /* the last contact is saved after this long, or when it has advanced this far */

static bool has_disk_fence_timer(const struct lease *l)
{
    return node_is_timed_by_disk_fence(local_state_last_known(l->local), l->base->cfg.self);
}

static uint64_t percent_of_no_quorum_timeout(const struct lease *l, unsigned percent)
{
    return (uint64_t)local_state_last_known(l->local)->opt.no_quorum_timeout_ms * percent / 100;
}

/* ---- the last contact with a majority ---- */

bool lease_daemon_was_hung(const struct lease *l)
{
    return l->base->now > l->looked_ms + HUNG_MS;
}

uint64_t lease_catch_up_after_hang_end_ms(const struct lease *l)
{
    return l->woke_ms != 0 ? l->woke_ms + LISTEN_MS : 0;
}

void lease_remember_members(struct lease *l)
{
    if (journal_members(l->local->j)->n > 0) {
        l->former_members = *journal_members(l->local->j);
        l->former_until_ms = l->base->now + READMIT_MS;
    }
}

const struct journal_members *lease_members(const struct lease *l)
{
    const struct journal_members *m = journal_members(l->local->j);

    return m->n == 0 && l->base->now < l->former_until_ms ? &l->former_members : m;
}

/*
 * Returns the last moment when this node was known to be in a corosync ring that has a majority, by both
 * corosync's and the journal's votes; otherwise 0. The proof is the ring's formation, or the delivery of a
 * message. Other nodes' messages bridge the wait for a slow own message, but no more than that, because a
 * node that cannot send is soon declared lost.
 *
 * While this node is in such a ring, no other node can take over its VMs, even if a full disk, slow disks
 * or stopped daemons prevent the election of a coordinator.
 */
static uint64_t last_time_in_majority_ring(const struct lease *l)
{
    unsigned all, here = local_state_count_votes_in(l->local, lease_members(l), l->presence->ring, &all);
    uint64_t own = l->presence->peer[l->base->cfg.self].heard_ms, delivered;

    if (!l->presence->quorate || lease_daemon_was_hung(l) ||
        l->base->now < lease_catch_up_after_hang_end_ms(l)) {
        return 0; /* after a hang, the messages being read are old */
    }
    if (2 * here <= all || journal_others_went_on(l->local->j)) {
        return 0;
    }
    delivered = l->presence->word_ms < own + OWN_MS ? l->presence->word_ms : own;
    if (delivered < l->presence->steady_ms + STEADY_MS) {
        delivered = 0;
    }
    return delivered > l->presence->formed_ms ? delivered : l->presence->formed_ms;
}

bool lease_relies_on_corosync_ring(const struct lease *l)
{
    return !journal_is_open(l->local->j) && l->base->now <= last_time_in_majority_ring(l) + SPARED_MS;
}

/* Returns the later of two contacts with a majority (S2): `term_contact_ms`, the last contact in a term with
 * an active coordinator, and `ring_contact_ms`, the last moment in a corosync ring with a majority. The
 * latter is backdated by LATE_PERCENT of the current no_quorum_timeout_ms, which might just have changed. */
static uint64_t combine_term_and_ring_contact(const struct lease *l, uint64_t term_contact_ms,
                                              uint64_t ring_contact_ms)
{
    uint64_t late = percent_of_no_quorum_timeout(l, LATE_PERCENT);

    return ring_contact_ms > term_contact_ms + late ? ring_contact_ms - late : term_contact_ms;
}

static uint64_t last_contact_in_active_term_ms(const struct lease *l)
{
    return !journal_is_open(l->local->j) ? 0 : journal_heard_ms(l->local->j);
}

/* D7: a lost node can follow the coordinator while DL_ENDED runs, so with a disk fence that renews nothing.
 */
static uint64_t last_renewal_by_term_ms(const struct lease *l)
{
    uint64_t contact = last_contact_in_active_term_ms(l);

    return contact <= l->term_ms || has_disk_fence_timer(l) ? l->term_ms : contact;
}

/* D7: with a disk fence, the ring must have been without a coordinator for a while. The next one then
 * restarts DL_ENDED. */
static bool ring_may_renew_lease(const struct lease *l)
{
    uint64_t quiet_since = MAX(l->presence->formed_ms, MAX(l->open_ms, l->pulse->coordinator_ms));

    if (local_state_has_coordinator(l->local)) {
        return false;
    }
    return !has_disk_fence_timer(l) || l->base->now >= quiet_since + QUIET_MS;
}

bool lease_is_relied_on(const struct lease *l)
{
    const struct node *self = local_state_own_node_of_this_boot(l->local);
    /* After a restart, the state might lack the last commit, by which the previous daemon disarmed (K7). */
    bool was_disarmed = l->base->p.watchdog.held_ms == UINT64_MAX;

    if (l->pulse->bound || (self != NULL && self->armed_ms != 0 && !was_disarmed)) {
        return true;
    }
    return has_disk_fence_timer(l);
}

bool lease_is_renewed_by_heartbeats(const struct lease *l)
{
    bool keeps = local_state_last_known(l->local)->opt.no_quorum == NO_QUORUM_KEEP;

    return keeps ? lease_is_relied_on(l) : has_disk_fence_timer(l);
}

/* Returns this daemon's last contact with a majority, or 0. The last moment in a majority ring is taken from
 * the last update_last_contact(), but the last contact with the coordinator is read from the journal again.
 */
static uint64_t own_last_contact_ms(const struct lease *l)
{
    uint64_t heard = combine_term_and_ring_contact(l, last_renewal_by_term_ms(l), l->gathered_ms);
    uint64_t held = l->pulse->held_ms != 0 ? l->pulse->held_ms + PULSE_LATE_MS : 0;

    if ((l->pulse->bound || held > heard) && lease_is_renewed_by_heartbeats(l)) {
        return held < l->base->now ? held : l->base->now;
    }
    return l->pulse->bound && held < heard ? held : heard; /* a watchdog needs answered heartbeats (W1) */
}

/* ---- daemon restarts ---- */

/* Returns the previous daemon's record. The first daemon of a boot counts from its own start. */
static struct last_contact inherited_record(const struct lease *l)
{
    struct last_contact c = l->base->p.contact.inherited;
    bool is_valid = c.at_ms != 0 && c.at_ms <= l->started_ms && c.waited_ms <= l->started_ms - c.at_ms;

    return is_valid ? c : (struct last_contact){.at_ms = l->started_ms};
}

/* Returns the inherited contact as if no time had passed while clusterd was not running. */
static uint64_t inherited_contact_without_downtime_ms(const struct lease *l)
{
    return l->started_ms - inherited_record(l).waited_ms;
}

/* S2: a restart does not renew the lease. The daemon's downtime counts only if other nodes run a timer. */
static uint64_t inherited_contact_ms(const struct lease *l)
{
    const struct watchdog_port *w = &l->base->p.watchdog;
    /* In observer mode, a daemon renews only the watchdog's lease. */
    uint64_t answered =
        w->held_ms > w->span_ms && w->held_ms - w->span_ms <= l->started_ms ? w->held_ms - w->span_ms : 0;

    if (!l->pulse->bound && !has_disk_fence_timer(l)) {
        return inherited_contact_without_downtime_ms(l);
    }
    return MAX(inherited_record(l).at_ms, answered);
}

uint64_t lease_last_contact_ms(const struct lease *l)
{
    uint64_t own = own_last_contact_ms(l);

    /* An inherited contact is never later than this daemon's start. */
    return own >= l->started_ms ? own : MAX(own, inherited_contact_ms(l));
}

static void save_contact_if_due(struct lease *l)
{
    const struct contact_port *port = &l->base->p.contact;
    struct last_contact c = inherited_record(l);
    uint64_t own = l->contact_ms;

    if (port->save == NULL || (l->base->now < l->saved_ms + SAVE_MS && own < l->saved_contact_ms + SAVE_MS)) {
        return;
    }
    l->saved_ms = l->base->now;
    l->saved_contact_ms = own;
    c.at_ms = MAX(own, c.at_ms);
    c.waited_ms = l->base->now - MAX(own, inherited_contact_without_downtime_ms(l));
    port->save(port->ctx, c);
}

/* ---- expiry ---- */

/* Returns how long a healthy node can be without contact when another host crashes. */
static uint64_t ring_change_ms(const struct lease *l)
{
    return l->base->p.msg.ring_ms(l->base->p.msg.ctx) + RING_MS;
}

uint64_t lease_slow_ring_extension_ms(const struct lease *l)
{
    uint64_t ring = ring_change_ms(l), begin = percent_of_no_quorum_timeout(l, BEGIN_PERCENT);

    return ring > begin ? ring - begin : 0;
}

uint64_t lease_spare_ms(const struct lease *l)
{
    uint64_t ring = ring_change_ms(l), begin = percent_of_no_quorum_timeout(l, BEGIN_PERCENT);

    return begin > ring ? begin - ring : 0;
}

uint32_t lease_ring_timeout_if_too_slow(const struct lease *l)
{
    uint32_t ring = l->base->p.msg.ring_ms(l->base->p.msg.ctx);

    return lease_slow_ring_extension_ms(l) > 0 && ring > RING_MS
               ? ring
               : 0; /* corosync is fast, so only a short no_quorum_timeout_ms causes the extension */
}

uint64_t lease_time_at_timeout_percent(const struct lease *l, unsigned percent)
{
    return lease_last_contact_ms(l) + lease_slow_ring_extension_ms(l) +
           percent_of_no_quorum_timeout(l, percent);
}

uint32_t lease_overdue_ms(const struct lease *l)
{
    uint64_t end = lease_time_at_timeout_percent(l, 100), past = l->base->now > end ? l->base->now - end : 0;

    return past < AGENT_LOOK_MS ? (uint32_t)past : AGENT_LOOK_MS;
}

uint32_t lease_duration_ms(const struct lease *l)
{
    return (uint32_t)(PULSE_LATE_MS + lease_slow_ring_extension_ms(l) + percent_of_no_quorum_timeout(l, 100));
}

bool lease_has_recent_heartbeat_answer(const struct lease *l)
{
    uint64_t until_self_fencing =
        lease_slow_ring_extension_ms(l) + percent_of_no_quorum_timeout(l, BEGIN_PERCENT);

    return l->base->now <= l->pulse->held_ms + PULSE_LATE_MS + until_self_fencing / 2;
}

/* Returns true if the witness decides between the reachable nodes and the others, and favors the former. */
static bool expects_witness_vote(const struct lease *l)
{
    /* Both counts include the witness if it favors this node. */
    unsigned all, here = local_state_count_votes(l->local, l->presence->group, &all);
    unsigned absent = local_state_count_votes(l->local, ~l->presence->group, &all);

    return 2 * here > all && 2 * absent > all;
}

/*
 * An election on a slow witness takes many seconds, in which nobody answers heartbeats. The likely winner
 * therefore skips the guests' shutdown, and waits until it must kill them.
 *
 * While corosync has quorum and no node relies on this node's watchdog, self-fencing also waits as long as
 * corosync can take to remove a dead host. The guests' shutdown could otherwise begin during that removal,
 * because combine_term_and_ring_contact() backdates the last contact in a ring.
 */
uint64_t lease_self_fencing_due_ms(const struct lease *l)
{
    uint64_t begin = lease_time_at_timeout_percent(l, BEGIN_PERCENT);
    uint64_t ring = l->gathered_ms + ring_change_ms(l);

    if (expects_witness_vote(l)) {
        begin = lease_time_at_timeout_percent(l, FORCE_PERCENT);
    }
    return l->presence->quorate && !l->pulse->bound && ring > begin ? ring : begin;
}

/* Returns until when self-fencing waits after this daemon hung. The wait covers corosync's time to remove
 * a dead host, unless corosync reports that quorum is lost. */
static uint64_t hang_grace_end_ms(const struct lease *l)
{
    uint64_t ring =
        l->presence->quorate && l->listen_ms != 0 ? l->base->p.msg.ring_ms(l->base->p.msg.ctx) : 0;

    return l->listen_ms + (ring > FORMED_MS ? ring - FORMED_MS : 0);
}

/*
 * Returns until when a restarted daemon waits for its first contact, because the cluster might be healthy. It
 * uses the time that its predecessors have left, but kills the VMs in time if that is still possible.
 */
static uint64_t start_grace_end_ms(const struct lease *l)
{
    uint64_t end = inherited_contact_without_downtime_ms(l) + lease_slow_ring_extension_ms(l) +
                   percent_of_no_quorum_timeout(l, BEGIN_PERCENT);
    uint64_t kill = lease_time_at_timeout_percent(l, FORCE_PERCENT);

    if (l->started_ms <= lease_time_at_timeout_percent(l, 100) && kill < end) {
        end = kill;
    }
    return MAX(end, l->started_ms + START_MS);
}

uint64_t lease_end_ms(const struct lease *l)
{
    return MAX(lease_self_fencing_due_ms(l), MAX(hang_grace_end_ms(l), start_grace_end_ms(l)));
}

/* Expiry depends only on the time of the last contact, not on whether the journal still counts the
 * coordinator as active. The journal's timeout for that is a local setting. */
bool lease_is_expired(const struct lease *l)
{
    return l->base->now >= lease_end_ms(l);
}

/* ---- checking ---- */

/* Records the latest contact. Returns true if the start of the lease has advanced. */
static bool update_last_contact(struct lease *l)
{
    uint64_t before = l->contact_ms;

    l->open_ms = MAX(last_contact_in_active_term_ms(l), l->open_ms);
    l->term_ms = last_renewal_by_term_ms(l);
    if (ring_may_renew_lease(l)) {
        l->gathered_ms = MAX(last_time_in_majority_ring(l), l->gathered_ms);
    }
    l->contact_ms = own_last_contact_ms(l);
    return l->contact_ms > before;
}

/*
 * Postpones self-fencing after this daemon hung, for example on its disk, because the cluster might be
 * healthy, with messages queued or an election pending. If the daemon hangs again during that wait, the
 * wait restarts only once, because a disk can hang any number of times.
 */
static void postpone_self_fencing_after_hang(struct lease *l, bool had_new_contact)
{
    bool woke = lease_daemon_was_hung(l);
    bool deaf = l->looked_ms < hang_grace_end_ms(l) && l->base->now >= l->looked_ms + LISTEN_MS / 2;

    l->listened = had_new_contact ? 0 : l->listened;
    if ((l->listened == 0 && woke) || (l->listened == 1 && deaf)) {
        l->listened++;
        l->listen_ms = l->base->now + LISTEN_MS;
    }
    l->woke_ms = woke ? l->base->now : l->woke_ms;
    l->looked_ms = l->base->now;
}

void lease_update_contact_and_grace(struct lease *l)
{
    postpone_self_fencing_after_hang(l, update_last_contact(l));
    save_contact_if_due(l);
}
