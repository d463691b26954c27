#include "replica/delta/delta.h"

#include <ctype.h>
#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>
#include <zstd.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "replica/delta/delta_format.h"

#define SIZE_MAX_DISK (UINT64_C(1) << 56)
#define CHUNK         (1u << 20) /* I/O buffer size; larger than any record */

/* ---- the header ---- */

static struct hash header_checksum(const void *data, size_t len)
{
    XXH128_hash_t h = XXH3_128bits(data, len);

    return (struct hash){h.low64, h.high64};
}

void delta_encode_header(struct buf *b, const struct delta_head *h)
{
    size_t begin = b->len, at = begin + DELTA_PREFIX;
    struct hash sum = {0, 0};

    buf_raw(b, DELTA_MAGIC, 8);
    buf_u32(b, DELTA_VERSION);
    buf_u32(b, 0);
    buf_u64(b, h->point);
    buf_u64(b, h->base);
    buf_u64(b, (uint64_t)h->time_ms);
    buf_u32(b, h->part);
    buf_u8(b, h->last);
    buf_u8(b, h->quiesced);
    buf_u16(b, (uint16_t)h->disks);
    for (unsigned i = 0; i < h->disks; i++) {
        buf_str(b, h->disk[i].name);
        buf_u64(b, h->disk[i].size);
    }
    buf_str(b, h->xml);
    buf_put_u32(b, at - 4, (uint32_t)(b->len - at));
    if (!b->failed) {
        sum = header_checksum(b->data + begin, b->len - begin);
    }
    buf_u64(b, sum.lo);
    buf_u64(b, sum.hi);
}

/* Returns the header's total length and sets *version. Returns 0 if the prefix is not that of a delta
 * file. */
static size_t delta_header_length(const uint8_t prefix[DELTA_PREFIX], uint32_t *version)
{
    struct rd r;
    char magic[8];
    size_t len;

    rd_init(&r, prefix, DELTA_PREFIX);
    rd_raw(&r, magic, sizeof magic);
    *version = rd_u32(&r);
    len = DELTA_PREFIX + (size_t)rd_u32(&r) + DELTA_SUM;
    return memcmp(magic, DELTA_MAGIC, sizeof magic) == 0 && len <= DELTA_HEAD_MAX ? len : 0;
}

/* Validates a disk name, which becomes part of a file name at the target. */
static bool is_valid_disk_name(const char *s)
{
    if (*s == '\0' || *s == '.') {
        return false;
    }
    while (isalnum((unsigned char)*s) || *s == '-' || *s == '_' || *s == '.') {
        s++;
    }
    return *s == '\0';
}

static bool decode_header_disk_entry(struct rd *r, struct delta_head *h, unsigned disk_index)
{
    struct delta_disk *d = &h->disk[disk_index];

    rd_str(r, d->name, sizeof d->name);
    d->size = rd_u64(r);
    for (unsigned k = 0; k < disk_index; k++) {
        if (strcmp(h->disk[k].name, d->name) == 0) {
            return false;
        }
    }
    return is_valid_disk_name(d->name) && d->size <= SIZE_MAX_DISK;
}

static bool decode_bool(struct rd *r, bool *out)
{
    uint8_t v = rd_u8(r);

    *out = v == 1;
    return v <= 1;
}

/* Decodes the header. Returns false if it is damaged or has invalid values. */
static bool delta_decode_header(const void *data, size_t len, struct delta_head *h)
{
    struct hash is = header_checksum(data, len - DELTA_SUM), sum;
    struct rd r;
    bool ok;

    memset(h, 0, sizeof *h);
    rd_init(&r, (const uint8_t *)data + len - DELTA_SUM, DELTA_SUM);
    sum.lo = rd_u64(&r);
    sum.hi = rd_u64(&r);
    if (!hash_eq(is, sum)) {
        return false;
    }
    rd_init(&r, (const uint8_t *)data + DELTA_PREFIX, len - DELTA_PREFIX - DELTA_SUM);
    h->point = rd_u64(&r);
    h->base = rd_u64(&r);
    h->time_ms = (int64_t)rd_u64(&r);
    h->part = rd_u32(&r);
    ok = decode_bool(&r, &h->last);
    ok = decode_bool(&r, &h->quiesced) && ok;
    h->disks = rd_u16(&r);
    ok = ok && h->disks <= DELTA_DISKS_MAX && h->point > h->base;
    for (unsigned i = 0; ok && i < h->disks; i++) {
        ok = decode_header_disk_entry(&r, h, i);
    }
    rd_str(&r, h->xml, sizeof h->xml);
    return ok && rd_done(&r);
}

