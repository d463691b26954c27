/*
 * cycle_bulk.c - large transfers: the first copy, a resynchronization after the dirty bitmaps were lost, and
 * the backlog after a network outage.
 *
 * The disks are read live instead of at a point in time, so QEMU need not preserve overwritten blocks, and
 * no capture stays open while data is sent. A mark created beforehand records the writes made meanwhile,
 * and the next round of copying sends them. Each block is first compared with the replica's checksum, so
 * an interrupted copy sends nothing twice.
 */
#include "replica/send/cycle_impl.h"

#include <string.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "replica/store/store_bulk.h"

#define ROUNDS      8
#define PROGRESS_MS 2000

static uint64_t disk_block_count(const struct mark_disk *d)
{
    return (d->size + DELTA_BLOCK - 1) / DELTA_BLOCK;
}

static bool has_replica_checksum_for_block(const struct cycle *c, unsigned disk, uint64_t block)
{
    return c->sums > 0 && disk == c->sum_disk && block >= c->sum_first && block < c->sum_first + c->sums;
}

/* Fetches the replica's checksums for the GiB that is read next. */
static int fetch_replica_checksums(struct cycle *c, struct err *e)
{
    const struct capture *k = &c->vm->capture;
    const struct mark_disk *d = &k->disks->disk[k->disk];
    uint64_t first = k->offset / CAPTURE_ZEROS * CYCLE_SUMS, left = disk_block_count(d) - first;
    int rc, waited = 0;

    if (!c->compare || has_replica_checksum_for_block(c, k->disk, k->offset / DELTA_BLOCK)) {
        return RC_OK;
    }
    c->sum_disk = k->disk;
    c->sum_first = first;
    c->sums = left < CYCLE_SUMS ? (size_t)left : CYCLE_SUMS;
    do {
        rc = c->to->target->get_checksums(c->to, d->name, first, c->sums, c->sum, e);
    } while (cycle_wait_if_link_down(c, rc, &waited));
    return rc;
}

static bool checksums_equal(const struct block_sum *a, const struct block_sum *b)
{
    return a->lo == b->lo && a->hi == b->hi;
}

/* Writes to the spool a range of a disk that the replica lacks. During cycle_count_bytes_to_copy(), only
 * counts its bytes. `data` is NULL for zeros. */
static int spool_or_count_missing_range(struct cycle *c, unsigned disk, uint64_t offset, const void *data,
                                        uint64_t len, struct err *e)
{
    const char *bytes = data;

    if (c->counted == NULL) {
        return spool_write_disk_range(&c->spool, disk, offset, data, len, e);
    }
    if (bytes != NULL && (bytes[0] != 0 || memcmp(bytes, bytes + 1, len - 1) != 0)) {
        *c->counted += len;
    }
    return RC_OK;
}

static int spool_zeros_where_replica_has_data(struct cycle *c, unsigned disk, uint64_t offset, uint64_t len,
                                              struct err *e)
{
    static const struct block_sum zeros;
    int rc = RC_OK;

    for (uint64_t at = offset; at < offset + len && rc == RC_OK; at += DELTA_BLOCK) {
        uint64_t left = offset + len - at;

        if (!checksums_equal(&c->sum[at / DELTA_BLOCK - c->sum_first], &zeros)) {
            rc = spool_or_count_missing_range(c, disk, at, NULL, left < DELTA_BLOCK ? left : DELTA_BLOCK, e);
        }
    }
    return rc;
}

/* The capture_take callback of a large transfer: writes a block to the spool unless the replica already
 * has it. Returns 1 to pause reading when the current delta file is full and must be sent, or when more of
 * the replica's checksums must be fetched. */
static int spool_block_if_replica_differs(void *ctx, unsigned disk, uint64_t offset, const void *data,
                                          uint64_t len, struct err *e)
{
    struct cycle *c = ctx;
    uint64_t block = offset / DELTA_BLOCK;
    struct block_sum here;

    if (spool_current_part_is_full(&c->spool) ||
        (c->compare && !has_replica_checksum_for_block(c, disk, block))) {
        return 1;
    }
    cycle_signal_alive(c);
    c->news->bytes += len;
    if (!c->compare) { /* skip zeros: a new replica is all zeros already */
        return data != NULL ? spool_or_count_missing_range(c, disk, offset, data, len, e) : RC_OK;
    }
    if (data == NULL) {
        return spool_zeros_where_replica_has_data(c, disk, offset, len, e);
    }
    here = compute_block_checksum(data, len);
    return checksums_equal(&here, &c->sum[block - c->sum_first])
               ? RC_OK
               : spool_or_count_missing_range(c, disk, offset, data, len, e);
}

/* Continues reading the disks. Returns 1 if take() has paused that, 0 at the end of the disks, or an error
 * code. */
static int read_next_part_of_disks(struct cycle *c, capture_take *take, struct err *e)
{
    struct capture *k = &c->vm->capture;
    int rc = capture_begin_disk_export(k, e), ended;

    if (rc != RC_OK) {
        return rc;
    }
    k->point = 0; /* the mark now exists, so later reads must not create it again */
    rc = capture_read_disks(k, take, c, e);
    ended = capture_end_disk_export(k, rc >= RC_OK ? e : NULL);
    return rc >= RC_OK && ended != RC_OK ? ended : rc;
}

/* Makes the next read of the live disks start at the beginning of the first disk. That read first creates
 * the mark with the number `mark_to_create`, unless it is 0. */
static void restart_reading_at_first_disk(struct cycle *c, uint64_t mark_to_create)
{
    struct capture *k = &c->vm->capture;

    k->since = c->since;
    k->point = mark_to_create;
    k->moment = false;
    k->freeze = NULL;
    k->disk = 0;
    k->offset = 0;
    c->sums = 0;
}

