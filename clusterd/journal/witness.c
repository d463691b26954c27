/*
 * witness.c - schedules the I/O to the disk witness (A12). jwitness_start_due_io() starts each I/O when it is
 * due, one at a time. witness.h explains the design.
 */
#include "journal/internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FORMAT_MS 2000 /* the shortest interval between two initializations */
#define SLOTS_MIN 8    /* areas on a newly initialized disk */

static const struct journal_member *witness_member(const struct journal *j)
{
    return jvoters_find(&j->members, JOURNAL_WITNESS_ID);
}

bool wit_disk_is_current_member(const struct journal *j)
{
    const struct journal_member *m = witness_member(j);

    return m != NULL && j->wit.label.incarnation != 0 && j->wit.label.incarnation == m->incarnation;
}

bool wit_disk_is_joining(const struct journal *j)
{
    return j->role == JOURNAL_LEADER && j->wit.formatted != 0 &&
           j->wit.label.incarnation == j->wit.formatted && !wit_disk_is_current_member(j);
}

/* Whether this node is allowed to use the witness. The journal's member list must have this node with its
 * current incarnation, not with that of a journal store that it has lost (A10). */
static bool is_allowed_to_use_witness(const struct journal *j)
{
    const struct journal_member *self = jvoters_find(&j->members, j->config.node);

    return journal_active(j) && !journal_is_empty(j) && witness_member(j) != NULL && self != NULL &&
           self->incarnation == j->incarnation;
}

uint32_t wit_highest_node_id(const struct journal *j)
{
    uint32_t last = j->config.node;

    for (size_t i = 0; i < j->members.n; i++) {
        if (j->members.v[i].kind == JOURNAL_NODE && j->members.v[i].node > last) {
            last = j->members.v[i].node;
        }
    }
    return last;
}

/* ---- starting an I/O ---- */

uint64_t wit_area_offset(const struct jwitness *w, uint32_t node, uint8_t half, uint64_t offset_in_half)
{
    return WIT_AREAS + (2 * (uint64_t)(node - 1) + half) * w->label.half + offset_in_half;
}

struct journal_action *wit_begin_io(struct journal *j, enum wit_io_kind purpose, enum journal_witness_op op,
                                    uint64_t offset, uint64_t len)
{
    struct journal_action *a = journal_act(j, JOURNAL_WITNESS_IO);
    struct jwitness *w = &j->wit;

    w->busy = true;
    w->doing = purpose;
    w->len = len;
    w->asked_ms = j->now_ms;
    w->seq++;
    if (a != NULL) {
        memset(&a->io, 0, sizeof a->io);
        a->io.seq = w->seq;
        a->io.op = op;
        a->io.offset = offset;
        a->io.len = len;
    }
    return a;
}

void wit_begin_writing_out_buffer(struct journal *j, enum wit_io_kind purpose, uint64_t offset)
{
    struct jwitness *w = &j->wit;
    struct journal_action *a = wit_begin_io(j, purpose, JOURNAL_WITNESS_WRITE, offset, w->out.len);

    j->oom = j->oom || w->out.failed;
    if (a != NULL) {
        a->io.data = w->out.data;
    }
}

/* ---- heartbeats, polls and initialization ---- */

static void wit_write_own_header(struct journal *j)
{
    struct jwitness *w = &j->wit;
    bool asks = j->role == JOURNAL_LEADER || (j->role == JOURNAL_CANDIDATE && jstore_promised(j));
    struct wit_head h = {.incarnation = w->label.incarnation,
                         .node = j->config.node,
                         .session = j->config.session,
                         .beat = w->own.beat + 1,
                         .promise = w->own.promise,
                         .leads = j->role == JOURNAL_LEADER,
                         .copy = w->own.copy,
                         .note = w->note};

    if (asks && j->promise.term > h.promise) {
        h.promise = j->promise.term;
    }
    if (w->copy.gen != 0 &&
        (wit_own_header_points_to_current_copy(w) || w->copy.last == jlog_last(&j->log))) {
        h.copy = w->copy;
    }
    wit_encode_header(&w->out, &h);
    w->beat_ms = j->now_ms + wit_heartbeat_interval_ms(j);
    wit_begin_writing_out_buffer(j, WIT_HEAD, wit_header_offset(h.node, h.beat));
    w->written = h;
    w->look_due = true;
}

void journal_witness_write_note(struct journal *j, const void *data, size_t len)
{
    j->wit.note.len = len <= sizeof j->wit.note.data ? len : 0;
    if (j->wit.note.len > 0) {
        memcpy(j->wit.note.data, data, len);
    }
}