/* ---- records ---- */

static uint64_t compute_record_checksum(const uint8_t *fields, const void *data, size_t data_len)
{
    uint64_t seed = XXH3_64bits(fields, DELTA_RECORD - 8);

    return data_len > 0 ? XXH3_64bits_withSeed(data, data_len, seed) : seed;
}

uint64_t delta_encode_record(struct buf *b, const struct delta_record *r, const void *data)
{
    size_t at = b->len;
    uint64_t sum;

    buf_u8(b, r->kind);
    buf_u8(b, r->disk);
    buf_u16(b, 0);
    buf_u32(b, r->len);
    buf_u32(b, r->stored);
    buf_u64(b, r->offset);
    sum = b->failed ? 0 : compute_record_checksum(b->data + at, data, r->stored);
    buf_u64(b, sum);
    buf_raw(b, data, r->stored);
    return sum;
}

static void delta_decode_record(const uint8_t bytes[DELTA_RECORD], struct delta_record *out)
{
    struct rd r;

    rd_init(&r, bytes, DELTA_RECORD);
    out->kind = rd_u8(&r);
    out->disk = rd_u8(&r);
    (void)rd_u16(&r);
    out->len = rd_u32(&r);
    out->stored = rd_u32(&r);
    out->offset = rd_u64(&r);
    out->sum = rd_u64(&r);
}

/* Verifies a record's checksum. `data` holds the stored bytes that follow the record. */
static bool is_record_checksum_ok(const uint8_t bytes[DELTA_RECORD], const void *data)
{
    struct delta_record r;

    delta_decode_record(bytes, &r);
    return r.sum == compute_record_checksum(bytes, data, r.stored);
}

uint64_t delta_extend_running_checksum(uint64_t running_checksum, uint64_t record_checksum)
{
    uint64_t le = htole64(record_checksum);

    return XXH3_64bits_withSeed(&le, sizeof le, running_checksum);
}

/* ---- writing ---- */

#define ZSTD_LEVEL 1 /* the fastest zstd level, because many VMs might share one CPU core */

struct delta_writer {
    int fd;
    off_t head_at, at; /* file offsets of the header, and of the next buffered write */
    struct delta_head head;
    struct buf out; /* buffered output */
    ZSTD_CCtx *zstd;
    char *packed; /* buffer for one compressed block */
    size_t packed_size;
    uint64_t records, chain, changed;
    unsigned disk; /* extents are sorted: the next cannot start before `disk` and `offset` */
    uint64_t offset;
};

void delta_discard_writer(struct delta_writer *w)
{
    if (w != NULL) {
        (void)ZSTD_freeCCtx(w->zstd);
        free(w->packed);
        buf_fini(&w->out);
        free(w);
    }
}

static int write_at(int fd, const uint8_t *data, size_t len, off_t at, struct err *e)
{
    while (len > 0) {
        ssize_t n = pwrite(fd, data, len, at);

        if (n < 0 && errno == ENOSPC) {
            return err_set(e, RC_IO, "the volume is full");
        }
        if (n < 0 && errno != EINTR) {
            return err_set(e, RC_IO, "cannot write the file of changed disk blocks: %s", strerror(errno));
        }
        if (n > 0) {
            data += n;
            len -= (size_t)n;
            at += n;
        }
    }
    return RC_OK;
}

static int flush_writer(struct delta_writer *w, struct err *e)
{
    int rc = w->out.failed ? err_set(e, RC_NO_MEMORY, "out of memory")
                           : write_at(w->fd, w->out.data, w->out.len, w->at, e);

    w->at += (off_t)w->out.len;
    buf_reset(&w->out);
    return rc;
}

