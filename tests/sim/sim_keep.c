/* sim_keep.c - no_quorum=keep in one seed of three: its invariant, changes of the option, and a split
 * witness. */
#include <string.h>

#include "journal/internal.h"
#include "sim.h"
#include "sim_lease.h"
#include "sim_zone.h"

#define SPLIT_PERIOD_US (20 * SECOND)
#define DISARM_US       (3 * SECOND)

bool keep_is_played(void)
{
    return sim.seed % 3 == 0 || options.split_ms != 0;
}

/* K2: a node can be isolated before it learns of the change. */
bool keep_wish(struct event *e, const struct state *st)
{
    if (!keep_is_played() || !chance(st->opt.no_quorum == NO_QUORUM_KEEP ? 20 : 200)) {
        return false;
    }
    e->kind = EV_CMD_OPTION_SET;
    event_put(e, "no_quorum", st->opt.no_quorum == NO_QUORUM_KEEP ? "stop" : "keep");
    return true;
}

static bool follows_keep(const struct host *h)
{
    return local_state_last_known(&h->sh->replica)->opt.no_quorum == NO_QUORUM_KEEP;
}

/* Returns from when S2's time counts at the earliest, or 0. For a timed node, that is its last answered
 * heartbeat, however late the answers came (K5, D7). An untimed keeping node never stops its VMs. */
uint64_t keep_allowed_running_at(const struct host *h)
{
    uint64_t lease_at = h->lease.answered_at + PULSE_LATE_MS * MS;

    if (!host_is_timed(h)) {
        return follows_keep(h) ? sim.now : 0;
    }
    if (!follows_keep(h) && !sim.has_san) {
        return 0;
    }
    return lease_at < sim.now ? lease_at : sim.now;
}

/* K7: a node that nobody could replace must disarm its watchdog, once it has had time to commit that. */
void keep_track_spare_votes(struct host *h)
{
    bool is_needless = h->sh != NULL && follows_keep(h) && !sim.has_san && !host_is_replaceable(h);
    bool can_disarm =
        is_needless && h->lease.answerable_at != 0 && !h->sh->base.leaving && h->sick == SICK_NOT;
    uint64_t *since = &h->lease.needless_at;

    *since = !can_disarm ? 0 : *since != 0 ? *since : sim.now;
    h->lease.must_keep =
        is_needless &&
        (h->lease.must_keep || (can_disarm && sim.now > *since + DISARM_US + 4 * net_delay_us(*since)));
}

void keep_check_self_stop(const struct host *h, int vm)
{
    if (follows_keep(h) && sim.dog_ms == 0 && !sim.has_san) {
        fail("K3: %s stops %s for lack of quorum, although no_quorum=keep and it has no watchdog", h->name,
             sim.vm[vm].name);
    }
    if (h->lease.must_keep) {
        fail("K7: %s stops %s for lack of quorum, although no node could take it over", h->name,
             sim.vm[vm].name);
    }
}

/*
 * In every third period, a host sees the other nodes' headers advance, but their notes stay as it last read
 * them. That is worse for K5 than a stale copy of the disk, and leaves the witness's vote intact (A12).
 */
void keep_replay_notes(const struct host *h, uint8_t *blocks, size_t len)
{
    const struct jwitness *w = &h->sh->replica.j->wit;
    bool is_split = keep_is_played() && chaos() && !zone_split_is_pending() &&
                    (sim.now / SPLIT_PERIOD_US + (uint64_t)h->id) % 3 == 0;

    for (size_t at = 0; is_split && blocks != NULL && w->peer != NULL && at < len; at += WIT_BLOCK) {
        uint8_t pair[2 * WIT_BLOCK] = {0};
        struct wit_head head;

        memcpy(pair, blocks + at, WIT_BLOCK);
        for (uint32_t node = 1; node <= (uint32_t)sim.n; node++) {
            struct buf b = BUF_INIT;

            if (node == (uint32_t)h->id + 1 ||
                wit_decode_slot(pair, &w->label, node, &head, &(uint64_t){0}) != WIT_SLOT_KNOWN) {
                continue;
            }
            head.note = w->peer[node].head.note;
            wit_encode_header(&b, &head);
            memcpy(blocks + at, b.data, WIT_BLOCK);
            buf_fini(&b);
            sim.stats.witness_replayed++;
        }
    }
}
