/*
 * witness_health.c - finds out early if this node's journal copy on the disk witness would not serve in a
 * failover (A12): because it does not fit, or cannot be read back. Also builds the witness's status.
 */
#include "journal/internal.h"

#include <stdio.h>
#include <string.h>

#include "common/units.h"

#define SLOW_MS      500  /* a sustained latency that is reported */
#define SLOW_PEAK_MS 1000 /* the duration of a single I/O that is reported */
#define TAKEOVER_IOS 13   /* 7 to detect the coordinator's failure, 1 to load, 3 for the vote, 2 to commit */

#define VERIFY_MS         60000 /* the interval at which a copy is read back */
#define VERIFY_MS_PER_MIB 5000  /* a large copy is read less often */
#define VERIFY_AGAIN_MS   5000  /* after damage was found */

/* A failed write can still reach the disk, and damage a newer copy in its place. The copy is read back more
 * often for longer than SCSI and NFS clients usually retry. */
#define LATE_WRITE_MS        180000
#define LATE_WRITE_VERIFY_MS 1000

/* ---- size ---- */

uint64_t wit_new_copy_size(const struct journal *j, uint64_t snapshot_index)
{
    static const struct journal_entry empty;
    uint64_t last = jlog_last(&j->log);
    uint64_t bytes =
        jlog_bytes(&j->log, snapshot_index, last) + (last - snapshot_index) * jmsg_entry_size(&empty);

    /* Each batch has a header and padding. */
    return wit_round_up_to_block_size(j->snapshot.size) + bytes + (bytes / WIT_PIECE + 1) * 2 * WIT_BLOCK;
}

static bool snapshot_leaves_room(const struct journal *j)
{
    return j->snapshot.size <= j->wit.label.half / 8 * 7;
}

void wit_request_snapshot_if_area_fills(struct journal *j)
{
    uint64_t half = j->wit.label.half;
    /* Without room, an occasional snapshot shows whether the state has shrunk. */
    uint64_t limit = snapshot_leaves_room(j) ? (half + j->snapshot.size) / 2 : j->snapshot.size + half / 2;

    if (j->commit > j->snapshot.index && j->snapshot_asked != j->commit &&
        wit_new_copy_size(j, j->snapshot.index) > limit) {
        jsnap_request(j);
    }
}

static uint64_t advised_disk_size(const struct journal *j)
{
    return WIT_AREAS + 3 * wit_new_copy_size(j, j->snapshot.index) * 2 * j->wit.label.slots;
}

bool wit_check_size(struct journal *j)
{
    const struct jwitness *w = &j->wit;
    uint64_t next_snapshot = j->commit > j->snapshot.index ? j->commit : j->snapshot.index;

    if (w->copy.gen != 0 && jwitness_is_needed_for_majority(j)) {
        return true; /* the present copy serves until it is full */
    }
    if (snapshot_leaves_room(j) &&
        (w->copy.gen != 0 || wit_new_copy_size(j, next_snapshot) <= w->label.half)) {
        return true;
    }
    return wit_fail(j, "the witness disk is too small for a copy of the cluster state: %s required",
                    size_text(advised_disk_size(j)).text);
}

/* ---- reading the copy back ---- */

static void schedule_verification(struct journal *j)
{
    struct jwitness *w = &j->wit;
    uint64_t interval_ms = w->verify.failed ? VERIFY_AGAIN_MS : VERIFY_MS;

    if (w->abandoned_data_ms != 0 && j->now_ms < w->abandoned_data_ms + LATE_WRITE_MS) {
        interval_ms = LATE_WRITE_VERIFY_MS;
    }
    w->verify.due_ms = j->now_ms + interval_ms + (w->copy.end >> 20) * VERIFY_MS_PER_MIB;
}

void wit_verify_copy_if_due(struct journal *j)
{
    struct jwitness *w = &j->wit;
    struct wit_reader *r = &w->verify.reader;

    if (w->verify.due_ms == 0) {
        schedule_verification(j);
    }
    if (j->now_ms < w->verify.due_ms || !wit_may_write_journal_copy(j) ||
        !wit_own_header_points_to_current_copy(w) || w->own.copy.end == 0) {
        return;
    }
    if (r->stated.gen != w->copy.gen) {
        wit_reader_begin(r, &w->label, &w->own, WIT_READ_STATED);
    }
    wit_reader_start_io(j, r, WIT_VERIFY);
}

void wit_verify_handle_data(struct journal *j, const uint8_t *data, uint64_t len)
{
    struct jwitness *w = &j->wit;
    struct wit_reader *r = &w->verify.reader;

    j->oom = !wit_reader_add_data(r, data, len) || j->oom;
    if (!r->done) {
        return;
    }
    w->verify.failed = !wit_reader_has_snapshot(r) || !wit_reader_has_stated_batches(r);
    if (w->verify.failed) {
        jwitness_discard_copy(j);
    }
    wit_reader_fini(r);
    schedule_verification(j);
}

/* ---- status ---- */

static uint64_t io_duration_ms_if_slow(const struct journal *j)
{
    const struct jwitness *w = &j->wit;
    uint64_t ms = w->busy ? j->now_ms - w->asked_ms : 0;

    ms = ms > w->latency.peak_ms ? ms : w->latency.peak_ms;
    return ms >= SLOW_PEAK_MS || w->latency.sustained_ms >= SLOW_MS ? ms : 0;
}

static void describe_risk(const struct journal *j, char text[JOURNAL_TEXT_MAX])
{
    if (j->wit.verify.failed) {
        (void)snprintf(
            text, JOURNAL_TEXT_MAX,
            "this node's copy of the cluster state on the witness was damaged, and is being rewritten");
    } else if (j->snapshot.size > j->wit.label.half / 2) {
        (void)snprintf(text, JOURNAL_TEXT_MAX,
                       "the witness will be too small if the cluster state keeps growing: %s recommended",
                       size_text(advised_disk_size(j)).text);
    }
}

void journal_witness_status(const struct journal *j, struct journal_witness_status *s)
{
    memset(s, 0, sizeof *s);
    s->here = j->wit.here && wit_disk_is_current_member(j);
    if (s->here) {
        s->slow_ms = io_duration_ms_if_slow(j);
        describe_risk(j, s->warning);
    }
    s->interval_ms = wit_heartbeat_interval_ms(j);
    s->latency_ms = j->wit.latency.sustained_ms;
    s->takeover_ms = TAKEOVER_IOS * s->latency_ms;
    memcpy(s->why, j->wit.why, sizeof s->why);
    for (uint32_t id = 1; id <= j->wit.label.slots; id++) {
        s->beat_ms[id] = j->wit.peer[id].head.node != 0 ? j->wit.peer[id].beat_ms : 0;
        s->writing[id] = j->wit.peer[id].writing;
    }
}