/* Returns like read_next_part_of_disks(). */
static int compare_next_part_with_replica(struct cycle *c, struct err *e)
{
    int rc = fetch_replica_checksums(c, e);

    return rc != RC_OK ? rc : read_next_part_of_disks(c, spool_block_if_replica_differs, e);
}

int cycle_count_bytes_to_copy(struct cycle *c, uint64_t *bytes, struct err *e)
{
    int rc;

    *bytes = 0;
    c->counted = bytes;
    c->compare = c->there.coming > 0 || c->there.newest > 0;
    restart_reading_at_first_disk(c, 0);
    do {
        rc = compare_next_part_with_replica(c, e);
    } while (rc == 1);
    c->counted = NULL;
    return rc;
}

static void record_copy_progress(struct cycle *c)
{
    c->figures.copied_bytes = (int64_t)c->news->bytes;
    c->figures.copy_bytes = (int64_t)c->news->of;
    replica_stats_write(&c->figures, c->spool.folder, c->spool.backup);
}

static int collect_block_for_backup(void *ctx, unsigned disk, uint64_t offset, const void *data, uint64_t len,
                                    struct err *e)
{
    struct cycle *c = ctx;

    (void)e;
    if (!store_bulk_add(c->bulk, &(struct delta_extent){disk, offset, (uint32_t)len, data == NULL, data})) {
        return 1;
    }
    cycle_signal_alive(c);
    c->news->bytes += len;
    c->bytes += data != NULL ? len : 0;
    return RC_OK;
}

static int copy_batches_to_backup(struct cycle *c, struct err *e)
{
    int64_t recorded_ms = 0;
    int rc;

    do {
        rc = read_next_part_of_disks(c, collect_block_for_backup, e);
        if (rc < RC_OK) {
            return rc;
        }
        if (store_bulk_write(c->bulk, e) != RC_OK ||
            (c->to->between_batches != NULL && c->to->between_batches(c->to, e) != RC_OK)) {
            return e->rc;
        }
        if (monotonic_ms() - recorded_ms >= PROGRESS_MS) {
            record_copy_progress(c);
            recorded_ms = monotonic_ms();
        }
    } while (rc == 1);
    return RC_OK;
}

/* An empty delta creates the incomplete point, whose images then get the data. */
static int copy_directly_to_backup(struct cycle *c, struct err *e)
{
    int rc, closed;

    c->to->compares_all = c->since == 0;
    if (spool_finish_delta_part(&c->spool, false, e) != RC_OK ||
        cycle_send_spooled_files(c, false, e) != RC_OK) {
        return e->rc;
    }
    c->bulk = store_bulk_new(c->to->site->folder, c->there.coming, c->compare, c->spool.part);
    if (c->bulk == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = copy_batches_to_backup(c, e);
    closed = store_bulk_close(STEAL(c->bulk), rc == RC_OK ? e : NULL);
    return rc != RC_OK ? rc : closed;
}

static int run_bulk_copy_round(struct cycle *c, struct err *e)
{
    uint64_t mark = cycle_allocate_number(c);
    int rc, sent = RC_OK;

    restart_reading_at_first_disk(c, mark);
    rc = cycle_build_delta_head(c, cycle_allocate_number(c),
                                /* A new point number, not the mark's. A later capture completes the point. */
                                e);
    if (rc != RC_OK) {
        return rc;
    }
    spool_begin_delta(&c->spool, &c->head);
    if (cycle_is_backup(c)) {
        rc = copy_directly_to_backup(c, e);
        c->since = mark;
        return rc;
    }
    do {
        rc = send_check_not_stopped(c->to, e);
        if (rc == RC_OK) {
            rc = compare_next_part_with_replica(c, e);
        }
        if (c->spool.out != NULL && (rc == 0 || spool_current_part_is_full(&c->spool))) {
            sent = spool_finish_delta_part(&c->spool, false, e);
            sent = sent == RC_OK ? cycle_send_spooled_files(c, true, e) : sent;
            record_copy_progress(c);
        }
    } while (rc == 1 && sent == RC_OK);
    c->since = mark;
    return rc < RC_OK ? rc : sent;
}

int cycle_run_bulk_copy(struct cycle *c, struct err *e)
{
    struct mark_disks *d = &c->vm->disks;
    uint64_t left = UINT64_MAX, before;
    int rc = RC_OK;

    if (!c->news->may_copy) {
        return err_set(
            e, RC_BUSY,
            "the full copy of this VM's disks is waiting for the full copies of other VMs to finish");
    }
    c->base = c->there.coming > 0 ? c->there.coming : c->there.newest;
    if (c->has_new_key && c->there.newest > 0) {
        c->base = 0; /* new images, so that the old ones are deleted when their points expire */
    }
    c->compare = c->base > 0;
    c->news->copying = true;
    for (int i = 0; i < ROUNDS && rc == RC_OK && left > c->large / 4; i++) {
        c->news->bytes = 0;
        c->news->of = c->since == 0 ? marks_total_disk_size(d) : marks_dirty_bytes(d, c->since);
        before = left;
        rc = run_bulk_copy_round(c, e);
        rc = rc == RC_OK ? marks_query_dirty_bitmaps(&c->vm->qmp, d, e) : rc;
        c->compare = false; /* later rounds send only newly written blocks, so they skip the checksums */
        left = marks_dirty_bytes(d, c->since);
        if (left > before / 2) {
            break; /* no gain from more rounds: the guest writes about as fast as the network sends */
        }
    }
    return rc;
}
