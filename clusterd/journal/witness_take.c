/*
 * witness_take.c - reads the nodes' journal copies on the disk witness (A12), to find their last entries
 * and to load entries that this node lacks.
 *
 * Loading a copy is equivalent to receiving a delayed message from its author. The copy is more up to date
 * than this node's log (A3), so it has every committed entry that this node has acknowledged. Only a node
 * without a coordinator loads a copy.
 */
#include "journal/internal.h"

#include <stdlib.h>
#include <string.h>

uint32_t wit_node_with_newest_copy(const struct journal *j)
{
    const struct jwitness *w = &j->wit;
    uint32_t best = 0;

    for (uint32_t id = 1; id <= WIT_NODES; id++) {
        const struct wit_copy *c = &w->peer[id].head.copy, *b = &w->peer[best].head.copy;

        if (c->gen != 0 && !w->peer[id].bad && jelect_compare_log(j, c->last_term, c->last) > 0 &&
            (best == 0 || c->last_term > b->last_term ||
             (c->last_term == b->last_term && c->last > b->last))) {
            best = id;
        }
    }
    return best;
}

bool wit_loading_copy_needs_its_snapshot(const struct journal *j, const struct wit_copy *c)
{
    struct hash chain;
    uint64_t term;

    if (jlog_describe(&j->log, c->snapshot.index, &term, &chain) && hash_eq(chain, c->snapshot.chain)) {
        return false;
    }
    return c->snapshot.index > j->commit;
}

static bool reserve_scratch_entries(struct journal *j, size_t n)
{
    struct journal_entry *v;

    if (n <= j->cap_scratch) {
        return true;
    }
    v = realloc(j->scratch, 2 * n * sizeof *v);
    if (v == NULL) {
        j->oom = true;
        return false;
    }
    j->scratch = v;
    j->cap_scratch = 2 * n;
    return true;
}

/* Decodes the entries after the copy's snapshot into j->scratch. Returns their number, or SIZE_MAX if the
 * data is invalid. */
static size_t decode_entries(struct journal *j, const struct wit_copy *c)
{
    const struct buf *data = &j->wit.scan.data;
    struct wit_batch b;
    size_t n = 0;

    for (size_t at = 0; wit_decode_entry_batch(data->data + at, data->len - at, c->gen, &b) == WIT_BATCH;
         at += b.size) {
        struct hash chain = c->snapshot.chain;

        if (b.prev < c->snapshot.index || b.prev > c->snapshot.index + n) {
            return SIZE_MAX;
        }
        n = (size_t)(b.prev - c->snapshot.index);
        chain = n > 0 ? j->scratch[n - 1].chain : chain;
        if (!hash_eq(chain, b.prev_chain) || !reserve_scratch_entries(j, n + b.n)) {
            return SIZE_MAX;
        }
        for (unsigned i = 0; i < b.n; i++) {
            struct journal_entry *e = &j->scratch[n++];

            jmsg_entry(&b.entries, e);
            e->index = c->snapshot.index + n;
            e->chain = chain = jlog_chain(chain, e);
            if (b.entries.bad || !jmsg_entry_ok(e, JOURNAL_TERM_MAX)) {
                return SIZE_MAX;
            }
        }
    }
    return n;
}

/* Appends the entry, first truncating any conflicting entries (A5). Returns false if those are committed
 * (A7), or the entry does not fit the log. */
static bool append_copied_entry_to_log(struct journal *j, const struct journal_entry *e)
{
    const struct journal_entry *own = jlog_at(&j->log, e->index);

    if (e->index <= j->log.prev_index || (own != NULL && hash_eq(own->chain, e->chain))) {
        return true;
    }
    if (own != NULL && e->index <= j->commit) {
        return false;
    }
    if (own != NULL) {
        jlog_cut(&j->log, e->index);
        jstore_cut(j, e->index);
    }
    if (e->index != jlog_last(&j->log) + 1 || !hash_eq(jlog_chain(jlog_last_chain(&j->log), e), e->chain)) {
        return false;
    }
    j->oom = !jlog_append(&j->log, e) || j->oom;
    return !j->oom;
}

bool wit_load_journal_copy_into_log(struct journal *j, const struct wit_copy *c)
{
    static const struct hash zero;
    struct buf *blob = &j->wit.scan.snapshot;
    size_t n = decode_entries(j, c);
    bool ok = n != SIZE_MAX;

    if (ok && wit_loading_copy_needs_its_snapshot(j, c)) {
        if (blob->len != c->snapshot.size ||
            (blob->len > 0 && !hash_eq(hash_bytes(zero, blob->data, blob->len), c->snapshot.digest))) {
            return false;
        }
        buf_fini(&j->blob);
        j->blob = *blob;
        buf_init(blob);
        j->snapshot = c->snapshot;
        jsnap_install(j);
    }
    for (size_t i = 0; ok && i < n; i++) {
        ok = append_copied_entry_to_log(j, &j->scratch[i]);
    }
    jvoters_refresh(j);
    if (jlog_last_term(&j->log) > j->promise.term) {
        jelect_adopt(j, jlog_last_term(&j->log));
    }
    return ok;
}

