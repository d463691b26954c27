/* The format is specified in QEMU's docs/interop/qcow2.txt. */
#include "disk/qcow2_walk.h"

#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/copy_data.h"

#define MAGIC         0x514649fbu
#define HEADER_SIZE   104
#define TABLE_MAX     (64u << 20) /* QEMU's limit for its largest table */
#define SNAPSHOTS_MAX 65536
#define SNAPSHOT_SIZE 40 /* fixed part of a snapshot table entry */
#define BITMAP_SIZE   24 /* fixed part of a bitmap directory entry */
#define EXT_BITMAPS   0x23852875u
#define OFFSET_MASK   UINT64_C(0x00fffffffffffe00)
#define COMPRESSED    (UINT64_C(1) << 62)
#define EXTENDED_L2   (UINT64_C(1) << 4)
/* Bit 0: dirty; bit 3: compression type. */
#define KNOWN_INCOMPATIBLE (UINT64_C(1) | UINT64_C(1) << 3 | EXTENDED_L2)
#define KNOWN_AUTOCLEAR    UINT64_C(1) /* bitmaps */

struct pass {
    struct qcow2_walk *w;
    const struct range *written; /* the ranges that the guest wrote, from the walk's position onwards */
    size_t left;
    uint64_t cluster;
    unsigned entry_size;  /* bytes per L2 table entry */
    struct range pending; /* collects adjacent file ranges for a single call of visit() */
    struct err *e;
};

static uint64_t read_big_endian(const uint8_t *p, unsigned bytes)
{
    uint64_t v = 0;

    while (bytes-- > 0) {
        v = v << 8 | *p++;
    }
    return v;
}

static uint64_t align_to_8(uint64_t size)
{
    return (size + 7) & ~UINT64_C(7);
}

static int fail_corrupt_metadata(const struct pass *p)
{
    return err_set(p->e, RC_CORRUPT, "the qcow2 metadata of '%s' is invalid", p->w->path);
}

/* Reads len bytes of the file at offset `at`. The caller must free *out, even after a failure. */
static int read_metadata(const struct pass *p, uint64_t at, uint64_t len, uint8_t **out)
{
    uint64_t skip = at % COPY_ALIGN, size = (skip + len) / COPY_ALIGN * COPY_ALIGN + COPY_ALIGN;

    *out = NULL;
    if (len > TABLE_MAX || at > OFFSET_MASK) {
        (void)fail_corrupt_metadata(p);
        return RC_CORRUPT;
    }
    *out = aligned_alloc(COPY_ALIGN, size);
    if (*out == NULL) {
        (void)err_set(p->e, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    if (copy_pread_with_zero_padding(p->w->fd, *out, skip + len == size - COPY_ALIGN ? skip + len : size,
                                     at - skip) < 0) {
        (void)err_set(p->e, RC_IO, "cannot read '%s': %s", p->w->path, strerror(errno));
        return RC_IO;
    }
    memmove(*out, *out + skip, len);
    return RC_OK;
}

static int visit_pending_range(struct pass *p)
{
    struct range part = p->pending;

    p->pending = (struct range){0, 0};
    return p->w->begun && part.end > part.at ? p->w->visit(p->w->ctx, part, p->e) : RC_OK;
}

static int add_file_range_to_visit(struct pass *p, uint64_t at, uint64_t len)
{
    int rc = RC_OK;

    if (at != p->pending.end) {
        rc = visit_pending_range(p);
        p->pending.at = at;
    }
    p->pending.end = at + len;
    return rc;
}

/* Adds to the file ranges to copy again: the table of n qcow2 cluster offsets at offset `table_offset`, and
 * the clusters that it points to. */
static int add_offset_table_and_its_clusters(struct pass *p, uint64_t table_offset, uint64_t n_entries)
{
    AUTO_FREE uint8_t *table = NULL;
    int rc = read_metadata(p, table_offset, n_entries * 8, &table);

    rc = rc == RC_OK ? add_file_range_to_visit(p, table_offset, n_entries * 8) : rc;
    for (uint64_t i = 0; rc == RC_OK && i < n_entries; i++) {
        uint64_t cluster = read_big_endian(table + i * 8, 8) & OFFSET_MASK;

        rc = cluster != 0 ? add_file_range_to_visit(p, cluster, p->cluster) : RC_OK;
    }
    return rc;
}

/* ---- guest data ---- */

static bool has_guest_written_to_cluster(struct pass *p, uint64_t guest_offset)
{
    while (p->left > 0 && p->written->end <= guest_offset) {
        p->written++;
        p->left--;
    }
    return p->left > 0 && p->written->at < guest_offset + p->cluster;
}

static int add_data_cluster_range(struct pass *p, uint64_t l2_entry)
{
    if ((l2_entry & COMPRESSED) != 0) { /* compressed data may span two clusters */
        return add_file_range_to_visit(p, l2_entry & ((UINT64_C(1) << (70 - p->w->cluster_bits)) - 1),
                                       2 * p->cluster);
    }
    return (l2_entry & OFFSET_MASK) != 0 ? add_file_range_to_visit(p, l2_entry & OFFSET_MASK, p->cluster)
                                         : RC_OK;
}

static int walk_l2_table(struct pass *p, size_t l1_index, uint64_t table_offset)
{
    uint64_t entries = p->cluster / p->entry_size;
    AUTO_FREE uint8_t *before = STEAL(p->w->l2[l1_index]);
    int rc;

    if (table_offset == 0) {
        return RC_OK;
    }
    rc = read_metadata(p, table_offset, p->cluster, &p->w->l2[l1_index]);
    rc = rc == RC_OK ? add_file_range_to_visit(p, table_offset, p->cluster) : rc;
    for (uint64_t i = 0; rc == RC_OK && i < entries; i++) {
        const uint8_t *entry = p->w->l2[l1_index] + i * p->entry_size;

        if (has_guest_written_to_cluster(p, (l1_index * entries + i) * p->cluster) || before == NULL ||
            memcmp(entry, before + i * p->entry_size, p->entry_size) != 0) {
            rc = add_data_cluster_range(p, read_big_endian(entry, 8));
        }
    }
    return rc;
}

static int check_l2_tables_within_limit(const struct pass *p, const uint8_t *l1, size_t n)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < n; i++) {
        bytes += (read_big_endian(l1 + i * 8, 8) & OFFSET_MASK) != 0 ? p->cluster : 0;
    }
    return bytes <= p->w->most_l2_bytes
               ? RC_OK
               : err_set(p->e, RC_REFUSED, "'%s' has too much qcow2 metadata to compare", p->w->path);
}

