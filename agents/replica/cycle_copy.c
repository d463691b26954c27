/*
 * cycle_copy.c - the large transfers: the first copy, what has to be compared because its marks are lost, and
 * what has come together while the line was down.
 *
 * The disks are read as the VM runs, so QEMU puts nothing aside, and holds nothing while a part crosses the
 * line. What is written meanwhile has a mark that was made before, and comes in the next round. Each block is
 * compared with the other site's checksum first: a copy that was interrupted sends nothing twice.
 */
#include "replica/cycle_impl.h"

#include <string.h>

#include "common/rc.h"

#define ROUNDS 8

static uint64_t blocks_of(const struct mark_disk *d)
{
    return (d->size + DELTA_BLOCK - 1) / DELTA_BLOCK;
}

static bool has_sums(const struct cycle *c, unsigned disk, uint64_t block)
{
    return c->sums > 0 && disk == c->sum_disk && block >= c->sum_first && block < c->sum_first + c->sums;
}

/* The other site's checksums of the GiB that is read next. */
static int fetch_sums(struct cycle *c, struct err *e)
{
    const struct capture *k = &c->vm->capture;
    const struct mark_disk *d = &k->disks->disk[k->disk];
    uint64_t first = k->offset / CAPTURE_ZEROS * CYCLE_SUMS, left = blocks_of(d) - first;
    int rc, waited = 0;

    if (!c->compare || has_sums(c, k->disk, k->offset / DELTA_BLOCK)) {
        return RC_OK;
    }
    c->sum_disk = k->disk;
    c->sum_first = first;
    c->sums = left < CYCLE_SUMS ? (size_t)left : CYCLE_SUMS;
    do {
        rc = send_sums(c->to, d->name, first, c->sums, c->sum, e);
    } while (cycle_waits(c, rc, &waited));
    return rc;
}

static bool is_same(const struct block_sum *a, const struct block_sum *b)
{
    return a->lo == b->lo && a->hi == b->hi;
}

/* A piece that the other side lacks. data: NULL for zeros. */
static int put(struct cycle *c, unsigned disk, uint64_t offset, const void *data, uint64_t len, struct err *e)
{
    const char *bytes = data;

    if (c->counted == NULL) {
        return spool_put(&c->spool, disk, offset, data, len, e);
    }
    if (bytes != NULL && (bytes[0] != 0 || memcmp(bytes, bytes + 1, len - 1) != 0)) {
        *c->counted += len;
    }
    return RC_OK;
}

static int compare_zeros(struct cycle *c, unsigned disk, uint64_t offset, uint64_t len, struct err *e)
{
    static const struct block_sum zeros;
    int rc = RC_OK;

    for (uint64_t at = offset; at < offset + len && rc == RC_OK; at += DELTA_BLOCK) {
        uint64_t left = offset + len - at;

        if (!is_same(&c->sum[at / DELTA_BLOCK - c->sum_first], &zeros)) {
            rc = put(c, disk, at, NULL, left < DELTA_BLOCK ? left : DELTA_BLOCK, e);
        }
    }
    return rc;
}

/* 1: the line is needed first, for a part that is full or for checksums. */
static int compare(void *ctx, unsigned disk, uint64_t offset, const void *data, uint64_t len, struct err *e)
{
    struct cycle *c = ctx;
    uint64_t block = offset / DELTA_BLOCK;
    struct block_sum here;

    if (spool_is_full(&c->spool) || (c->compare && !has_sums(c, disk, block))) {
        return 1;
    }
    cycle_moves(c);
    c->news->bytes += len;
    if (!c->compare) { /* a new replica has zeros everywhere */
        return data != NULL ? put(c, disk, offset, data, len, e) : RC_OK;
    }
    if (data == NULL) {
        return compare_zeros(c, disk, offset, len, e);
    }
    here = block_sum(data, len);
    return is_same(&here, &c->sum[block - c->sum_first]) ? RC_OK : put(c, disk, offset, data, len, e);
}

/* Reads on until the line is needed (1), or to the end (0). */
static int read_part(struct cycle *c, struct err *e)
{
    struct capture *k = &c->vm->capture;
    int rc = capture_begin(k, e), ended;

    if (rc != RC_OK) {
        return rc;
    }
    k->point = 0; /* the mark is made */
    rc = capture_read(k, compare, c, e);
    ended = capture_end(k, rc >= RC_OK ? e : NULL);
    return rc >= RC_OK && ended != RC_OK ? ended : rc;
}

/* The next read starts at the first disk and makes this mark (0: none). */
static void rewind_disks(struct cycle *c, uint64_t mark)
{
    struct capture *k = &c->vm->capture;

    k->since = c->since;
    k->point = mark;
    k->moment = false;
    k->freeze = NULL;
    k->disk = 0;
    k->offset = 0;
    c->sums = 0;
}

int cycle_count(struct cycle *c, uint64_t *bytes, struct err *e)
{
    int rc;

    *bytes = 0;
    c->counted = bytes;
    c->compare = c->there.coming > 0 || c->there.newest > 0;
    rewind_disks(c, 0);
    do {
        rc = fetch_sums(c, e);
        rc = rc == RC_OK ? read_part(c, e) : rc;
    } while (rc == 1);
    c->counted = NULL;
    return rc;
}

static int copy_round(struct cycle *c, struct err *e)
{
    uint64_t mark = cycle_number(c);
    int rc, sent = RC_OK;

    rewind_disks(c, mark);
    rc = cycle_head(c, cycle_number(c),
                    e); /* not the mark's: the point is whole after the moment at the end */
    if (rc != RC_OK) {
        return rc;
    }
    spool_begin(&c->spool, &c->head);
    do {
        rc = fetch_sums(c, e);
        rc = rc == RC_OK ? read_part(c, e) : rc;
        if (c->spool.out != NULL && (rc == 0 || spool_is_full(&c->spool))) {
            sent = spool_finish(&c->spool, false, e);
            sent = sent == RC_OK ? cycle_send(c, true, e) : sent;
            c->figures.copied_bytes = (int64_t)c->news->bytes;
            c->figures.copy_bytes = (int64_t)c->news->of;
            figures_write(&c->figures, c->spool.folder, c->spool.backup);
        }
    } while (rc == 1 && sent == RC_OK);
    c->since = mark;
    return rc < RC_OK ? rc : sent;
}

int cycle_copy(struct cycle *c, struct err *e)
{
    struct mark_disks *d = &c->vm->disks;
    uint64_t left = UINT64_MAX, before;
    int rc = RC_OK;

    if (!c->news->may_copy) {
        return err_set(e, RC_BUSY, "other VMs read all of their disks now");
    }
    c->base = c->there.coming > 0 ? c->there.coming : c->there.newest;
    c->compare = c->base > 0;
    c->news->copying = true;
    for (int i = 0; i < ROUNDS && rc == RC_OK && left > c->large / 4; i++) {
        c->news->bytes = 0;
        c->news->of = c->since == 0 ? marks_size(d) : marks_dirty(d, c->since);
        before = left;
        rc = copy_round(c, e);
        rc = rc == RC_OK ? marks_look(&c->vm->qmp, d, e) : rc;
        c->compare = false; /* what was written since is new there */
        left = marks_dirty(d, c->since);
        if (left > before / 2) {
            break; /* the guest writes as fast as the line takes it */
        }
    }
    return rc;
}
