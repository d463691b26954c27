/* S2: a host that has lost the quorum ends its VMs in time, and no other host does. */
#include "journal/internal.h"
#include "sim.h"
#include "sim_lease.h"

#define SERVED_US (3 * SECOND) /* by then who can hear a coordinator follows it */
#define PROOF_US                                                                                             \
    (1250 * MS) /* a daemon's waits before the two messages that prove a ring, as in presence.c */
#define SLACK_US  (300 * MS)   /* a call that loses the term may have heard something first */
#define LISTEN_US (2500 * MS)  /* a new daemon stops no VM for this long */
#define KILL_US   (2 * SECOND) /* time to find and kill the VMs */
#define SAVED_US  SECOND       /* the record of the last contact is at most this old */

enum voters { ALL_HOSTS, WITH_OWN_JOURNAL, ABLE_TO_ANSWER };

/* A voter answers a coordinator only after it has stored the term. */
static bool is_able_to_answer(const struct host *h)
{
    return h->sh != NULL && !h->paused && !h->daemon_paused &&
           (jstore_promised(h->sh->replica.j) || !jdisk_write_is_late(h->sh->replica.j));
}

/* The votes of such hosts in the ring of `h`, without the witness's. */
static unsigned votes_in_ring(const struct journal_members *m, const struct host *h, enum voters which)
{
    unsigned votes = 0;

    for (size_t i = 0; i < m->n; i++) {
        const struct host *voter = m->v[i].kind == JOURNAL_NODE ? &sim.hosts[m->v[i].node - 1] : NULL;

        if (voter == NULL || voter->net.ring != h->net.ring ||
            (which == ABLE_TO_ANSWER && !is_able_to_answer(voter)) ||
            (which == WITH_OWN_JOURNAL && voter->disk.incarnation != m->v[i].incarnation)) {
            continue;
        }
        votes += m->v[i].votes;
    }
    return votes;
}

/* A majority of the voters is in its ring: nobody else can decide, whether their daemons run or not. `told`:
 * and corosync has told it of the quorum. */
static bool gathered(const struct host *h, bool told)
{
    const struct net *net = &h->net;
    const struct journal_members *m = h->sh != NULL ? lease_members(&h->sh->lease) : NULL;

    if (m == NULL || !net->joined || (told && !net->quorate) || net->ring == NULL || net->ring->broken) {
        return false;
    }
    return 2 * (votes_in_ring(m, h, ALL_HOSTS) + lun_votes(h)) > jvoters_votes(m) &&
           !journal_others_went_on(h->sh->replica.j);
}

/* S2: it is in an open term. Not now, but when a majority was heard: a coordinator may not know yet that it
 * has lost it. */
void check_heard(struct host *h)
{
    uint64_t heard;

    if (h->sh != NULL && journal_is_open(h->sh->replica.j)) {
        heard = (journal_heard_ms(h->sh->replica.j) - h->clock_base) * MS;
        h->open_at = heard > h->open_at ? heard : h->open_at;
        for (int vm = 0; vm < sim.vms; vm++) {
            if ((sim.vm[vm].unstoppable & NODE_BIT(h->id + 1)) != 0) {
                sim.vm[vm].unstoppable &= ~NODE_BIT(h->id + 1);
                sim.vm[vm].came[h->id] = sim.now; /* the time to stop it begins only now */
            }
        }
    }
    if (h->sh != NULL && journal_is_coordinator(h->sh->replica.j) &&
        journal_heard_ms(h->sh->replica.j) != 0) {
        heard = (journal_heard_ms(h->sh->replica.j) - h->clock_base) * MS; /* it answers itself */
        h->lease.answered_at = heard > h->lease.answered_at ? heard : h->lease.answered_at;
    }
    if (gathered(h, false)) {
        h->open_at = sim.now;
    }
}

/* What was begun to end VMs is called off when the quorum is back. A daemon that has just woken only
 * postpones the end of its lease to listen; with a watchdog it needs an answered heartbeat first (W1). */
