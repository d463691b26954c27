#include "shell/consensus/witness.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/units.h"

#define BLOCK        4096
#define RETRY_MS     250
#define RETRY_MAX_MS 5000 /* the longest delay before a recovered witness is used again */

static uint64_t round_up_to_block(uint64_t bytes)
{
    return (bytes + BLOCK - 1) / BLOCK * BLOCK;
}

static void queue_event_for_journal(struct witness_link *w, const struct journal_event *ev)
{
    w->news = *ev;
}

static void queue_witness_size_event(struct witness_link *w, uint64_t size)
{
    queue_event_for_journal(w, &(struct journal_event){.type = JOURNAL_EV_WITNESS, .witness = {size}});
}

static void free_io_request(struct witness_link *w)
{
    free(w->io.data);
    memset(&w->io, 0, sizeof w->io);
}

void witness_fini(struct witness_link *w)
{
    if (w->phase != WITNESS_CLOSED) {
        w->base->p.witness.close(w->base->p.witness.ctx);
    }
    free_io_request(w);
}

/* ---- open and close ---- */

static void close_disk(struct witness_link *w)
{
    if (w->phase != WITNESS_CLOSED) {
        w->base->p.witness.close(w->base->p.witness.ctx);
    }
    if (w->phase == WITNESS_OPEN) {
        queue_witness_size_event(w, 0);
    }
    w->phase = WITNESS_CLOSED;
    w->size = 0;
    free_io_request(w);
}

/* Closes the disk after a failure, and schedules a retry with backoff. */
static void handle_disk_failure(struct witness_link *w, const struct err *err)
{
    bool new = strcmp(w->error.msg, err->msg) != 0;

    close_disk(w);
    w->error = *err;
    if (new) {
        base_log(w->base, LOG_L_ERROR, "this node cannot use the witness: %s%s%s", err->msg,
                 err->hint[0] ? "; " : "", err->hint);
    }
    w->pause_ms = w->pause_ms == 0                 ? RETRY_MS
                  : 2 * w->pause_ms < RETRY_MAX_MS ? 2 * w->pause_ms
                                                   : RETRY_MAX_MS;
    w->retry_ms = w->base->now + w->pause_ms;
}

/* D9: a node that has mounted a copy of the volume would get a vote from that copy. If no node has the
 * original, the volume may have been restored, and `volume accept` might need the witness for quorum. */
static int check_volume_identity(const struct witness_link *w, struct err *err)
{
    const struct volume *v = state_volume(local_state_last_known(w->local), w->at.volume);

    if (v == NULL || (v->id.different & NODE_BIT(w->base->cfg.self)) == 0 ||
        (v->online & ~v->id.different) == 0) {
        return 0;
    }
    err_set(err, RC_REFUSED, "volume '%s' has different storage on this node than on the others (D9)",
            v->name);
    err_hint(err, "mount the volume's current storage on this host; for details: clusterctl volume show %s",
             v->name);
    return RC_REFUSED;
}

static int start_opening_witness(struct witness_link *w, struct err *err)
{
    const struct volume *v = state_volume(local_state_last_known(w->local), w->at.volume);
    char path[PATH_SIZE + sizeof "/" WITNESS_FILE];

    if (w->at.volume[0] != '\0' && v != NULL) {
        (void)snprintf(path, sizeof path, "%s/" WITNESS_FILE, v->source);
    } else {
        (void)snprintf(path, sizeof path, "%s", w->at.path);
    }
    return w->base->p.witness.open(w->base->p.witness.ctx, path, w->at.volume[0] == '\0', err);
}

