/*
 * timing.c - the journal's intervals and timeouts.
 *
 * The configured values suit a small, fast cluster. Messages that every node must send become less
 * frequent as the cluster grows, and timeouts grow with the delays that this node has observed. An
 * election therefore eventually succeeds at any size and speed (A3). No safety rule depends on these
 * times.
 */
#include "journal/internal.h"

/* The periodic interval grows by one heartbeat interval per this many nodes. */
#define NODES_PER_HEARTBEAT 8

/* Longest disk wait, in election timeouts, to allow for; a slower disk might be hung. */
#define DISK_WAIT_MAX     5
#define DISK_WAIT_KEPT_MS 10000 /* the disk latency estimate expires after this long without a write */

/* Two nodes write one after the other, and each first finishes the write that it has begun. */
#define SLOW_WRITES_ALLOWED 4

#define DELAYS_ALLOWED 4 /* message delays that a timeout allows for: STAND, VOTE, APPEND and one spare */
#define DELAY_MAX_MS   15000
#define DELAY_HALF_MS  10000 /* half-life of the message delay estimate, unless the delay recurs */

/* ---- intervals ---- */

uint64_t jtime_round_ms(const struct journal *j)
{
    uint64_t heartbeat = j->config.heartbeat_ms, most = (uint64_t)j->config.commit_ms * 2 / 5;
    uint64_t round = (j->n_view + NODES_PER_HEARTBEAT - 1) / NODES_PER_HEARTBEAT * heartbeat;

    /* Two intervals must fit into the coordinator's commit deadline (A8). */
    round = round < most ? round : most;
    return round > heartbeat ? round : heartbeat;
}

uint64_t journal_slack_ms(const struct journal *j)
{
    return jtime_round_ms(j) - j->config.heartbeat_ms;
}

bool journal_is_large(const struct journal *j)
{
    return journal_slack_ms(j) > 0;
}

/* ---- timeouts ---- */

uint64_t jtime_delay_ms(const struct journal *j)
{
    uint64_t halvings = (j->now_ms - j->delay.confirmed_ms) / (DELAY_HALF_MS + 2 * j->delay.ms);

    return halvings < 64 ? j->delay.ms >> halvings : 0;
}

/* Extends the timeout `ms` by twice the recent disk latency, because a commit waits for two writes in a
 * row: the coordinator's, then a follower's. */
uint64_t jtime_allow_disk_ms(const struct journal *j, uint64_t ms)
{
    return j->now_ms > j->stood_at_ms + DISK_WAIT_KEPT_MS ? ms : ms + 2 * j->stood_ms;
}

uint64_t journal_allow_ms(const struct journal *j, uint64_t ms)
{
    return jtime_allow_disk_ms(j, ms) + DELAYS_ALLOWED * jtime_delay_ms(j);
}

uint64_t jtime_slow_disks_ms(const struct journal *j)
{
    return SLOW_WRITES_ALLOWED * j->disk.needed_ms;
}

/*
 * Returns the commit deadline: how long the coordinator waits for a majority before it resigns.
 *
 * The deadline is extended after a host crash, because corosync delivers nothing until it has formed a new
 * membership. No other node can be elected in that time, so resigning would only add an election to the
 * failover.
 *
 * The extension does not apply while a node is leaving. That node's shutdown would time out in the
 * meantime, and it would leave before its vote is suspended (A9).
 */
uint64_t jtime_commit_ms(const struct journal *j)
{
    bool stalled = j->now_ms <= j->stall.seen_ms + journal_allow_ms(j, j->config.election_ms);

    return journal_allow_ms(j, j->config.commit_ms) + jwitness_extra_wait_ms(j) + jtime_slow_disks_ms(j) +
           (stalled && !jvoters_departure_pending(j) ? j->stall.ring_ms : 0);
}

static void track_time_without_messages(struct journal *j, const struct journal_event *event)
{
    if (event->type == JOURNAL_EV_MESSAGE) {
        j->stall.message_ms = j->now_ms;
    } else if (event->type == JOURNAL_EV_TICK &&
               j->now_ms > j->stall.message_ms + journal_quiet_ms(j) + j->config.election_ms) {
        j->stall.seen_ms = j->now_ms;
        j->stall.ring_ms = event->tick.ring_ms;
    }
}

/*
 * Raises the estimate of message delays, which extends the timeouts, after a delay of `ms`. All delays
 * that stem from one stall together raise it by only a bounded factor. Otherwise, after a single long
 * freeze, it would take a minute to replace a hung coordinator.
 */
void jtime_note_delay(struct journal *j, uint64_t ms)
{
    uint64_t before = jtime_delay_ms(j), most = 2 * (j->config.election_ms + DELAYS_ALLOWED * before);

    if (ms <= before / 2) {
        return;
    }
    if (j->delay.limit_ms == 0 || j->now_ms - j->delay.incident_ms >= ms) {
        j->delay.incident_ms = j->now_ms;
        j->delay.limit_ms = most < DELAY_MAX_MS ? most : DELAY_MAX_MS;
    }
    ms = ms < j->delay.limit_ms ? ms : j->delay.limit_ms;
    j->delay.ms = ms > before ? ms : before;
    j->delay.confirmed_ms = j->now_ms;
    j->candidate_ms += DELAYS_ALLOWED * (j->delay.ms - before);
    j->fallback_ms += DELAYS_ALLOWED * (j->delay.ms - before);
}

/*
 * Postpones the election timeouts by the time that this node waited for its own disk. Its request or its
 * vote could not be sent meanwhile, so that time must not count as the other nodes' silence. Also updates the
 * disk latency estimate, which decays over the next few writes, or expires if there are none.
 */
static void postpone_timeouts_by_own_disk_wait(struct journal *j, const struct journal_event *event,
                                               uint64_t elapsed_ms)
{
    bool was_longer = event->type == JOURNAL_EV_PERSISTED && j->disk.write_ms > elapsed_ms;
    uint64_t stood = was_longer ? j->disk.write_ms : elapsed_ms;
    uint64_t most = DISK_WAIT_MAX * (uint64_t)j->config.election_ms;

    if (event->type != JOURNAL_EV_PERSISTED && event->type != JOURNAL_EV_SNAPSHOT_TAKEN &&
        event->type != JOURNAL_EV_SNAPSHOT_DATA) {
        return;
    }
    j->candidate_ms += stood;
    j->fallback_ms += stood;
    j->stood_ms -= j->stood_ms / 4;
    if (stood >= j->stood_ms) {
        j->stood_ms = stood < most ? stood : most;
        j->stood_at_ms = event->now_ms;
    }
}

void jtime_advance(struct journal *j, const struct journal_event *event)
{
    uint64_t elapsed_ms = event->now_ms > j->now_ms ? event->now_ms - j->now_ms : 0;

    jdisk_time_write(j, elapsed_ms);
    postpone_timeouts_by_own_disk_wait(j, event, elapsed_ms);
    j->now_ms += elapsed_ms;
    jtime_note_delay(j, event->delay_ms);
    track_time_without_messages(j, event);
    jdisk_update(j);
}
