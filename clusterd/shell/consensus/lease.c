#include "shell/consensus/lease.h"

#include "core/timing.h"

#define RING_MS      2000 /* a new ring's quorum and first words are known then */
#define HUNG_MS      1500 /* it is looked at each second (presence_next_ms) */
#define LISTEN_MS    1500 /* an election is over then; the least timeout's half is later */
#define FORMED_MS    1200 /* a new ring may take so long of that */
#define SPARED_MS    2000 /* where no term is open it says something each second (say_ailments()) */
#define STEADY_MS    200  /* the first words after a gap were said before it: then comes the next ring */
#define LATE_PERCENT 20   /* corosync may hand over what was said when the ring still was whole */

static uint64_t percent_ms(const struct lease *l, unsigned percent)
{
    return (uint64_t)replica_known(l->replica)->opt.no_quorum_timeout_ms * percent / 100;
}

/* ---- the last moment that counts ---- */

bool lease_hangs(const struct lease *l)
{
    return l->base->now > l->looked_ms + HUNG_MS;
}

uint64_t lease_listens_ms(const struct lease *l)
{
    return l->woke_ms != 0 ? l->woke_ms + LISTEN_MS : 0;
}

/*
 * The last moment at which a ring was formed, or a word of this node's own came back from it, that has the
 * quorum by corosync's count and by that of the voters in it. For as long as that is now nobody else can
 * decide about this node's VMs, whatever keeps it, or all, from an open term: a full disk, slow ones, or
 * daemons that are stopped.
 */
static uint64_t gathered_ms(const struct lease *l)
{
    unsigned all, here = replica_votes(l->replica, l->presence->ring, &all);
    uint64_t own;

    if (!l->presence->quorate || lease_hangs(l) || l->base->now < lease_listens_ms(l)) {
        return 0; /* who has just woken reads what was said long ago */
    }
    if (2 * here <= all || journal_others_went_on(l->replica->j)) {
        return 0;
    }
    own = l->presence->peer[l->base->cfg.self].heard_ms;
    if (own < l->presence->steady_ms + STEADY_MS) {
        own = 0;
    }
    return own > l->presence->formed_ms ? own : l->presence->formed_ms;
}

bool lease_is_spared(const struct lease *l)
{
    return !journal_is_open(l->replica->j) && l->base->now <= gathered_ms(l) + SPARED_MS;
}

/* Of what the rule counts by (S2) the last moment, by the time-out that holds now: it may just have changed.
 */
static uint64_t last_ms(const struct lease *l, uint64_t open, uint64_t gathered)
{
    uint64_t late = percent_ms(l, LATE_PERCENT);

    return gathered > open + late ? gathered - late : open;
}

static uint64_t open_ms(const struct lease *l)
{
    uint64_t open = !journal_is_open(l->replica->j) ? 0 : journal_heard_ms(l->replica->j);

    return open > l->open_ms ? open : l->open_ms;
}

/* As far as it was looked at; an open term is asked anew. */
uint64_t lease_heard_ms(const struct lease *l)
{
    uint64_t heard = last_ms(l, open_ms(l), l->gathered_ms), held = l->pulse->held_ms;

    held = (held > l->pulse->since_ms ? held : l->pulse->since_ms) + PULSE_LATE_MS;
    return l->pulse->bound && held < heard ? held : heard; /* W1 */
}

/* ---- the end ---- */

/* By how much: corosync's own times grow with the number of nodes (corosync.conf(5), token_coefficient). */
static uint64_t late_ms(const struct lease *l)
{
    uint64_t ring = l->base->p.msg.ring_ms(l->base->p.msg.ctx) + RING_MS,
             begin = percent_ms(l, BEGIN_PERCENT);

    return ring > begin ? ring - begin : 0;
}

uint32_t lease_slow_ring_ms(const struct lease *l)
{
    uint32_t ring = l->base->p.msg.ring_ms(l->base->p.msg.ctx);

    return late_ms(l) > 0 && ring > RING_MS ? ring : 0; /* else it is the option that is short */
}

uint64_t lease_after_ms(const struct lease *l, unsigned percent)
{
    return lease_heard_ms(l) + late_ms(l) + percent_ms(l, percent);
}

uint32_t lease_past_ms(const struct lease *l)
{
    uint64_t end = lease_after_ms(l, 100), past = l->base->now > end ? l->base->now - end : 0;

    return past < AGENT_LOOK_MS ? (uint32_t)past : AGENT_LOOK_MS;
}

uint32_t lease_whole_ms(const struct lease *l)
{
    return (uint32_t)(PULSE_LATE_MS + late_ms(l) + percent_ms(l, 100));
}

/*
 * When VMs begin to be ended. What this node's own words prove is counted from earlier, as they may come late
 * (last_ms()), so the guests' time would begin while corosync is still taking a dead host out of that ring.
 */
uint64_t lease_begin_ms(const struct lease *l)
{
    uint64_t begin = lease_after_ms(l, BEGIN_PERCENT);
    uint64_t ring = l->gathered_ms + l->base->p.msg.ring_ms(l->base->p.msg.ctx) + RING_MS;

    return l->presence->quorate && !l->pulse->bound && ring > begin ? ring : begin;
}

/* Who has hung listens until then: for as long as corosync may be taking a dead host out of its ring, unless
 * it says that the quorum is lost. */
static uint64_t listen_end_ms(const struct lease *l)
{
    uint64_t ring =
        l->presence->quorate && l->listen_ms != 0 ? l->base->p.msg.ring_ms(l->base->p.msg.ctx) : 0;

    return l->listen_ms + (ring > FORMED_MS ? ring - FORMED_MS : 0);
}

uint64_t lease_end_ms(const struct lease *l)
{
    uint64_t begin = lease_begin_ms(l), listen = listen_end_ms(l);

    return begin > listen ? begin : listen;
}

/* Only what was heard counts: how long the journal waits for a silent coordinator is a local setting. */
bool lease_is_over(const struct lease *l)
{
    return l->base->now >= lease_end_ms(l);
}

/* ---- looking ---- */

/* Looks, once for each event; whether there is news. */
static bool hear(struct lease *l)
{
    uint64_t before = last_ms(l, l->open_ms, l->gathered_ms);
    uint64_t gathered = replica_is_led(l->replica) ? 0 : gathered_ms(l);

    l->open_ms = open_ms(l);
    l->gathered_ms = gathered > l->gathered_ms ? gathered : l->gathered_ms;
    return lease_heard_ms(l) > before;
}

/*
 * A daemon that hung, on its disk for instance, has heard nobody for as long, though all is well: what they
 * said waits for it, or an election is to come. So it listens first; once more when its disk has taken that
 * time too, but no more often, for a disk may hang again and again.
 */
static void listen(struct lease *l, bool news)
{
    bool woke = lease_hangs(l);
    bool deaf = l->looked_ms < listen_end_ms(l) && l->base->now >= l->looked_ms + LISTEN_MS / 2;

    l->listened = news ? 0 : l->listened;
    if ((l->listened == 0 && woke) || (l->listened == 1 && deaf)) {
        l->listened++;
        l->listen_ms = l->base->now + LISTEN_MS;
    }
    l->woke_ms = woke ? l->base->now : l->woke_ms;
    l->looked_ms = l->base->now;
}

void lease_consider(struct lease *l)
{
    listen(l, hear(l));
}