void check_called_off(struct host *h)
{
    bool back =
        journal_is_open(h->sh->replica.j) && h->sh->base.now < lease_self_fencing_due_ms(&h->sh->lease);

    if (journal_is_open(h->sh->replica.j)) {
        h->word_at = (journal_heard_ms(h->sh->replica.j) - h->clock_base) * MS;
    }
    for (const struct agent *a = sim.agents; a != NULL && back; a = a->next) {
        if (a->host == h->id && a->session == h->session && agent_self_stop(a) && !a->killed &&
            !a->cancelled) {
            fail("S2: %s still ends %s, and the quorum is back", h->name, sim.vm[a->vm].name);
        }
    }
}

void check_excuse(struct host *h)
{
    h->open_at = h->lease.hindered_at = sim.now;
}

/* Not when a voter has just lost its journal and another is away: nobody can take that one in. */
static bool can_commit(const struct host *lead)
{
    const struct journal_members *m = journal_members(lead->sh->replica.j);
    unsigned votes = votes_in_ring(m, lead, WITH_OWN_JOURNAL);

    for (size_t i = 0; i < m->n; i++) {
        votes += m->v[i].kind == JOURNAL_WITNESS ? lun_votes(lead) : 0;
    }
    return 2 * votes > jvoters_votes(m);
}

/* Somebody leads an open term in its ring, which has the quorum, and both daemons are in the group. Who
 * cannot read its journal follows nobody. */
static bool served(const struct host *h)
{
    const struct net *net = &h->net;
    bool may = net->joined && net->quorate && net->ring != NULL && !net->ring->broken && !h->disk.closed;

    for (int i = 0; i < sim.n && may; i++) {
        const struct host *lead = &sim.hosts[i];

        if (lead->net.ring == net->ring && lead->net.joined && lead->sh != NULL && !lead->paused &&
            !lead->daemon_paused && local_state_is_coordinator(&lead->sh->replica) && can_commit(lead)) {
            return true;
        }
    }
    return false;
}

/* Somebody of its ring has died, and corosync takes its time: nobody hears anybody, or of a lost quorum. */
static bool forming(const struct host *h)
{
    const struct ring *r = h->net.ring;

    return h->net.joined && h->net.quorate && r != NULL && r->broken &&
           sim.now < r->broken_at + sim.ring_us &&
           r->broken_at >
               h->woke_at + 1500 * MS; /* who has just woken does not know whether it hears the present */
}

/* Its journal was lost, and there is no room for another: it cannot know who is a majority. */
static bool knows_nobody(const struct host *h)
{
    return h->sh != NULL && h->sh->persist.error[0] != '\0' && journal_members(h->sh->replica.j)->n == 0;
}

/* A slow witness does not count, because one I/O can outlast a lease. */
static bool majority_is_able_to_answer(const struct host *h)
{
    const struct journal_members *m = journal_members(h->sh->replica.j);
    unsigned witness = sim.witness.slow_until > sim.now ? 0 : lun_votes(h);

    return 2 * (votes_in_ring(m, h, ABLE_TO_ANSWER) + witness) > jvoters_votes(m);
}

static void note_served(struct host *h)
{
    /* Who waits for a slow disk every other moment hears little, and S2's least time is short for that. */
    bool all_well = !h->stalling && !knows_nobody(h) &&
                    (served(h) || gathered(h, true) || (h->served_at != 0 && forming(h)));

    h->served_at = !all_well ? 0 : h->served_at != 0 ? h->served_at : sim.now;
    if (!all_well || h->daemon_paused || h->paused || !host_is_answerable(h) || !served(h) ||
        (h->sh != NULL && !majority_is_able_to_answer(h))) {
        h->lease.answerable_at = 0;
    } else if (h->lease.answerable_at == 0) {
        h->lease.answerable_at = sim.now;
    }
    keep_track_spare_votes(h);
    check_heard(h);
}

