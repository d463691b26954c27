/*
 * witness_take.c - loads the entries that this node lacks from a journal copy on the disk witness (A12).
 *
 * Loading a copy is equivalent to receiving a delayed message from its author. The copy is more up to date
 * than this node's log (A3), so it has every committed entry that this node has acknowledged. Only a node
 * without a coordinator loads a copy.
 */
#include "journal/internal.h"

#include <stdlib.h>
#include <string.h>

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
static size_t decode_entries(struct journal *j, const struct wit_copy *c, const struct buf *data)
{
    struct wit_batch b;
    size_t n = 0;

    for (size_t at = 0;
         at < data->len && wit_decode_entry_batch(data->data + at, data->len - at, c->gen, &b) == WIT_BATCH;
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

/* A16: evicted nodes that return as a majority can write a copy with a higher term. Its member list lacks the
 * forced quorum. The copy's n entries are in j->scratch. */
static bool copy_lacks_forced_quorum(const struct journal *j, const struct wit_copy *c, size_t n)
{
    struct journal_members members;

    while (n-- > 0) {
        const struct journal_entry *e = &j->scratch[n];

        if (e->kind == JOURNAL_CONFIG && journal_members_decode(&members, e->payload, e->len)) {
            return members.forced < j->members.forced;
        }
    }
    return c->snapshot.members.forced < j->members.forced;
}

bool wit_load_journal_copy_into_log(struct journal *j, struct wit_reader *r)
{
    const struct wit_copy *c = &r->stated;
    size_t n = decode_entries(j, c, &r->batches);
    bool ok = n != SIZE_MAX && !copy_lacks_forced_quorum(j, c, n);

    if (ok && wit_loading_copy_needs_its_snapshot(j, c)) {
        if (!wit_reader_has_snapshot(r)) {
            return false;
        }
        buf_fini(&j->blob);
        j->blob = r->snapshot;
        buf_init(&r->snapshot);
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