static void begin_reading_label_and_headers(struct journal *j)
{
    struct jwitness *w = &j->wit;
    bool searches = j->role == JOURNAL_SEARCH || j->role == JOURNAL_CANDIDATE;

    w->look_due = false;
    w->look_ms = j->now_ms + (searches ? j->config.heartbeat_ms / 2 : wit_heartbeat_interval_ms(j) + 1);
    w->wrote = wit_own_header_points_to_current_copy(w) ? w->copy.last : 0;
    for (uint32_t id = 1; id <= w->label.slots; id++) {
        w->peer[id].expected_beat = w->peer[id].report.mark.beat;
    }
    /* A12: read every header. Another node can be a voter although this node's member list lacks it. */
    w->looked_at = w->label.slots != 0 ? w->label.slots : SLOTS_MIN;
    (void)wit_begin_io(j, WIT_LOOK, JOURNAL_WITNESS_READ, 0, wit_header_offset(w->looked_at + 1, 0));
}

/* Whether the coordinator must write a new label to the witness disk, which then joins as a new witness
 * (A10). This applies if the disk is blank, if its incarnation is not the one in the member list, if it
 * has no area for some node, or if any node has found it outdated or damaged. The nodes must be able to
 * commit that without the witness. */
static bool witness_needs_formatting(const struct journal *j)
{
    const struct jwitness *w = &j->wit;

    if (j->role != JOURNAL_LEADER || !j->opened) {
        return false;
    }
    if (w->look_due || w->strange || w->answered_ms == 0 || j->now_ms < w->format_ms ||
        wit_disk_is_joining(j)) {
        return false;
    }
    return (!wit_disk_is_current_member(j) || wit_repair_is_wanted(w)) &&
           !jwitness_is_needed_for_majority(j) && !wit_commit_needs_witness(j);
}

static void format_witness(struct journal *j)
{
    struct jwitness *w = &j->wit;
    struct wit_label l = {.cluster = j->cluster, .slots = SLOTS_MIN};

    while (l.slots < wit_highest_node_id(j)) {
        l.slots *= 2;
    }
    l.half = (w->size - WIT_AREAS) / l.slots / 2 / WIT_BLOCK * WIT_BLOCK;
    l.incarnation = j->config.session ^ (journal_random_ms(j, 1, UINT32_MAX) << 32) ^ ++w->gens;
    w->formatted = l.incarnation = l.incarnation != 0 ? l.incarnation : 1;
    wit_encode_label(&w->out, &l);
    wit_begin_writing_out_buffer(j, WIT_FORMAT, 0);
    w->look_due = true;
    w->format_ms = j->now_ms + FORMAT_MS;
    wit_mark_absent(j);
}

/* Before the disk joins, no header counts. With one blank block, a damaged slot reads as empty. */
static void erase_damaged_header(struct journal *j, uint32_t node)
{
    static const uint8_t zeros[WIT_BLOCK];

    buf_reset(&j->wit.out);
    buf_raw(&j->wit.out, zeros, sizeof zeros);
    wit_begin_writing_out_buffer(j, WIT_FORMAT, wit_header_offset(node, 0));
    j->wit.look_due = true;
}

/* ---- opening and losing the disk ---- */

void wit_mark_absent(struct journal *j)
{
    struct jpeer *p = journal_peer(j, JOURNAL_WITNESS_ID);

    j->wit.here = false;
    wit_attempt_discard(j);
    if (p != NULL) {
        p->present = false;
        p->hello_ms = 0;
    }
}

bool wit_fail(struct journal *j, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(j->wit.why, sizeof j->wit.why, fmt, ap);
    va_end(ap);
    wit_mark_absent(j);
    return false;
}

/*
 * Every failed I/O ends here, and discards all that was read from the disk.
 *
 * A12: it also begins a new copy, because a failed write may have reached the disk.
 */
void jwitness_handle_disk_opened(struct journal *j, const struct journal_event *event)
{
    struct jwitness *w = &j->wit;
    bool abandons_data = w->busy && (w->doing == WIT_COPY || w->doing == WIT_ENTRIES);
    struct jwitness kept = {.seq = w->seq,
                            .gens = w->gens,
                            .mark = w->mark,
                            .abandoned_data_ms = abandons_data ? j->now_ms : w->abandoned_data_ms,
                            .abandoned_beat =
                                w->busy && w->doing == WIT_HEAD ? w->written.beat : w->abandoned_beat};

    jwitness_fini(j);
    *w = kept;
    wit_mark_absent(j);
    if (event->witness.size >= JOURNAL_WITNESS_MIN) {
        w->peer = calloc(WIT_NODES + 1, sizeof *w->peer);
        w->size = w->peer != NULL ? event->witness.size : 0;
        j->oom = j->oom || w->peer == NULL;
    } else if (event->witness.size != 0) {
        (void)wit_fail(j, "the witness disk is smaller than the required %llu MiB",
                       (unsigned long long)(JOURNAL_WITNESS_MIN >> 20));
    }
}

void jwitness_fini(struct journal *j)
{
    free(j->wit.peer);
    wit_reader_fini(&j->wit.attempt.reader);
    wit_reader_fini(&j->wit.verify.reader);
    buf_fini(&j->wit.out);
}

/* ---- the I/O loop ---- */

