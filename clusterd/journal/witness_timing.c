/*
 * witness_timing.c - measures the disk witness's latency, and derives its timeouts (A12).
 *
 * The witness often shares its storage with VMs, so the network's timeouts do not suit it. On a slow disk, a
 * node repeats a cycle of three I/Os: it writes its header, writes to its journal copy, and reads all
 * headers. The timeouts are therefore multiples of the time per I/O. Votes and commits are safe with any
 * timeouts.
 */
#include "journal/internal.h"

#include <sys/param.h>

#define STALL_MS       3000 /* a stall of this length ends no term, even on a disk that was fast until then */
#define LATENCY_MAX_MS 3000 /* slower I/O extends the timeouts no further */
#define STALLS_IGNORED 2    /* the sustained latency ignores this many of the slowest samples */
#define BYTES_PER_IO   (1u << 20)

#define CYCLE_IOS    3
#define ANSWER_IOS   (CYCLE_IOS + 1) /* from the start of one poll to the end of the next */
#define ELECTION_IOS 8               /* from a request for the vote to the winner's first heartbeat */

static uint64_t capped(uint64_t latency_ms)
{
    return latency_ms < LATENCY_MAX_MS ? latency_ms : LATENCY_MAX_MS;
}

void wit_record_latency(struct wit_latency *l, uint64_t ms, uint64_t bytes)
{
    uint64_t slowest[STALLS_IGNORED + 1] = {0};

    l->sample_ms[l->samples++ % WIT_SAMPLES] = ms / MAX(1, (bytes + BYTES_PER_IO - 1) / BYTES_PER_IO);
    for (size_t i = 0; i < WIT_SAMPLES; i++) {
        uint64_t sample = l->sample_ms[i];

        for (size_t rank = 0; rank <= STALLS_IGNORED; rank++) {
            uint64_t displaced = sample > slowest[rank] ? slowest[rank] : sample;

            slowest[rank] = MAX(slowest[rank], sample);
            sample = displaced;
        }
    }
    l->peak_ms = slowest[0];
    l->sustained_ms = slowest[STALLS_IGNORED];
}

uint64_t wit_heartbeat_interval_ms(const struct journal *j)
{
    return j->config.election_ms * 5 / 16;
}

uint64_t wit_election_ms(const struct journal *j)
{
    return ELECTION_IOS * capped(j->wit.latency.peak_ms);
}

uint64_t jwitness_answer_age_ms(const struct journal *j)
{
    return ANSWER_IOS * capped(j->wit.latency.sustained_ms);
}

uint64_t wit_response_deadline_ms(const struct journal *j)
{
    return j->wit.answered_ms + jtime_allow_disk_ms(j, j->config.commit_ms) + STALL_MS + wit_election_ms(j);
}

bool jwitness_is_relied_on(const struct journal *j)
{
    return j->wit.here && jvoters_has_vote(j, JOURNAL_WITNESS_ID) && jwitness_is_needed_for_majority(j);
}

uint64_t jwitness_extra_wait_ms(const struct journal *j)
{
    /* This includes the time in which a crashed node is still in the view. */
    bool waits = j->wit.here && jvoters_has_vote(j, JOURNAL_WITNESS_ID) &&
                 (jwitness_is_needed_for_majority(j) || wit_commit_needs_witness(j));

    return waits ? STALL_MS + wit_election_ms(j) : 0;
}

uint64_t journal_witness_lag_ms(const struct journal *j)
{
    return jwitness_is_relied_on(j) ? jwitness_answer_age_ms(j) : 0;
}

/* ---- the other nodes' heartbeats ---- */

/* Returns the longest time between two headers of a running node. */
static uint64_t heartbeat_timeout_ms(const struct journal *j, const struct wit_peer *p)
{
    uint64_t cycle = wit_heartbeat_interval_ms(j) + CYCLE_IOS * capped(j->wit.latency.peak_ms);
    bool has_slower_path = p->gap_ms > MAX(j->config.election_ms, 2 * cycle);

    return jtime_allow_disk_ms(j, has_slower_path ? 2 * p->gap_ms : MAX(j->config.election_ms, cycle));
}

void wit_track_heartbeat(const struct journal *j, struct wit_peer *p, const struct wit_head *h)
{
    uint64_t gap_ms = j->now_ms - p->beat_ms;
    /* The result of a read that has hung describes the past. */
    uint64_t read_ms = j->wit.asked_ms + capped(j->now_ms - j->wit.asked_ms);
    /* If this node itself was paused, it cannot know how often the other one wrote meanwhile. */
    bool was_watched = j->now_ms - p->polled_ms <= gap_ms / 2;
    bool is_plausible = h->session == p->head.session && gap_ms <= (uint64_t)CYCLE_IOS * LATENCY_MAX_MS;

    p->polled_ms = j->now_ms;
    if (h->beat == p->head.beat) {
        p->writing = p->writing && read_ms <= p->beat_ms + heartbeat_timeout_ms(j, p);
        return;
    }
    p->gap_ms = was_watched && is_plausible ? gap_ms : 0;
    p->beat_ms = j->now_ms;
    p->writing = h->node != 0;
    if (p->head.node != 0 && h->promise > p->head.promise) {
        p->stands_until_ms = j->now_ms + wit_election_ms(j);
    }
}
