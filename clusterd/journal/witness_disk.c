/* witness_disk.c - encodes and decodes the blocks of the disk witness. witness.h describes the layout. */
#include "journal/internal.h"

#include <string.h>

#define LABEL_MAGIC UINT64_C(0x7373656e74697763) /* "cwitness" */
#define HEAD_MAGIC  UINT64_C(0x6461656874697763) /* "cwithead" */
#define BATCH_MAGIC UINT64_C(0x6863746162746977) /* "witbatch" */
#define HASH_SIZE   16
#define BATCH_HEAD  64

uint64_t wit_round_up_to_block_size(uint64_t bytes)
{
    return (bytes + WIT_BLOCK - 1) / WIT_BLOCK * WIT_BLOCK;
}

uint64_t wit_header_offset(uint32_t node, uint64_t beat)
{
    return (2 * (uint64_t)node - 1 + beat % 2) * WIT_BLOCK;
}

static bool is_blank(const uint8_t *block)
{
    return block[0] == 0 && memcmp(block, block + 1, WIT_BLOCK - 1) == 0;
}

static void pad_with_zeros(struct buf *b, size_t total_len)
{
    static const uint8_t zeros[512];

    while (b->len < total_len && !b->failed) {
        buf_raw(b, zeros, total_len - b->len < sizeof zeros ? total_len - b->len : sizeof zeros);
    }
}

/* Pads the block, and appends the hash of its contents. */
static void pad_block_and_append_hash(struct buf *b)
{
    static const struct hash zero;

    pad_with_zeros(b, WIT_BLOCK - HASH_SIZE);
    if (!b->failed) {
        buf_hash(b, hash_bytes(zero, b->data, WIT_BLOCK - HASH_SIZE));
    }
}

static bool verify_block_and_init_reader(struct rd *r, const uint8_t *block, uint64_t magic)
{
    static const struct hash zero;
    struct rd end;

    rd_init(&end, block + WIT_BLOCK - HASH_SIZE, HASH_SIZE);
    rd_init(r, block, WIT_BLOCK - HASH_SIZE);
    return rd_u64(r) == magic && rd_u8(r) == JOURNAL_FORMAT &&
           hash_eq(rd_hash(&end), hash_bytes(zero, block, WIT_BLOCK - HASH_SIZE));
}

void wit_encode_label(struct buf *b, const struct wit_label *l)
{
    buf_reset(b);
    buf_u64(b, LABEL_MAGIC);
    buf_u8(b, JOURNAL_FORMAT);
    buf_u64(b, l->cluster.lo);
    buf_u64(b, l->cluster.hi);
    buf_u64(b, l->incarnation);
    buf_u32(b, l->slots);
    buf_u64(b, l->half);
    pad_block_and_append_hash(b);
}

bool wit_decode_label(const uint8_t *block, struct wit_label *l)
{
    struct rd r;

    memset(l, 0, sizeof *l);
    if (!verify_block_and_init_reader(&r, block, LABEL_MAGIC)) {
        return false;
    }
    l->cluster.lo = rd_u64(&r);
    l->cluster.hi = rd_u64(&r);
    l->incarnation = rd_u64(&r);
    l->slots = rd_u32(&r);
    l->half = rd_u64(&r);
    return l->incarnation != 0 && l->slots >= 1 && l->slots <= WIT_NODES && l->half > 0 &&
           l->half % WIT_BLOCK == 0 && l->half < UINT64_C(1) << 50;
}

bool wit_block_has_foreign_data(const uint8_t *block)
{
    struct rd r;

    rd_init(&r, block, WIT_BLOCK);
    if (rd_u64(&r) == LABEL_MAGIC) {
        /* Keep a newer version's label (A13); a torn one can be overwritten. */
        return rd_u8(&r) > JOURNAL_FORMAT;
    }
    return !is_blank(block);
}

