/*
 * slow_disk.c - finds out which nodes' disks are slow or hung (A18).
 *
 * Each node times its own writes, and writes even while the cluster is idle: the votes must have changed
 * before another host fails. A slow node says so in its HELLO messages. No safety rule depends on any of
 * this. All times are multiples of commit_ms (N).
 */
#include "journal/internal.h"

#include <sys/param.h>

#define LATE_MS(j)   ((uint64_t)(j)->config.commit_ms / 2) /* two such writes in a row miss N (A8) */
#define SLOW_MS(j)   (5 * LATE_MS(j))                      /* late writes have taken this long together */
#define HUNG_MS(j)   (10 * LATE_MS(j))
#define REPORT_MS(j) LATE_MS(j)

/* A report is the upper five bits of a HELLO's flags: 0, the time for a write in these units, or "hung". */
#define REPORT_SHIFT   3
#define REPORT_UNIT_MS 500
#define REPORT_HUNG    31

/* ---- this node's disk ---- */

static uint64_t own_latency_ms(const struct journal *j)
{
    return MAX(j->disk.write_ms, j->disk.last_write_ms);
}

static struct journal_disk own_disk(const struct journal *j)
{
    if (!j->disk.is_slow) {
        return (struct journal_disk){0};
    }
    return (struct journal_disk){.write_ms = MAX(own_latency_ms(j), LATE_MS(j)),
                                 .is_hung = own_latency_ms(j) >= HUNG_MS(j)};
}

bool jdisk_write_is_late(const struct journal *j)
{
    return j->store.busy && j->disk.write_ms >= LATE_MS(j);
}

bool jdisk_write_hangs(const struct journal *j)
{
    return j->store.busy && j->disk.write_ms >= HUNG_MS(j);
}

void jdisk_time_write(struct journal *j, uint64_t elapsed_ms)
{
    struct jdisk *d = &j->disk;

    /* A longer gap between two steps is a pause of this daemon, and says nothing about its disk. */
    d->write_ms = j->store.busy ? d->write_ms + MIN(elapsed_ms, LATE_MS(j)) : 0;
}

void jdisk_note_write_ended(struct journal *j)
{
    struct jdisk *d = &j->disk;

    d->late_total_ms = d->write_ms >= LATE_MS(j) ? MIN(d->late_total_ms + d->write_ms, SLOW_MS(j))
                                                 : d->late_total_ms * 3 / 4;
    d->last_write_ms = d->write_ms;
    d->write_ms = 0;
    d->ended_ms = j->now_ms;
}

static void judge_own_disk(struct journal *j)
{
    struct jdisk *d = &j->disk;

    if (jdisk_write_is_late(j)) {
        d->late_at_ms = j->now_ms;
        d->is_slow = d->is_slow || d->late_total_ms + d->write_ms >= SLOW_MS(j);
    } else if (d->last_write_ms < LATE_MS(j) && j->now_ms > d->late_at_ms + j->config.disk_recovery_ms) {
        d->is_slow = false;
    }
}

/* A suspicion is tested soon. Otherwise tests are rare, because they delay the writes that matter. */
bool jdisk_test_is_due(const struct journal *j)
{
    const struct jdisk *d = &j->disk;
    bool is_suspect = d->last_write_ms >= (d->is_slow ? HUNG_MS(j) : LATE_MS(j));

    if (j->role != JOURNAL_LEADER && j->role != JOURNAL_FOLLOWER && !is_suspect) {
        return false;
    }
    return j->now_ms >= d->ended_ms + (is_suspect ? LATE_MS(j) : j->config.disk_recovery_ms / 6);
}

/* ---- reports ---- */

uint8_t jdisk_report_flags(const struct journal *j)
{
    struct journal_disk own = own_disk(j);
    uint64_t units = (own.write_ms + REPORT_UNIT_MS - 1) / REPORT_UNIT_MS;

    return (uint8_t)((own.is_hung ? REPORT_HUNG : MIN(units, REPORT_HUNG - 1)) << REPORT_SHIFT);
}

void jdisk_report_if_due(struct journal *j)
{
    if (j->disk.is_slow && j->now_ms >= j->disk.report_ms &&
        (j->role == JOURNAL_LEADER || j->role == JOURNAL_FOLLOWER)) {
        j->disk.report_ms = j->now_ms + REPORT_MS(j);
        jelect_hello(j);
    }
}