static int walk_l1_table(struct pass *p, uint64_t at, size_t n)
{
    struct qcow2_walk *w = p->w;
    AUTO_FREE uint8_t *l1 = NULL;
    int rc = read_metadata(p, at, (uint64_t)n * 8, &l1);

    rc = rc == RC_OK && !w->begun && w->most_l2_bytes != 0 ? check_l2_tables_within_limit(p, l1, n) : rc;
    if (rc == RC_OK && n > w->tables) {
        uint8_t **more = reallocarray(w->l2, n, sizeof *more);

        if (more == NULL) {
            return err_set(p->e, RC_NO_MEMORY, "out of memory");
        }
        memset(more + w->tables, 0, (n - w->tables) * sizeof *more);
        w->l2 = more;
        w->tables = n;
    }
    rc = rc == RC_OK ? add_file_range_to_visit(p, at, (uint64_t)n * 8) : rc;
    for (size_t i = 0; rc == RC_OK && i < w->tables; i++) {
        rc = walk_l2_table(p, i, i < n ? read_big_endian(l1 + i * 8, 8) & OFFSET_MASK : 0);
    }
    return rc;
}

/* ---- snapshots and bitmaps ---- */

/* Adds the snapshot table to the file ranges to copy again. Fails if the table has changed since the
 * previous walk, because a new snapshot might own qcow2 clusters that no walk has seen. */
static int add_and_verify_snapshot_table(struct pass *p, uint64_t at, uint64_t n_snapshots)
{
    struct hash all = {0, 0};
    int rc = n_snapshots <= SNAPSHOTS_MAX ? RC_OK : fail_corrupt_metadata(p);

    for (uint64_t i = 0; rc == RC_OK && i < n_snapshots; i++) {
        AUTO_FREE uint8_t *entry = NULL;

        rc = read_metadata(p, at, SNAPSHOT_SIZE, &entry);
        if (rc == RC_OK) {
            uint64_t size = align_to_8(SNAPSHOT_SIZE + read_big_endian(entry + 12, 2) +
                                       read_big_endian(entry + 14, 2) + read_big_endian(entry + 36, 4));

            /* The hash covers the snapshot's L1 offset and timestamp. */
            all = hash_bytes(all, entry, SNAPSHOT_SIZE - 4);
            rc = add_file_range_to_visit(p, at, size);
            at += size;
        }
    }
    if (rc == RC_OK && p->w->begun && !hash_eq(all, p->w->snapshots)) {
        return err_set(p->e, RC_REFUSED, "a snapshot in '%s' was created or deleted during the copy",
                       p->w->path);
    }
    p->w->snapshots = all;
    return rc;
}