static void encode_copy_descriptor(struct buf *b, const struct wit_copy *c)
{
    buf_u64(b, c->gen);
    buf_u8(b, c->half);
    buf_u64(b, c->end);
    buf_u64(b, c->last);
    buf_u64(b, c->last_term);
    buf_hash(b, c->last_chain);
    buf_u64(b, c->snapshot.index);
    buf_u64(b, c->snapshot.term);
    buf_hash(b, c->snapshot.chain);
    buf_u64(b, c->snapshot.size);
    buf_hash(b, c->snapshot.digest);
}

void wit_encode_header(struct buf *b, const struct wit_head *h)
{
    struct buf members = BUF_INIT;

    buf_reset(b);
    buf_u64(b, HEAD_MAGIC);
    buf_u8(b, JOURNAL_FORMAT);
    buf_u64(b, h->incarnation);
    buf_u32(b, h->node);
    buf_u64(b, h->session);
    buf_u64(b, h->beat);
    buf_u64(b, h->promise);
    buf_u8(b, h->leads);
    encode_copy_descriptor(b, &h->copy);
    if (h->copy.gen != 0) {
        jvoters_encode(&members, &h->copy.snapshot.members);
    }
    b->failed = b->failed || members.failed;
    buf_blob(b, members.data, members.len);
    buf_fini(&members);
    buf_blob(b, h->note.data, h->note.len);
    pad_block_and_append_hash(b);
}

static bool decode_copy_descriptor(struct rd *r, struct wit_copy *c)
{
    c->gen = rd_u64(r);
    c->half = rd_u8(r);
    c->end = rd_u64(r);
    c->last = rd_u64(r);
    c->last_term = rd_u64(r);
    c->last_chain = rd_hash(r);
    c->snapshot.index = rd_u64(r);
    c->snapshot.term = rd_u64(r);
    c->snapshot.chain = rd_hash(r);
    c->snapshot.size = rd_u64(r);
    c->snapshot.digest = rd_hash(r);
    if (c->half > 1 || c->last < c->snapshot.index || c->last_term < c->snapshot.term) {
        return false;
    }
    if (c->last >= JOURNAL_TERM_MAX || c->last_term >= JOURNAL_TERM_MAX ||
        c->snapshot.size > JOURNAL_SNAPSHOT_MAX) {
        return false;
    }
    return c->end % WIT_BLOCK == 0 && c->end >= wit_round_up_to_block_size(c->snapshot.size);
}

/* LEGACY: 0.1.0 wrote padding here, which reads as an empty note. */
static bool decode_note(struct rd *r, struct journal_witness_note *note)
{
    size_t len = 0;
    const uint8_t *data = rd_blob(r, &len);

    if (r->bad || len > sizeof note->data) {
        return false;
    }
    note->len = len;
    if (len > 0) {
        memcpy(note->data, data, len);
    }
    return true;
}

static bool decode_header_block(const uint8_t *block, struct wit_head *h)
{
    const uint8_t *members;
    struct rd r;
    size_t len;

    memset(h, 0, sizeof *h);
    if (!verify_block_and_init_reader(&r, block, HEAD_MAGIC)) {
        return false;
    }
    h->incarnation = rd_u64(&r);
    h->node = rd_u32(&r);
    h->session = rd_u64(&r);
    h->beat = rd_u64(&r);
    h->promise = rd_u64(&r);
    h->leads = rd_u8(&r) != 0;
    if (!decode_copy_descriptor(&r, &h->copy) || h->promise >= JOURNAL_TERM_MAX) {
        return false;
    }
    members = rd_blob(&r, &len);
    return decode_note(&r, &h->note) &&
           (h->copy.gen == 0 || journal_members_decode(&h->copy.snapshot.members, members, len));
}

static enum wit_slot_state classify_block(const uint8_t *block, const struct wit_label *label, uint32_t node,
                                          struct wit_head *h)
{
    if (is_blank(block)) {
        return WIT_SLOT_EMPTY;
    }
    if (!decode_header_block(block, h)) {
        return WIT_SLOT_UNKNOWN;
    }
    if (h->incarnation != label->incarnation) {
        return WIT_SLOT_EMPTY;
    }
    return h->node == node && h->copy.end <= label->half ? WIT_SLOT_KNOWN : WIT_SLOT_UNKNOWN;
}