/* A report expires only while its node speaks, so it outlasts the silence in which corosync forms a ring. */
void jdisk_note_message(const struct journal *j, struct jpeer *p, const struct jmsg *m)
{
    unsigned report = m->type == JMSG_HELLO ? m->hello.flags >> REPORT_SHIFT : 0;

    if (m->type == JMSG_STAND) {
        return; /* a candidate sends no reports */
    }
    p->unreported_ms =
        m->type == JMSG_HELLO ? 0 : p->unreported_ms + MIN(j->now_ms - p->heard_ms, REPORT_MS(j));
    if (m->type == JMSG_HELLO || p->unreported_ms > 5 * REPORT_MS(j)) {
        p->disk = (struct journal_disk){.write_ms = (uint64_t)report * REPORT_UNIT_MS,
                                        .is_hung = report == REPORT_HUNG};
    }
}

/* ---- all disks ---- */

struct journal_disk journal_disk_of(const struct journal *j, uint32_t node)
{
    const struct jpeer *p;

    if (node == j->config.node) {
        return own_disk(j);
    }
    p = journal_peer_find(j, node);
    return p != NULL && p->present ? p->disk : (struct journal_disk){0};
}

bool jdisk_is_slow(const struct journal *j, uint32_t node)
{
    return journal_disk_of(j, node).write_ms != 0;
}

bool jdisk_any_is_slow(const struct journal *j)
{
    bool found = j->disk.is_slow;

    for (size_t i = 0; i < j->n_peers && !found; i++) {
        found = j->peers[i].present && j->peers[i].disk.write_ms != 0;
    }
    return found;
}

uint64_t journal_majority_write_ms(const struct journal *j, uint32_t without)
{
    uint64_t write_ms[JOURNAL_NODES_MAX], best = UINT64_MAX;
    size_t n = 0;

    for (const struct journal_member *m = j->members.v; m < j->members.v + j->members.n; m++) {
        struct journal_disk disk = journal_disk_of(j, m->node);
        bool is_present = m->node == j->config.node || journal_in_view(j, m->node);

        if (m->votes > 0 && m->node != without && is_present && !disk.is_hung) {
            write_ms[n++] = disk.write_ms;
        }
    }
    for (size_t i = 0; i < n; i++) {
        unsigned as_quick = 0;

        for (size_t k = 0; k < n; k++) {
            as_quick += write_ms[k] <= write_ms[i];
        }
        best = as_quick >= jvoters_majority(&j->members) ? MIN(best, write_ms[i]) : best;
    }
    return best != UINT64_MAX ? best : 0;
}

/* ---- the coordinator's role ---- */

/* Returns true if a voter with a quick disk stays, and has stored the entries up to `index`. */
static bool has_successor(const struct journal *j, uint64_t index)
{
    for (const struct jprogress *p = j->progress; p < j->progress + j->n_progress; p++) {
        const struct jpeer *peer = journal_peer_find(j, p->node);
        bool stays = peer != NULL && peer->present && peer->ends == 0 && peer->leaves_ms == 0;

        if (p->node != JOURNAL_WITNESS_ID && jvoters_has_vote(j, p->node) && stays &&
            peer->disk.write_ms == 0 && jrepl_live(j, p) && p->match >= index) {
            return true;
        }
    }
    return false;
}

bool jdisk_is_handing_over(const struct journal *j)
{
    return j->disk.is_slow && j->role == JOURNAL_LEADER && j->opened && j->now_ms >= j->disk.hand_over_ms &&
           has_successor(j, j->commit);
}

/* The successor needs all entries, or this node would have the newest journal, and win again. If it wins
 * nevertheless, it keeps the role for a while. */
void jdisk_hand_over_if_due(struct journal *j)
{
    if (jdisk_is_handing_over(j) && (has_successor(j, jlog_last(&j->log)) || jdisk_write_hangs(j))) {
        j->disk.hand_over_ms = j->now_ms + j->config.disk_recovery_ms;
        jrepl_resign(j, true, "this node's disk is slow, so another node takes over as coordinator");
    }
}

bool jdisk_lets_others_stand_first(const struct journal *j)
{
    for (size_t i = 0; i < j->members.n && j->disk.is_slow; i++) {
        const struct journal_member *m = &j->members.v[i];

        if (m->kind == JOURNAL_NODE && m->votes > 0 && journal_in_view(j, m->node) &&
            !jdisk_is_slow(j, m->node)) {
            return true;
        }
    }
    return false;
}

void jdisk_update(struct journal *j)
{
    struct journal_disk own;

    judge_own_disk(j);
    own = own_disk(j);
    j->disk.needed_ms = jdisk_any_is_slow(j) ? journal_majority_write_ms(j, 0) : 0;
    if (!own.is_hung && !jdisk_is_handing_over(j) && j->role != JOURNAL_SEARCH) {
        j->disk.needed_ms = MAX(own.write_ms, j->disk.needed_ms);
    }
}