int jwitness_handle_io_completion(struct journal *j, const struct journal_event *event)
{
    struct jwitness *w = &j->wit;

    if (!w->busy || event->done.seq != w->seq) {
        return RC_USAGE;
    }
    w->busy = false;
    wit_record_latency(&w->latency, j->now_ms - w->asked_ms, w->len);
    if (w->doing == WIT_HEAD) {
        w->own = w->written;
        w->mark = (struct journal_witness_mark){w->written.incarnation, w->written.beat};
    } else if (w->doing == WIT_ENTRIES && w->copy.gen == w->grown.gen) {
        w->copy = w->grown;
    } else if (w->doing == WIT_LOOK && is_allowed_to_use_witness(j)) {
        wit_evaluate_label_and_headers(j, event->done.data);
    } else if (w->doing == WIT_SCAN) {
        wit_attempt_handle_data(j, event->done.data, w->len);
    } else if (w->doing == WIT_VERIFY) {
        wit_verify_handle_data(j, event->done.data, w->len);
    }
    return RC_OK;
}

static bool may_write(const struct journal *j)
{
    return wit_disk_is_current_member(j) && j->wit.own.node != 0;
}

static bool header_write_is_due(const struct journal *j)
{
    const struct jwitness *w = &j->wit;
    bool asks = j->role == JOURNAL_LEADER || (j->role == JOURNAL_CANDIDATE && jstore_promised(j));
    bool completes_copy =
        w->copy.gen != 0 && !wit_own_header_points_to_current_copy(w) && w->copy.last == jlog_last(&j->log);

    if (completes_copy || (asks && j->promise.term > w->own.promise)) {
        return true;
    }
    if (w->doing == WIT_SCAN && j->role == JOURNAL_LEADER && wit_journal_copy_write_is_due(j)) {
        return false; /* this node has just been elected, and opening its term is more urgent */
    }
    return j->now_ms >= w->beat_ms || w->own.leads != (j->role == JOURNAL_LEADER);
}

/* A poll follows each header. One I/O of the copy may come between them, so that heartbeats cannot starve
 * the copy on a slow disk. */
static void start_due_write(struct journal *j)
{
    const struct jwitness *w = &j->wit;
    bool has_turn = w->look_due ? w->doing == WIT_HEAD : !header_write_is_due(j);

    if (has_turn && wit_journal_copy_write_is_due(j)) {
        wit_write_next_part_of_journal_copy(j);
    } else if (has_turn && w->look_due) {
        wit_verify_copy_if_due(j);
    }
    if (!w->busy && !w->look_due && header_write_is_due(j)) {
        wit_write_own_header(j);
    }
}

static void start_next_io(struct journal *j)
{
    struct jwitness *w = &j->wit;

    if (wit_attempt_continues(j)) {
        wit_reader_start_io(j, &w->attempt.reader, WIT_SCAN);
    } else if (wit_disk_is_joining(j) && !w->look_due && wit_node_with_damaged_headers(w) != 0) {
        erase_damaged_header(j, wit_node_with_damaged_headers(w));
    } else if (witness_needs_formatting(j)) {
        format_witness(j);
    } else if (may_write(j)) {
        start_due_write(j);
    }
    if (!w->busy && (w->look_due || j->now_ms >= w->look_ms)) {
        begin_reading_label_and_headers(j);
    }
}

void jwitness_check_timeout(struct journal *j)
{
    struct jwitness *w = &j->wit;

    if (w->here && j->now_ms > wit_response_deadline_ms(j)) {
        (void)wit_fail(j, "the witness disk is not responding");
    }
}

static bool can_start_io(const struct journal *j)
{
    /* A candidate keeps the disk idle until it has stored its term, so that its request need not wait. */
    bool is_about_to_ask = j->role == JOURNAL_CANDIDATE && !jstore_promised(j);

    return j->wit.size != 0 && !j->wit.busy && is_allowed_to_use_witness(j) && !is_about_to_ask;
}

void jwitness_start_due_io(struct journal *j)
{
    if (wit_disk_is_current_member(j)) {
        j->wit.formatted = 0; /* if the witness is removed and added again, it needs a new incarnation */
    }
    if (can_start_io(j)) {
        start_next_io(j);
    }
}

uint64_t jwitness_next_deadline_ms(const struct journal *j)
{
    const struct jwitness *w = &j->wit;
    uint64_t at = w->look_ms;

    if (!can_start_io(j)) {
        return w->here ? wit_response_deadline_ms(j) + 1 : UINT64_MAX;
    }
    if (may_write(j) && w->beat_ms < at) {
        at = w->beat_ms;
    }
    if (may_write(j) && wit_may_write_journal_copy(j) &&
        !(wit_own_header_points_to_current_copy(w) && w->copy.last == jlog_last(&j->log)) &&
        w->follow_ms < at) {
        at = w->follow_ms;
    }
    return at > j->now_ms ? at : j->now_ms + 1;
}