/* ---- reading a copy ---- */

void wit_begin_reading_journal_copy(struct journal *j, uint32_t node, bool load_into_log)
{
    struct jwitness *w = &j->wit;
    const struct wit_copy *c = &w->peer[node].head.copy;

    w->scan.node = node;
    w->scan.take = load_into_log;
    w->scan.blob = load_into_log && wit_loading_copy_needs_its_snapshot(j, c) && c->snapshot.size > 0;
    if (load_into_log) {
        w->scan.at = w->scan.blob ? 0 : wit_round_up_to_block_size(c->snapshot.size);
    } else {
        /* A12: version 0.1.0 overwrites a batch whose write failed, so an earlier scan may be outdated. */
        w->scan.at = w->peer[node].header_end;
    }
    w->scan.parsed = 0;
    buf_reset(&w->scan.data);
    buf_reset(&w->scan.snapshot);
}

void wit_continue_reading_journal_copy(struct journal *j)
{
    struct jwitness *w = &j->wit;
    const struct wit_copy *c = &w->peer[w->scan.node].head.copy;
    uint64_t end = w->scan.blob ? wit_round_up_to_block_size(c->snapshot.size) : w->label.half;
    uint64_t len = end > w->scan.at ? end - w->scan.at : 0;
    uint64_t most = w->scan.take ? 4 * WIT_PIECE : WIT_PIECE / 4;

    (void)wit_begin_io(j, WIT_SCAN, JOURNAL_WITNESS_READ,
                       wit_area_offset(w, w->scan.node, c->half, w->scan.at), len < most ? len : most);
}

/* Parses the batches of entries that have been read so far, and advances c's end and last entry. Returns
 * true if the disk might hold more batches of this copy. */
static bool parse_batches(struct jwitness *w, struct wit_copy *c)
{
    const struct buf *data = &w->scan.data;
    struct wit_batch b;
    enum wit_batch_status found;

    while ((found = wit_decode_entry_batch(data->data + w->scan.parsed, data->len - w->scan.parsed, c->gen,
                                           &b)) == WIT_BATCH) {
        w->scan.parsed += b.size;
        c->end = c->end > w->scan.start + w->scan.parsed ? c->end : w->scan.start + w->scan.parsed;
        c->last = b.prev + b.n;
        for (unsigned i = 0; i < b.n; i++) {
            struct journal_entry e;

            jmsg_entry(&b.entries, &e);
            c->last_term = e.term;
        }
    }
    return found == WIT_MORE && w->scan.at < w->label.half;
}

static void load_fully_read_copy_if_allowed(struct journal *j, struct wit_peer *p)
{
    const struct wit_copy *copy = &p->head.copy;
    bool usable = j->wit.scan.start + j->wit.scan.parsed >= p->header_end;

    if (!wit_may_load_copy(j)) {
        return; /* a coordinator or candidate has appeared meanwhile */
    }
    /* A12: older entries must not replace acknowledged ones. The log can have grown during the read, and the
     * readable part of a damaged copy is older than its header states. */
    if (jelect_compare_log(j, copy->last_term, copy->last) > 0 && !wit_load_journal_copy_into_log(j, copy)) {
        usable = false;
    }
    p->bad = !usable; /* until its node writes its header again */
}

void wit_handle_journal_copy_data(struct journal *j, const uint8_t *data, uint64_t len)
{
    struct jwitness *w = &j->wit;
    struct wit_peer *p = &w->peer[w->scan.node];

    w->scan.at += len;
    if (w->scan.blob) {
        uint64_t left = p->head.copy.snapshot.size - w->scan.snapshot.len;

        buf_raw(&w->scan.snapshot, data, (size_t)(len < left ? len : left));
        j->oom = j->oom || w->scan.snapshot.failed;
        w->scan.blob = w->scan.snapshot.len < p->head.copy.snapshot.size;
        return;
    }
    if (w->scan.data.len == 0) {
        w->scan.start = w->scan.at - len;
    }
    buf_raw(&w->scan.data, data, (size_t)len);
    if (w->scan.data.failed) {
        j->oom = true;
        return;
    }
    if (parse_batches(w, &p->head.copy)) {
        return;
    }
    p->scanned = true;
    if (w->scan.take) {
        load_fully_read_copy_if_allowed(j, p);
    }
    w->scan.node = 0;
    buf_fini(&w->scan.data);
    buf_fini(&w->scan.snapshot);
    wit_grant_vote_if_allowed(j);
}