/* W1, D7: a ring is not enough for a timed host. A heartbeat and its answer take up to four messages. */
static void check_needed_if_timed(const struct host *h, int vm)
{
    uint64_t since = h->lease.answerable_at, round_trip = 4 * net_delay_us(since);
    uint64_t timeout = local_state_last_known(&h->sh->replica)->opt.no_quorum_timeout_ms * MS;

    if (round_trip > timeout / 2 + SECOND) {
        return; /* every answer arrives after the lease that it would renew has ended */
    }
    if (since != 0 && sim.now > since + SERVED_US + round_trip) {
        fail("W1: %s stops %s without need: a coordinator could answer it for %llu ms", h->name,
             sim.vm[vm].name, (unsigned long long)((sim.now - since) / MS));
    }
}

/* S2, L1: nobody's VMs are ended where all is well but what its daemon knows. */
void check_needed(const struct host *h, int vm)
{
    /* A daemon that was paused sends its next word only afterwards, so the pause and the delay add up. */
    uint64_t delay = net_delay_us(h->served_at);
    uint64_t since = delay > 0 && h->woke_at > h->served_at ? h->woke_at : h->served_at;

    keep_check_self_stop(h, vm);
    if (sim.vm[vm].q[h->id] == Q_NONE) {
        return; /* by the state that it had: nothing is there to be ended */
    }
    if (host_is_timed(h)) {
        check_needed_if_timed(h, vm);
        return;
    }
    /* A documented limit: without a coordinator, two of its own messages must arrive in time to prove the
     * ring. */
    if (!served(h) && delay > SECOND && 2 * delay + PROOF_US > sim.ring_us + 2 * SECOND) {
        return;
    }
    if (h->served_at != 0 && sim.now > since + SERVED_US + delay &&
        (sim.members & NODE_BIT(h->id + 1)) != 0) {
        fail("S2: %s ends %s without need: a coordinator could be heard, or a majority was in its ring, for "
             "%llu ms",
             h->name, sim.vm[vm].name, (unsigned long long)((sim.now - h->served_at) / MS));
    }
}

/* Later than the option says where corosync is slow: half of the time is left when it has spoken. */
static uint64_t bound_us(const struct host *h)
{
    uint64_t all = local_state_last_known(&h->sh->replica)->opt.no_quorum_timeout_ms * MS,
             ring = sim.ring_us + 2 * SECOND;

    return ring > all / 2 ? ring + all / 2 : all;
}

/* S2: a guest gets its time: for half of it nothing is done, and it is asked to shut down before it is
 * killed. */
void check_asked(const struct host *h, const struct agent *a)
{
    uint64_t all = local_state_last_known(&h->sh->replica)->opt.no_quorum_timeout_ms * MS,
             bound = bound_us(h);
    uint64_t now = (daemon_clock_ms(h) - h->clock_base) * MS;
    uint64_t from = host_is_timed(h) && h->lease.granted_at < h->word_at ? h->lease.granted_at : h->word_at;

    bound = h->bound != 0 && h->bound < bound ? h->bound : bound;
    if (now + SLACK_US + all * (a->force ? 15 : 50) / 100 < from + bound) {
        fail("S2: %s %s %s, %llu ms after its last word of an open term", h->name,
             a->force ? "kills" : "shuts down", sim.vm[a->vm].name, (unsigned long long)((now - from) / MS));
    }
}

/* W5: what stands paused stays so while nobody counts on its end. */
static bool may_stand(const struct host *h, int vm)
{
    return sim.vm[vm].q[h->id] == Q_PAUSED && !host_is_timed(h) &&
           local_state_last_known(&h->sh->replica)->opt.no_quorum == NO_QUORUM_PAUSE;
}

/* W5: only on the node that the VM is assigned to, as far as any node has applied. */
void check_halted(const struct agent *a)
{
    const struct vm_world *w = &sim.vm[a->vm];

    if (w->claims != NODE_BIT(a->host + 1) && !w->lied) {
        fail("W5: %s goes on at %s, which had paused it for want of a quorum, and is not assigned there",
             w->name, sim.hosts[a->host].name);
    }
}