int delta_open_writer(struct delta_writer **out, int fd, const struct delta_head *head, struct err *e)
{
    struct delta_writer *w = calloc(1, sizeof *w);
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    *out = NULL;
    if (w != NULL) {
        w->fd = fd;
        w->head = *head;
        w->head_at = lseek(fd, 0, SEEK_END);
        w->zstd = ZSTD_createCCtx();
        w->packed_size = ZSTD_compressBound(DELTA_BLOCK);
        w->packed = malloc(w->packed_size);
        delta_encode_header(&b, head);
        w->at = w->head_at + (off_t)b.len;
    }
    if (w == NULL || w->zstd == NULL || w->packed == NULL || b.failed) {
        delta_discard_writer(w);
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (w->head_at < 0) {
        delta_discard_writer(w);
        return err_set(e, RC_IO, "cannot write the file of changed disk blocks: %s", strerror(errno));
    }
    *out = w;
    return RC_OK;
}

static int append_record(struct delta_writer *w, struct delta_record *r, const void *data, struct err *e)
{
    uint64_t end = r->offset + r->len;

    if (r->disk >= w->head.disks || r->disk < w->disk || (r->disk == w->disk && r->offset < w->offset) ||
        r->len == 0 || end > w->head.disk[r->disk].size) {
        return err_set(e, RC_BAD_INPUT,
                       "internal error: the changed block of disk %u at offset %llu is out of order or "
                       "beyond the end of the disk",
                       r->disk, (unsigned long long)r->offset);
    }
    w->disk = r->disk;
    w->offset = end;
    w->records++;
    w->chain = delta_extend_running_checksum(w->chain, delta_encode_record(&w->out, r, data));
    return w->out.len >= CHUNK || w->out.failed ? flush_writer(w, e) : RC_OK;
}

int delta_write_zero_range(struct delta_writer *w, unsigned disk_index, uint64_t offset, uint64_t len,
                           struct err *e)
{
    int rc = RC_OK;

    while (len > 0 && rc == RC_OK) {
        struct delta_record r = {.kind = DELTA_ZEROS, .disk = (uint8_t)disk_index, .offset = offset};

        r.len = len < DELTA_RUN_MAX ? (uint32_t)len : DELTA_RUN_MAX;
        rc = append_record(w, &r, NULL, e);
        offset += r.len;
        len -= r.len;
    }
    return rc;
}

static bool is_all_zeros(const char *p, size_t len)
{
    return len > 0 && p[0] == 0 && memcmp(p, p + 1, len - 1) == 0;
}

int delta_write_block(struct delta_writer *w, unsigned disk_index, uint64_t offset, const void *data,
                      uint32_t len, struct err *e)
{
    struct delta_record r = {
        .kind = DELTA_PLAIN, .disk = (uint8_t)disk_index, .len = len, .stored = len, .offset = offset};
    size_t n;

    if (is_all_zeros(data, len)) {
        return delta_write_zero_range(w, disk_index, offset, len, e);
    }
    if (len > DELTA_BLOCK) {
        return err_set(e, RC_BAD_INPUT,
                       "internal error: a changed disk block of %u bytes exceeds the maximum block size",
                       len);
    }
    w->changed += len;
    n = ZSTD_compressCCtx(w->zstd, w->packed, w->packed_size, data, len, ZSTD_LEVEL);
    if (!ZSTD_isError(n) && n < len - len / 16) {
        r.kind = DELTA_ZSTD;
        r.stored = (uint32_t)n;
        data = w->packed;
    }
    return append_record(w, &r, data, e);
}

void delta_get_written_sizes(const struct delta_writer *w, uint64_t *file_bytes, uint64_t *disk_data_bytes)
{
    *file_bytes = (uint64_t)(w->at - w->head_at) + w->out.len;
    *disk_data_bytes = w->changed;
}

int delta_finish_writer(struct delta_writer *w, bool is_last_part, struct err *e)
{
    struct delta_record end = {.kind = DELTA_END, .offset = w->records};
    CLEANUP(buf_fini) struct buf head = BUF_INIT;
    int rc;

    w->head.last = is_last_part;
    (void)delta_encode_record(&w->out, &end, NULL);
    buf_u64(&w->out, delta_extend_running_checksum(w->chain, w->records));
    rc = flush_writer(w, e);
    delta_encode_header(&head, &w->head);
    if (rc == RC_OK) {
        rc = head.failed ? err_set(e, RC_NO_MEMORY, "out of memory")
                         : write_at(w->fd, head.data, head.len, w->head_at, e);
    }
    delta_discard_writer(w);
    return rc;
}

/* ---- reading ---- */

/* A reader treats its input as untrusted, and validates everything before use. */

struct delta_reader {
    int fd;
    struct delta_head head;
    uint8_t *in; /* input buffer of CHUNK bytes; those from `from` up to `to` are unread */
    size_t from, to;
    off_t at; /* file offset of the next read into the buffer */
    ZSTD_DCtx *zstd;
    uint8_t *block;
    uint64_t records, chain;
    unsigned disk; /* extents are sorted: the next cannot start before `disk` and `offset` */
    uint64_t offset;
};

static int fail_damaged(const struct delta_reader *r, const char *reason, struct err *e)
{
    return err_set(e, RC_BAD_INPUT, "the file of changed disk blocks is damaged: %s after %llu records",
                   reason, (unsigned long long)r->records);
}

/* Reads until at least `wanted_bytes` unread bytes are buffered at r->in + r->from. *available_bytes gets the
 * number available, which is less than `wanted_bytes` only at the end of the file. */
static int fill_buffer(struct delta_reader *r, size_t wanted_bytes, size_t *available_bytes, struct err *e)
{
    if (r->to - r->from < wanted_bytes) {
        memmove(r->in, r->in + r->from, r->to - r->from);
        r->to -= r->from;
        r->from = 0;
    }
    while (r->to - r->from < wanted_bytes) {
        ssize_t n = pread(r->fd, r->in + r->to, CHUNK - r->to, r->at);

        if (n < 0 && errno != EINTR) {
            return err_set(e, RC_IO, "cannot read the file of changed disk blocks: %s", strerror(errno));
        }
        if (n == 0) {
            break;
        }
        r->at += n > 0 ? n : 0;
        r->to += n > 0 ? (size_t)n : 0;
    }
    *available_bytes = r->to - r->from;
    return RC_OK;
}

static int fill_buffer_or_fail_at_eof(struct delta_reader *r, size_t wanted_bytes, struct err *e)
{
    size_t have = 0;
    int rc = fill_buffer(r, wanted_bytes, &have, e);

    return rc == RC_OK && have < wanted_bytes ? fail_damaged(r, "unexpected end of file", e) : rc;
}

static int read_delta_header(struct delta_reader *r, struct delta_head *head, struct err *e)
{
    uint32_t version;
    size_t len;
    int rc = fill_buffer_or_fail_at_eof(r, DELTA_PREFIX, e);

    if (rc != RC_OK) {
        return rc;
    }
    len = delta_header_length(r->in, &version);
    if (len > 0 && version > DELTA_VERSION) {
        return err_set(e, RC_REFUSED,
                       "the file of changed disk blocks has format version %u, but clusterd on this host "
                       "supports only versions up to %u",
                       version, DELTA_VERSION);
    }
    if (len == 0 || version == 0) {
        return err_set(e, RC_BAD_INPUT,
                       "the file of changed disk blocks is incomplete or has an unknown format");
    }
    rc = fill_buffer_or_fail_at_eof(r, len, e);
    if (rc == RC_OK && !delta_decode_header(r->in, len, &r->head)) {
        rc = err_set(e, RC_BAD_INPUT, "the file of changed disk blocks has a damaged header");
    }
    r->from = len;
    *head = r->head;
    return rc;
}

int delta_open_reader(struct delta_reader **out, int fd, struct delta_head *head, struct err *e)
{
    struct delta_reader *r = calloc(1, sizeof *r);
    int rc;

    *out = NULL;
    if (r != NULL) {
        r->fd = fd;
        r->in = malloc(CHUNK);
        r->block = malloc(DELTA_BLOCK);
        r->zstd = ZSTD_createDCtx();
    }
    rc = r == NULL || r->in == NULL || r->block == NULL || r->zstd == NULL
             ? err_set(e, RC_NO_MEMORY, "out of memory")
             : read_delta_header(r, head, e);
    if (rc != RC_OK) {
        delta_close_reader(r);
        return rc;
    }
    *out = r;
    return RC_OK;
}

/* Validates a record's fields, before its data is read. */
static bool is_valid_record(const struct delta_reader *r, const struct delta_record *x)
{
    uint64_t size = x->disk < r->head.disks ? r->head.disk[x->disk].size : 0;
    bool in_order = x->disk > r->disk || (x->disk == r->disk && x->offset >= r->offset);
    bool fits = x->len > 0 && x->offset <= size && x->len <= size - x->offset;

    switch (x->kind) {
    case DELTA_ZEROS:
        return in_order && fits && x->stored == 0 && x->len <= DELTA_RUN_MAX;
    case DELTA_PLAIN:
        return in_order && fits && x->stored == x->len && x->len <= DELTA_BLOCK;
    case DELTA_ZSTD:
        return in_order && fits && x->stored < x->len && x->len <= DELTA_BLOCK;
    case DELTA_END:
        return x->disk == 0 && x->len == 0 && x->stored == 0 && x->offset == r->records;
    default:
        return false;
    }
}

/* Checks that the last record is followed by the overall checksum and nothing else. */
static int check_trailer(struct delta_reader *r, struct err *e)
{
    size_t have = 0;
    int rc = fill_buffer(r, 9, &have, e);
    struct rd sum;

    rd_init(&sum, r->in + r->from, have < 8 ? have : 8);
    if (rc == RC_OK && (have != 8 || rd_u64(&sum) != delta_extend_running_checksum(r->chain, r->records))) {
        rc = fail_damaged(r, "invalid trailer", e);
    }
    return rc;
}

static int unpack_record_to_extent(struct delta_reader *r, const struct delta_record *x,
                                   struct delta_extent *out, struct err *e)
{
    const uint8_t *data = r->in + r->from;

    *out = (struct delta_extent){x->disk, x->offset, x->len, x->kind == DELTA_ZEROS, NULL};
    if (x->kind == DELTA_PLAIN) {
        out->data = data;
    } else if (x->kind == DELTA_ZSTD) {
        if (ZSTD_decompressDCtx(r->zstd, r->block, x->len, data, x->stored) != x->len) {
            return fail_damaged(r, "decompression failed", e);
        }
        out->data = r->block;
    }
    r->from += x->stored;
    return 1;
}

int delta_read_next_extent(struct delta_reader *r, struct delta_extent *out, struct err *e)
{
    struct delta_record x;
    const uint8_t *bytes;
    int rc = fill_buffer_or_fail_at_eof(r, DELTA_RECORD, e);

    if (rc != RC_OK) {
        return rc;
    }
    delta_decode_record(r->in + r->from, &x);
    if (!is_valid_record(r, &x)) {
        return fail_damaged(r, "invalid record", e);
    }
    rc = fill_buffer_or_fail_at_eof(r, DELTA_RECORD + x.stored, e);
    if (rc != RC_OK) {
        return rc;
    }
    bytes = r->in + r->from;
    if (!is_record_checksum_ok(bytes, bytes + DELTA_RECORD)) {
        return fail_damaged(r, "checksum mismatch", e);
    }
    r->from += DELTA_RECORD;
    if (x.kind == DELTA_END) {
        return check_trailer(r, e);
    }
    r->disk = x.disk;
    r->offset = x.offset + x.len;
    r->records++;
    r->chain = delta_extend_running_checksum(r->chain, x.sum);
    return unpack_record_to_extent(r, &x, out, e);
}

void delta_close_reader(struct delta_reader *r)
{
    if (r != NULL) {
        (void)ZSTD_freeDCtx(r->zstd);
        free(r->block);
        free(r->in);
        free(r);
    }
}

int delta_verify_file(int fd, struct delta_head *head, struct err *e)
{
    struct delta_reader *r;
    struct delta_extent x;
    int rc = delta_open_reader(&r, fd, head, e);

    while (rc >= RC_OK && r != NULL) {
        rc = delta_read_next_extent(r, &x, e);
        if (rc <= 0) {
            break;
        }
    }
    delta_close_reader(r);
    return rc;
}