enum wit_slot_state wit_decode_slot(const uint8_t *blocks, const struct wit_label *label, uint32_t node,
                                    struct wit_head *h, uint64_t *previous_beat)
{
    struct wit_head head[2];
    enum wit_slot_state state[2];
    uint64_t beat[2];
    size_t newer;

    for (size_t i = 0; i < 2; i++) {
        state[i] = classify_block(blocks + i * WIT_BLOCK, label, node, &head[i]);
        beat[i] = state[i] == WIT_SLOT_KNOWN ? head[i].beat : 0;
    }
    newer = beat[1] > beat[0];
    if (beat[newer] == 0) {
        memset(h, 0, sizeof *h);
        *previous_beat = 0;
        /* A12: a torn write explains one unreadable block, but not two. */
        return state[0] == WIT_SLOT_UNKNOWN && state[1] == WIT_SLOT_UNKNOWN ? WIT_SLOT_UNKNOWN
                                                                            : WIT_SLOT_EMPTY;
    }
    *h = head[newer];
    *previous_beat = state[1 - newer] == WIT_SLOT_UNKNOWN ? h->beat - 1 : beat[1 - newer];
    return WIT_SLOT_KNOWN;
}

/* Hashes a batch, excluding the field that stores the hash. */
static struct hash batch_hash(const uint8_t *data, size_t payload_len)
{
    static const struct hash zero;

    return hash_bytes(hash_bytes(zero, data, BATCH_HEAD - HASH_SIZE), data + BATCH_HEAD, payload_len);
}

uint64_t wit_encode_entry_batch(struct buf *b, const struct wit_copy *c, const struct jlog *log)
{
    static const struct hash zero;
    struct hash h;
    uint64_t last = c->last;

    buf_reset(b);
    buf_u64(b, BATCH_MAGIC);
    buf_u64(b, c->gen);
    buf_u64(b, c->last);
    buf_hash(b, c->last_chain);
    buf_u32(b, 0); /* number of entries, filled in below */
    buf_u32(b, 0); /* number of bytes, filled in below */
    buf_hash(b, zero);
    while (last < jlog_last(log) && b->len < WIT_PIECE) {
        jmsg_write_entry(b, jlog_at(log, ++last));
    }
    if (b->failed) {
        return c->last;
    }
    buf_put_u32(b, 40, (uint32_t)(last - c->last));
    buf_put_u32(b, 44, (uint32_t)(b->len - BATCH_HEAD));
    h = batch_hash(b->data, b->len - BATCH_HEAD);
    for (size_t i = 0; i < 8; i++) {
        b->data[48 + i] = (uint8_t)(h.lo >> (8 * i));
        b->data[56 + i] = (uint8_t)(h.hi >> (8 * i));
    }
    pad_with_zeros(b, (size_t)wit_round_up_to_block_size(b->len));
    return last;
}

enum wit_batch_status wit_decode_entry_batch(const uint8_t *data, size_t len, uint64_t copy_generation,
                                             struct wit_batch *out)
{
    struct hash wanted;
    uint32_t bytes;
    struct rd r;

    if (len < BATCH_HEAD) {
        return WIT_MORE;
    }
    rd_init(&r, data, BATCH_HEAD);
    if (rd_u64(&r) != BATCH_MAGIC || rd_u64(&r) != copy_generation) {
        return WIT_NOTHING;
    }
    out->prev = rd_u64(&r);
    out->prev_chain = rd_hash(&r);
    out->n = rd_u32(&r);
    bytes = rd_u32(&r);
    wanted = rd_hash(&r);
    if (bytes > 2 * WIT_PIECE || out->n > bytes) {
        return WIT_NOTHING;
    }
    out->size = (size_t)wit_round_up_to_block_size(BATCH_HEAD + (uint64_t)bytes);
    if (len < out->size) {
        return WIT_MORE;
    }
    rd_init(&out->entries, data + BATCH_HEAD, bytes);
    return hash_eq(batch_hash(data, bytes), wanted) ? WIT_BATCH : WIT_NOTHING;
}