static int add_dirty_bitmap_ranges(struct pass *p, uint64_t directory_offset, uint64_t directory_size)
{
    AUTO_FREE uint8_t *directory = NULL;
    int rc = read_metadata(p, directory_offset, directory_size, &directory);

    rc = rc == RC_OK ? add_file_range_to_visit(p, directory_offset, directory_size) : rc;
    for (uint64_t i = 0; rc == RC_OK && i + BITMAP_SIZE <= directory_size;) {
        const uint8_t *entry = directory + i;

        rc = add_offset_table_and_its_clusters(p, read_big_endian(entry, 8), read_big_endian(entry + 8, 4));
        i += align_to_8(BITMAP_SIZE + read_big_endian(entry + 18, 2) + read_big_endian(entry + 20, 4));
    }
    return rc;
}

static int walk_header_extensions(struct pass *p, uint64_t at)
{
    AUTO_FREE uint8_t *first = NULL;
    int rc = read_metadata(p, 0, p->cluster, &first);

    for (; rc == RC_OK && at + 8 + 24 <= p->cluster && read_big_endian(first + at, 4) != 0;
         at += 8 + align_to_8(read_big_endian(first + at + 4, 4))) {
        if (read_big_endian(first + at, 4) == EXT_BITMAPS) {
            return add_dirty_bitmap_ranges(p, read_big_endian(first + at + 24, 8),
                                           read_big_endian(first + at + 16, 8));
        }
    }
    return rc;
}

/* ---- the whole file ---- */

static int check_header(struct pass *p, const uint8_t *header)
{
    uint64_t version = read_big_endian(header + 4, 4), bits = read_big_endian(header + 20, 4),
             incompatible = version == 3 ? read_big_endian(header + 72, 8) : 0;

    if (read_big_endian(header, 4) != MAGIC || bits < 9 || bits > 21 ||
        (p->w->begun && bits != p->w->cluster_bits)) {
        (void)fail_corrupt_metadata(p);
        return RC_CORRUPT;
    }
    p->w->cluster_bits = (unsigned)bits;
    p->cluster = UINT64_C(1) << bits;
    p->entry_size = (incompatible & EXTENDED_L2) != 0 ? 16 : 8;
    if ((version != 2 && version != 3) || read_big_endian(header + 32, 4) != 0 ||
        (incompatible & ~KNOWN_INCOMPATIBLE) != 0 ||
        (version == 3 && (read_big_endian(header + 88, 8) & ~KNOWN_AUTOCLEAR) != 0)) {
        return err_set(p->e, RC_REFUSED, "'%s' uses an unsupported qcow2 feature", p->w->path);
    }
    return RC_OK;
}

int qcow2_walk_changed_ranges(struct qcow2_walk *w, const struct range *guest_writes, size_t n, struct err *e)
{
    struct pass p = {.w = w, .written = guest_writes, .left = n, .e = e};
    AUTO_FREE uint8_t *h = NULL;
    int rc = read_metadata(&p, 0, HEADER_SIZE, &h);

    rc = rc == RC_OK ? check_header(&p, h) : rc;
    rc = rc == RC_OK ? add_file_range_to_visit(&p, 0, p.cluster) : rc;
    rc = rc == RC_OK
             ? add_and_verify_snapshot_table(&p, read_big_endian(h + 64, 8), read_big_endian(h + 60, 4))
             : rc;
    rc = rc == RC_OK ? walk_l1_table(&p, read_big_endian(h + 40, 8), read_big_endian(h + 36, 4)) : rc;
    rc = rc == RC_OK ? add_offset_table_and_its_clusters(&p, read_big_endian(h + 48, 8),
                                                         read_big_endian(h + 56, 4) * p.cluster / 8)
                     : rc; /* refcount table */
    rc = rc == RC_OK && read_big_endian(h + 4, 4) == 3
             ? walk_header_extensions(&p, read_big_endian(h + 100, 4))
             : rc;
    rc = rc == RC_OK ? visit_pending_range(&p) : rc;
    w->begun = true;
    return rc;
}

void qcow2_walk_fini(struct qcow2_walk *w)
{
    for (size_t i = 0; i < w->tables; i++) {
        free(w->l2[i]);
    }
    free(w->l2);
    w->l2 = NULL;
    w->tables = 0;
}