void witness_open_or_close_as_needed(struct witness_link *w)
{
    const struct witness *wanted = &local_state_last_known(w->local)->witness;
    struct err err = ERR_INIT;

    if (w->base->p.witness.ctx == NULL) {
        return;
    }
    if (wanted->index != w->at.index) {
        close_disk(w);
        w->at = *wanted;
        w->error.rc = 0;
        w->error.msg[0] = '\0';
        w->retry_ms = w->pause_ms = 0;
    }
    if (w->phase != WITNESS_CLOSED && check_volume_identity(w, &err) != 0) {
        handle_disk_failure(w, &err);
    }
    if (w->at.index != 0 && w->phase == WITNESS_CLOSED && w->base->now >= w->retry_ms) {
        w->phase = WITNESS_OPENING;
        if (check_volume_identity(w, &err) != 0 || start_opening_witness(w, &err) != 0) {
            w->phase = WITNESS_CLOSED;
            handle_disk_failure(w, &err);
        }
    }
}

uint64_t witness_next_wakeup_ms(const struct witness_link *w)
{
    return w->at.index != 0 && w->phase == WITNESS_CLOSED ? w->retry_ms : NEVER;
}

void witness_on_open_result(struct witness_link *w, uint64_t size, const struct err *err)
{
    if (w->phase != WITNESS_OPENING) {
        return;
    }
    if (err->rc != 0) {
        handle_disk_failure(w, err);
        return;
    }
    w->phase = WITNESS_OPEN;
    w->size = size;
    w->open_ms = w->base->now;
    queue_witness_size_event(w, size);
    if (w->error.rc == 0) {
        base_log(w->base, LOG_L_INFO, "opened the witness %s (%s)", w->at.path, size_text(size).text);
    }
}

bool witness_waits_for_volume(const struct witness_link *w, const struct volume *v)
{
    return w->at.index != 0 && w->phase == WITNESS_CLOSED && w->error.rc != 0 &&
           strcmp(w->at.volume, v->name) == 0;
}

/* ---- I/O for the journal ---- */

/* Clears the error once I/O has succeeded for as long as the last retry delay. One success is not enough,
 * because on a full volume reads succeed and only writes fail. */
static void clear_error_if_io_is_stable(struct witness_link *w)
{
    if (w->error.rc != 0 && w->base->now < w->open_ms + w->pause_ms) {
        return;
    }
    if (w->error.rc != 0) {
        base_log(w->base, LOG_L_INFO, "the witness is usable again");
    }
    w->pause_ms = 0;
    w->error.rc = 0;
    w->error.msg[0] = '\0';
}

static void finish_io_request(struct witness_link *w)
{
    struct journal_event ev = {.type = JOURNAL_EV_WITNESS_DONE,
                               .done = {.seq = w->io.seq, .data = w->io.data}};

    clear_error_if_io_is_stable(w);
    w->io.busy = false; /* the data stays valid until the next request */
    if (w->io.forgotten) {
        queue_witness_size_event(w, w->size);
    } else {
        queue_event_for_journal(w, &ev);
    }
}

/* Reads the next piece of this node's stored snapshot into w->io.data, to copy it to the witness. The rest
 * of the piece is filled with zeros. */
static bool read_next_snapshot_chunk(struct witness_link *w)
{
    uint64_t left = w->io.len - w->io.done;
    size_t n = left < w->io.piece ? (size_t)left : w->io.piece;

    memset(w->io.data + n, 0, w->io.piece - n);
    return persist_read_snapshot_part(w->persist, w->io.snapshot, w->io.done, w->io.data, n) == 0;
}

static void start_next_io_chunk(struct witness_link *w)
{
    const struct witness_port *p = &w->base->p.witness;
    uint64_t left = round_up_to_block(w->io.len) - w->io.done, at = w->io.offset + w->io.done;
    struct err err = ERR_INIT;
    int rc;

    if (left == 0 || w->io.forgotten) {
        finish_io_request(w);
        return;
    }
    w->io.piece = left < WITNESS_PIECE ? (size_t)left : WITNESS_PIECE;
    if (w->io.op == JOURNAL_WITNESS_COPY && !read_next_snapshot_chunk(w)) {
        err_set(&err, RC_FAILED,
                "the local snapshot of the cluster state was replaced or became unreadable while it was "
                "being copied");
        handle_disk_failure(w, &err);
        return;
    }
    if (w->io.op == JOURNAL_WITNESS_READ) {
        rc = p->read(p->ctx, at, w->io.piece);
    } else {
        rc = p->write(p->ctx, at, w->io.data + (w->io.op == JOURNAL_WITNESS_COPY ? 0 : w->io.done),
                      w->io.piece);
    }
    if (rc != 0) {
        err_set(&err, rc, "the helper process for witness I/O has exited");
        handle_disk_failure(w, &err);
    }
}