/* S2: a restart adds the downtime to the host's time, and leaves the new daemon time to listen. */
void check_daemon_started(struct host *h)
{
    h->lease.hindered_at = sim.now;
    h->bound = 0;
    if (h->lease.saved.at_ms == 0) {
        check_excuse(h);
        return;
    }
    h->open_at += sim.now - h->lease.daemon_ended_at + SAVED_US;
    h->open_at = h->open_at < sim.now ? h->open_at : sim.now;
}

/* D7: whether the host has lately been able to stop the VM. A daemon that starts late waits for a ring. */
bool check_could_stop(const struct host *h, int vm)
{
    const struct vm_world *w = &sim.vm[vm];
    uint64_t since = h->lease.hindered_at > w->came[h->id] ? h->lease.hindered_at : w->came[h->id];

    if (h->sh == NULL || h->paused || h->daemon_paused || !h->libvirt || loss_holds(vm, h->id)) {
        return false;
    }
    return ((w->by_hand | w->unstoppable) & NODE_BIT(h->id + 1)) == 0 &&
           sim.now > since + bound_us(h) -
                         local_state_last_known(&h->sh->replica)->opt.no_quorum_timeout_ms * MS / 2 + KILL_US;
}

void check_ended(struct host *h)
{
    uint64_t bound, kept_at;

    note_served(h);
    if (h->sh == NULL) {
        return;
    }
    if (h->paused || h->daemon_paused) {
        check_excuse(h);
        return;
    }
    kept_at = keep_allowed_running_at(h);
    h->open_at = kept_at > h->open_at ? kept_at : h->open_at;
    bound = bound_us(h);
    h->bound = h->bound != 0 ? h->bound : bound;
    if (bound < h->bound) { /* it has only now been told how long it may wait */
        check_excuse(h);
        h->bound = bound;
    }
    bound = h->bound;
    if (sim.now <= h->lease.hindered_at + LISTEN_US + KILL_US) {
        return;
    }
    /* A daemon cannot tell how long a membership change has waited in corosync's queue. */
    if (sim.now <= h->open_at + bound + net_delay_us(h->open_at)) {
        return;
    }
    for (int vm = 0; vm < sim.vms; vm++) {
        if (((sim.vm[vm].unmarked & NODE_BIT(h->id + 1)) != 0 || sim.vm[vm].lied) &&
            state_vm(local_state_last_known(&h->sh->replica), sim.vm[vm].name) == NULL) {
            /* The journal that named it is lost, and nothing else tells that it is the cluster's; or it was
             * removed, as its host was said to be off. */
            continue;
        }
        /* What another node's migration or an earlier daemon's agent brings meanwhile has its own time. */
        if (sim.vm[vm].q[h->id] != Q_NONE && !may_stand(h, vm) &&
            ((sim.vm[vm].by_hand | sim.vm[vm].unstoppable) & NODE_BIT(h->id + 1)) == 0 &&
            sim.now - sim.vm[vm].came[h->id] > bound) {
            if (!h->libvirt && state_vm(local_state_last_known(&h->sh->replica), sim.vm[vm].name) == NULL) {
                sim.vm[vm].unstoppable |= NODE_BIT(h->id + 1); /* libvirt cannot tell whose it is */
                return;
            }
            if (loss_holds(vm, h->id)) {
                sim.vm[vm].unstoppable |= NODE_BIT(h->id + 1); /* only a watchdog could help, or a fence */
                return;
            }
            for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
                if (a->host == h->id && a->act == ACT_INVENTORY && a->hangs) {
                    return; /* what is to find it waits for libvirt, and has a deadline */
                }
                if (a->host == h->id && a->vm == vm && agent_launches(a) &&
                    (a->phase == AP_LEFT || a->session != h->session)) {
                    sim.vm[vm].unstoppable |= NODE_BIT(h->id + 1); /* an earlier agent is at work */
                    return;
                }
            }
            fail("S2: %s is still %s on %s, %llu ms after its last word of an open term", sim.vm[vm].name,
                 q_name(sim.vm[vm].q[h->id]), h->name, (unsigned long long)((sim.now - h->open_at) / MS));
            return;
        }
    }
}
