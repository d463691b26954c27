/*
 * quiet.c - makes the coordinator's heartbeats rarer while all is well.
 *
 * Each message keeps corosync's token circulating, and corosync's membership reports a crash anyway. The
 * coordinator announces the added time in every APPEND, and the other nodes wait that much longer before they
 * replace it. No safety rule depends on the interval: leases and jobs count from the messages that did
 * arrive.
 */
#include "journal/internal.h"

#include <sys/param.h>

/* Catching up, a suspected hang and a departure all advance with the heartbeats. */
static bool member_needs_heartbeats(const struct journal *j, const struct jprogress *p)
{
    const struct jpeer *peer = journal_peer_find(j, p->node);

    if (p->node == JOURNAL_WITNESS_ID || peer == NULL || !peer->present) {
        return false;
    }
    return p->feed != FEED_LIVE || !jrepl_live(j, p) || peer->leaves_ms != 0 || peer->ends != 0;
}

static bool has_uncommitted_entries(const struct journal *j)
{
    return j->commit < jlog_last(&j->log);
}

static bool may_be_quiet(const struct journal *j)
{
    if (!journal_is_open(j) || !journal_members_settled(j) || j->leaves_ms != 0 || j->rest_ms > j->asked_ms ||
        jwitness_is_needed_for_majority(j)) {
        return false;
    }
    if (has_uncommitted_entries(j) && j->now_ms >= j->commit_ms + j->config.heartbeat_ms) {
        return false;
    }
    for (size_t i = 0; i < j->n_progress; i++) {
        if (member_needs_heartbeats(j, &j->progress[i])) {
            return false;
        }
    }
    return true;
}

static uint32_t possible_quiet_ms(const struct journal *j)
{
    return j->quiet.allowed_ms != 0 && may_be_quiet(j) ? j->quiet.allowed_ms : 0;
}

uint64_t jquiet_heartbeat_due_ms(const struct journal *j)
{
    uint32_t possible_ms = j->quiet.announced_ms != 0 ? possible_quiet_ms(j) : 0;
    uint64_t due = j->heartbeat_ms + MIN(j->quiet.announced_ms, possible_ms);
    uint64_t late = MAX(j->heartbeat_ms, j->commit_ms + j->config.heartbeat_ms);

    return has_uncommitted_entries(j) ? MIN(due, late) : due;
}

void jquiet_begin_interval(struct journal *j)
{
    uint32_t next_ms = possible_quiet_ms(j);

    if (next_ms < j->quiet.announced_ms) {
        j->quiet.previous_ms = journal_quiet_ms(j);
        j->quiet.previous_until_ms = j->now_ms + j->config.election_ms;
    }
    j->quiet.announced_ms = next_ms;
    j->heartbeat_ms = j->now_ms + j->config.heartbeat_ms;
}

uint32_t journal_quiet_ms(const struct journal *j)
{
    if (j->role == JOURNAL_LEADER && j->now_ms < j->quiet.previous_until_ms) {
        return MAX(j->quiet.announced_ms, j->quiet.previous_ms);
    }
    return j->role == JOURNAL_LEADER || j->role == JOURNAL_FOLLOWER ? j->quiet.announced_ms : 0;
}