void witness_start_io(struct witness_link *w, const struct journal_action *a)
{
    size_t room = (size_t)round_up_to_block(a->io.len);

    if (w->phase != WITNESS_OPEN || w->news.type != 0) {
        return; /* a queued event tells the journal that the disk is gone or changed */
    }
    free_io_request(w);
    if (a->io.op == JOURNAL_WITNESS_COPY && room > WITNESS_PIECE) {
        room = WITNESS_PIECE;
    }
    w->io.data = malloc(room ? room : 1);
    if (w->io.data == NULL) {
        base_fail_fatally(w->base, "out of memory");
        return;
    }
    if (a->io.op == JOURNAL_WITNESS_WRITE) {
        memcpy(w->io.data, a->io.data, a->io.len);
    }
    w->io.busy = true;
    w->io.seq = a->io.seq;
    w->io.op = a->io.op;
    w->io.offset = a->io.offset;
    w->io.len = a->io.len;
    w->io.snapshot = a->io.snapshot;
    start_next_io_chunk(w);
}

void witness_on_io_done(struct witness_link *w, const uint8_t *data, const struct err *err)
{
    if (!w->io.busy) {
        return;
    }
    if (err->rc != 0) {
        handle_disk_failure(w, err);
        return;
    }
    if (w->io.op == JOURNAL_WITNESS_READ) {
        memcpy(w->io.data + w->io.done, data, w->io.piece);
    }
    w->io.done += w->io.piece;
    start_next_io_chunk(w);
}

void witness_on_journal_reload(struct witness_link *w)
{
    if (w->io.busy) {
        w->io.forgotten = true;
    } else if (w->phase == WITNESS_OPEN) {
        queue_witness_size_event(w, w->size);
    }
}

/* ---- reports ---- */

/* The journal repairs most faults within moments, so only the log shows that they have happened. */
static void log_new_fault(struct witness_link *w)
{
    struct journal_witness_status s;
    const char *fault;

    journal_witness_status(w->local->j, &s);
    fault = s.why[0] != '\0' ? s.why : s.warning;
    if (fault[0] != '\0' && strcmp(fault, w->logged) != 0) {
        base_log(w->base, LOG_L_WARNING, "witness: %s", fault);
    }
    memcpy(w->logged, fault, sizeof w->logged);
}

void witness_report_if_due(struct witness_link *w, struct outbox *outbox)
{
    struct journal_witness_report r = journal_witness_own_report(w->local->j);
    struct buf b = BUF_INIT;

    if (w->at.index == 0) {
        return;
    }
    log_new_fault(w);
    if (w->base->now < w->report_ms || r.mark.incarnation == 0 || !journal_is_open(w->local->j) ||
        state_awaits_upgrade(w->local->st)) {
        return;
    }
    w->report_ms = w->base->now + JOURNAL_WITNESS_REPORT_MS + 5 * journal_slack_ms(w->local->j);
    buf_u8(&b, SHELL_WITNESS);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u64(&b, r.mark.incarnation);
    buf_u64(&b, r.mark.beat);
    buf_u8(&b, r.needs_repair);
    if (!b.failed) {
        outbox_send(outbox, b.data, b.len);
    }
    buf_fini(&b);
}

bool witness_on_report(struct witness_link *w, uint32_t from, struct rd *r)
{
    struct journal_witness_report report;

    report.mark.incarnation = rd_u64(r);
    report.mark.beat = rd_u64(r);
    report.needs_repair = rd_u8(r) != 0;
    if (!rd_done(r)) {
        return false;
    }
    journal_witness_receive_report(w->local->j, from, &report);
    return true;
}
