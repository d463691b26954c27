/* witness_read.c - reads one journal copy from the disk witness, piece by piece, and checks it (A12). */
#include "journal/internal.h"

#include <string.h>

void wit_reader_fini(struct wit_reader *r)
{
    buf_fini(&r->snapshot);
    buf_fini(&r->batches);
    memset(r, 0, sizeof *r);
}

static uint64_t first_batch_offset(const struct wit_reader *r)
{
    return wit_round_up_to_block_size(r->stated.snapshot.size);
}

void wit_reader_begin(struct wit_reader *r, const struct wit_label *label, const struct wit_head *head,
                      enum wit_extent extent)
{
    const struct wit_copy *c = &head->copy;

    wit_reader_fini(r);
    r->node = head->node;
    r->extent = extent;
    r->stated = *c;
    r->limit = extent == WIT_READ_STATED ? c->end : label->half;
    if (extent == WIT_READ_TAIL) {
        r->at = r->end = c->end;
        r->last = (struct wit_position){c->last_term, c->last};
    } else {
        r->end = first_batch_offset(r);
        r->at = extent == WIT_READ_ENTRIES ? r->end : 0;
        r->last = (struct wit_position){c->snapshot.term, c->snapshot.index};
    }
    r->done = r->at >= r->limit;
}

void wit_reader_start_io(struct journal *j, const struct wit_reader *r, enum wit_io_kind purpose)
{
    /* The tail is usually empty or short. */
    uint64_t most = r->extent == WIT_READ_TAIL && r->at == r->stated.end ? WIT_PIECE / 4 : 4 * WIT_PIECE;
    uint64_t left = r->limit - r->at;

    (void)wit_begin_io(j, purpose, JOURNAL_WITNESS_READ,
                       wit_area_offset(&j->wit, r->node, r->stated.half, r->at), left < most ? left : most);
}

/* Returns true if more batches might follow. */
static bool parse_batches(struct wit_reader *r)
{
    enum wit_batch_status found;
    struct wit_batch b;

    while ((found = wit_decode_entry_batch(r->batches.data + r->parsed, r->batches.len - r->parsed,
                                           r->stated.gen, &b)) == WIT_BATCH) {
        r->parsed += b.size;
        r->end += b.size;
        r->last.index = b.prev + b.n;
        for (unsigned i = 0; i < b.n; i++) {
            struct journal_entry e;

            jmsg_entry(&b.entries, &e);
            r->last.term = e.term;
        }
    }
    if (r->extent == WIT_READ_STATED && r->parsed == r->batches.len) {
        buf_reset(&r->batches); /* they will not be loaded */
        r->parsed = 0;
    }
    return found == WIT_MORE;
}

bool wit_reader_add_data(struct wit_reader *r, const uint8_t *data, uint64_t len)
{
    uint64_t snapshot_left = r->at < first_batch_offset(r) ? first_batch_offset(r) - r->at : 0;
    size_t of_snapshot = (size_t)(len < snapshot_left ? len : snapshot_left);

    buf_raw(&r->snapshot, data, of_snapshot);
    buf_raw(&r->batches, data + of_snapshot, (size_t)len - of_snapshot);
    if (r->snapshot.failed || r->batches.failed) {
        return false;
    }
    if (r->snapshot.len > r->stated.snapshot.size) {
        r->snapshot.len = (size_t)r->stated.snapshot.size; /* without the padding */
    }
    r->at += len;
    r->done = (r->batches.len > 0 && !parse_batches(r)) || r->at >= r->limit;
    return true;
}

bool wit_reader_has_snapshot(const struct wit_reader *r)
{
    static const struct hash zero;
    const struct journal_snapshot *s = &r->stated.snapshot;

    return r->snapshot.len == s->size &&
           (s->size == 0 || hash_eq(hash_bytes(zero, r->snapshot.data, r->snapshot.len), s->digest));
}

bool wit_reader_has_stated_batches(const struct wit_reader *r)
{
    return r->end >= r->stated.end;
}
