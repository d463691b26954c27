#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/virt.h"
#include "base/freeze.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "common/units.h"
#include "move/last_cycle.h"
#include "common/clock.h"
#include "replica/send/cycle_impl.h"
#include "replica/send/source.h"
#include "replica/store/store_bulk.h"
#include "vm/image_marks.h"
#include "volume/volume.h"

#define TAG_MAX   64
#define PATIENT_S 300
#define AGAIN_S   5

/*
 * Returns a number that no point or mark has used. It is the current time, so that numbers increase across
 * all nodes, but always exceeds the previous number in case a clock has gone back.
 */
static uint64_t allocate_recovery_point_number(struct cycle *c)
{
    uint64_t now = (uint64_t)realtime_ms();

    c->number = now > c->number ? now : c->number + 1;
    return c->number;
}

static bool is_backup(const struct cycle *c)
{
    return c->to != NULL && c->to->backup;
}

static void add_disk_to_delta_header(struct delta_head *h, const char *name, uint64_t size)
{
    (void)snprintf(h->disk[h->disks].name, sizeof h->disk[h->disks].name, "%s", name);
    h->disk[h->disks++].size = size;
}

/* Fills in the delta header for a new point, and reads the VM's firmware state. */
static int build_delta_head(struct cycle *c, uint64_t point, struct err *e)
{
    const struct mark_disks *d = &c->vm->disks;
    int rc;

    firmware_disks_fini(&c->firmware);
    rc = firmware_disks_read(&c->firmware, c->vm->xml, e);
    if (rc == RC_OK && d->disks + c->firmware.disks > DELTA_DISKS_MAX) {
        rc = err_set(e, RC_REFUSED,
                     "cannot replicate or back up more than %u disks per VM; UEFI variables and TPM state "
                     "count as disks",
                     DELTA_DISKS_MAX);
    }
    if (rc != RC_OK) {
        return rc;
    }
    memset(&c->head, 0, sizeof c->head);
    c->head.point = point;
    c->head.base = c->base;
    c->head.time_ms = realtime_ms();
    for (unsigned i = 0; i < d->disks; i++) {
        add_disk_to_delta_header(&c->head, d->disk[i].name, d->disk[i].size);
    }
    for (unsigned i = 0; i < c->firmware.disks; i++) {
        add_disk_to_delta_header(&c->head, c->firmware.disk[i].name, c->firmware.disk[i].data.len);
    }
    (void)snprintf(c->head.xml, sizeof c->head.xml, "%s", c->vm->xml);
    return RC_OK;
}

/* ---- sending ---- */

/* Signals progress, so that the cycle is not killed as hung. */
static void signal_task_alive(const struct cycle *c)
{
    if (c->to != NULL && c->to->alive != NULL) {
        c->to->alive();
    }
}

/* If `rc` is a connection failure, sleeps and returns true so that the caller retries, for up to PATIENT_S
 * in total. This lets a large transfer survive an outage of several minutes. *waited counts the seconds,
 * and must start at 0. */
static bool sleep_before_retry_if_link_down(const struct cycle *c, int rc, int *seconds_waited)
{
    if (!wire_is_down(rc) || *seconds_waited >= PATIENT_S || send_check_not_stopped(c->to, NULL) != RC_OK) {
        return false;
    }
    signal_task_alive(c);
    (void)sleep(AGAIN_S);
    *seconds_waited += AGAIN_S;
    return true;
}

static int send_delta_with_retry(struct cycle *c, int fd, bool wait_out_outage, struct err *e)
{
    int rc, waited = 0;

    do {
        rc = send_delta(c->to, fd, &c->head, NULL, NULL, e);
    } while (wait_out_outage && sleep_before_retry_if_link_down(c, rc, &waited));
    return rc;
}

static void record_delta_sent(struct cycle *c)
{
    if (c->head.point < c->there.newest) {
        return; /* a stale delta from this host's spool: another host has sent newer points since */
    }
    if (c->head.last) {
        c->there.newest = c->base = c->head.point;
        c->there.coming = 0;
        c->figures.point_ms = c->news->point_ms = c->head.time_ms;
        c->figures.disk_bytes = (int64_t)marks_total_disk_size(&c->vm->disks);
    } else {
        c->there.coming = c->base = c->head.point;
    }
    c->there.there = true;
}

/* Sends all spooled files in order. With `wait_out_outage`, waits out a network outage of up to PATIENT_S. */
static int send_spooled_files(struct cycle *c, bool wait_out_outage, struct err *e)
{
    int fd, rc;

    while ((rc = spool_open_oldest_delta(&c->spool, &c->head, &fd, e)) == RC_OK) {
        off_t size = lseek(fd, 0, SEEK_END);

        rc = send_delta_with_retry(c, fd, wait_out_outage, e);
        (void)close(fd);
        if (rc != RC_OK) {
            return rc;
        }
        c->bytes += size > 0 ? (uint64_t)size : 0;
        spool_remove_sent_delta(&c->spool, &c->head);
        record_delta_sent(c);
    }
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

/* ---- capturing a point ---- */

static int spool_disk_range(void *ctx, unsigned disk, uint64_t offset, const void *data, uint64_t len,
                            struct err *e)
{
    struct cycle *c = ctx;

    signal_task_alive(c);
    return spool_write_disk_range(&c->spool, disk, offset, data, len, e);
}

/* True if the guest's file systems should be frozen for this point. That needs a guest agent, and is done
 * only for points that will be kept: a backup, or the first point of each hour. */
static bool should_freeze_guest(const struct cycle *c)
{
    return c->vm->agent &&
           (is_backup(c) || store_times_in_different_hours(c->figures.point_ms, realtime_ms()));
}

/* The firmware state is small, so it is sent in full with each point. */
static int spool_firmware_state(struct cycle *c, struct err *e)
{
    int rc = RC_OK;

    for (unsigned i = 0; i < c->firmware.disks; i++) {
        const struct buf *data = &c->firmware.disk[i].data;

        for (size_t at = 0; at < data->len && rc == RC_OK; at += DELTA_BLOCK) {
            rc = spool_write_disk_range(&c->spool, c->vm->disks.disks + i, at, data->data + at, DELTA_BLOCK,
                                        e);
        }
    }
    return rc;
}

static int finish_recovery_point(struct cycle *c, struct err *e)
{
    int rc = spool_firmware_state(c, e);

    if (rc == RC_OK && c->to != NULL && c->to->stayed_off != NULL && !c->to->stayed_off(c->to)) {
        rc = err_set(e, RC_BUSY, "the VM may have been started while its disks were being read");
    }
    return rc == RC_OK ? spool_finish_delta_part(&c->spool, true, e) : rc;
}

/* Writes to the spool all changes since the mark c->since, as they were at one instant on all disks. */
static int capture_consistent_disk_changes(struct cycle *c, struct err *e)
{
    struct freeze freeze = {.uuid = c->to != NULL ? c->to->vm->uuid : ""};
    struct capture *k = &c->vm->capture;
    int rc, ended;

    k->since = c->since;
    k->point = allocate_recovery_point_number(c);
    k->moment = true;
    k->disk = 0;
    k->offset = 0;
    k->freeze = should_freeze_guest(c) ? freeze_or_thaw_guest : NULL;
    k->ctx = &freeze;
    rc = capture_begin_disk_export(k, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = build_delta_head(c, k->point, e);
    c->head.quiesced = freeze.held;
    spool_begin_delta(&c->spool, &c->head);
    rc = rc == RC_OK ? capture_read_disks(k, spool_disk_range, c, e) : rc;
    ended = capture_end_disk_export(k, rc == RC_OK ? e : NULL);
    rc = rc == RC_OK ? ended : rc;
    return rc == RC_OK ? finish_recovery_point(c, e) : rc;
}

/*
 * Creates a point without reading the disks, which is possible if nothing was written since the last
 * point. Returns 1 on success, 0 if the guest has written meanwhile, or a negative error code.
 */
static int try_make_empty_recovery_point(struct cycle *c, struct err *e)
{
    struct capture *k = &c->vm->capture;
    struct json_object *steps = json_object_new_array();
    uint64_t point = allocate_recovery_point_number(c);
    int rc;

    marks_add_bitmap_create_actions(k->disks, c->since, point, steps);
    rc = qmp_call(k->qmp, "transaction", qmp_build_object("actions:o", steps), NULL, e);
    rc = rc == RC_OK ? marks_query_dirty_bitmaps(k->qmp, k->disks, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    if (marks_dirty_bytes(k->disks, c->since) > marks_dirty_bytes(k->disks, point)) {
        return marks_merge_dirty_bitmaps(k->qmp, k->disks, c->since, e);
    }
    rc = build_delta_head(c, point, e);
    spool_begin_delta(&c->spool, &c->head);
    return rc == RC_OK ? 1 : rc;
}

static int make_recovery_point(struct cycle *c, bool nothing_written, struct err *e)
{
    int rc = nothing_written ? try_make_empty_recovery_point(c, e) : 0;

    return rc == 0 ? capture_consistent_disk_changes(c, e) : rc == 1 ? finish_recovery_point(c, e) : rc;
}

/* ---- large transfers ---- */

/*
 * Large transfers are the first copy, a resynchronization after the dirty bitmaps were lost, and the
 * backlog after a network outage.
 *
 * The disks are read live instead of at a point in time, so QEMU need not preserve overwritten blocks, and
 * no capture stays open while data is sent. A mark created beforehand records the writes made meanwhile,
 * and the next round of copying sends them. Each block is first compared with the replica's checksum, so
 * an interrupted copy sends nothing twice.
 */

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
        rc = send_block_checksums_request(c->to, d->name, first, c->sums, c->sum, e);
    } while (sleep_before_retry_if_link_down(c, rc, &waited));
    return rc;
}

static bool checksums_equal(const struct block_sum *a, const struct block_sum *b)
{
    return a->lo == b->lo && a->hi == b->hi;
}

/* Writes to the spool a range of a disk that the replica lacks. During count_bytes_to_copy(), only counts
 * its bytes. `data` is NULL for zeros. */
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
    signal_task_alive(c);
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

/* Counts the bytes that run_bulk_disk_copy() would send. Reads all disks but writes nothing. c->since must be
 * 0. */
static int count_bytes_to_copy(struct cycle *c, uint64_t *bytes, struct err *e)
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
    signal_task_alive(c);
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
    if (spool_finish_delta_part(&c->spool, false, e) != RC_OK || send_spooled_files(c, false, e) != RC_OK) {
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
    uint64_t mark = allocate_recovery_point_number(c);
    int rc, sent = RC_OK;

    restart_reading_at_first_disk(c, mark);
    rc = build_delta_head(c, allocate_recovery_point_number(c),
                          /* A new point number, not the mark's. A later capture completes the point. */
                          e);
    if (rc != RC_OK) {
        return rc;
    }
    spool_begin_delta(&c->spool, &c->head);
    if (is_backup(c)) {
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
            sent = sent == RC_OK ? send_spooled_files(c, true, e) : sent;
            record_copy_progress(c);
        }
    } while (rc == 1 && sent == RC_OK);
    c->since = mark;
    return rc < RC_OK ? rc : sent;
}

/* Sends the whole disks, or all changes since the mark c->since, reading them while the guest writes.
 * Repeats with the blocks written meanwhile, until few remain for the final point-in-time capture. */
static int run_bulk_disk_copy(struct cycle *c, struct err *e)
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

/* ---- free space for a backup on the VM's own volume ---- */

static uint64_t min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Returns the temporary space that a backup of `data_bytes` bytes needs. The data waits first in the spool,
 * one delta file at a time, and then in the backup directory until it is applied to the images. */
static uint64_t temporary_space_needed(const struct cycle *c, uint64_t data_bytes)
{
    return min_u64(data_bytes, c->spool.part) + min_u64(data_bytes, STORE_DUE_BYTES + c->spool.part);
}

static bool has_space_for_backup(const struct cycle *c, uint64_t data_bytes, uint64_t free_bytes)
{
    return data_bytes + temporary_space_needed(c, data_bytes) + VOLUME_RESERVE <= free_bytes;
}

/* Returns RC_REFUSED if a backup to the VM's own volume would use the space reserved for VMs. */
static int check_space_for_backup_on_vm_volume(struct cycle *c, struct err *e)
{
    const struct mark_disks *d = &c->vm->disks;
    uint64_t data = c->since == 0 ? marks_total_disk_size(d) : marks_dirty_bytes(d, c->since), free_bytes;
    char path[sizeof c->to->site->folder];
    struct stat target, spool;
    const char *dir;
    int rc = RC_OK;

    (void)snprintf(path, sizeof path, "%s", c->to->site->folder);
    dir = dirname(path);
    if (stat(dir, &target) < 0 || stat(c->spool.folder, &spool) < 0 || target.st_dev != spool.st_dev) {
        /* The spool and the backup are on separate file systems, so each one's own free space check is
         * enough. */
        return RC_OK;
    }
    free_bytes = spool_free_bytes(&c->spool);
    if (c->since == 0 && !has_space_for_backup(c, data, free_bytes)) {
        /* Zeros and blocks that the backup already has need no space. */
        rc = count_bytes_to_copy(c, &data, e);
    }
    if (rc != RC_OK || has_space_for_backup(c, data, free_bytes)) {
        return rc;
    }
    (void)err_set(e, RC_REFUSED,
                  "not enough free space in '%.200s' (on the VM's own volume): the backup needs %s plus %s "
                  "of temporary files, but only %s are free, including %s reserved for running VMs",
                  dir, size_text(data).text, size_text(temporary_space_needed(c, data)).text,
                  size_text(free_bytes).text, size_text(VOLUME_RESERVE).text);
    err_hint(e, "free some space, or use other storage: clusterctl vm backup %s --to DIRECTORY",
             c->to->vm->name);
    return RC_REFUSED;
}

/* ---- the complete cycle ---- */

/* Resumes the deltas that an earlier cycle could not finish sending. Discards those that the replica site
 * rejects. A backup reads the blocks again, because the earlier one may have had another directory or user.
 */
static int send_leftover_deltas(struct cycle *c, struct err *e)
{
    int rc = is_backup(c) ? RC_OK : send_spooled_files(c, false, e);

    if (wire_is_down(rc) || rc == RC_BUSY || rc == RC_DENIED) {
        return rc;
    }
    spool_delete_all_deltas(&c->spool);
    return RC_OK;
}

/* After a resize, all blocks must be compared with the replica, because the new area of a device might
 * contain non-zero data that no dirty bitmap has recorded. */
static bool was_any_disk_resized(const struct cycle *c)
{
    return c->figures.disk_bytes != 0 &&
           c->figures.disk_bytes != (int64_t)marks_total_disk_size(&c->vm->disks);
}

/* The last block of a resized disk has another checksum, even if it was not written. */
static bool has_backup_other_sizes(const struct cycle *c)
{
    for (unsigned i = 0; is_backup(c) && i < c->vm->disks.disks; i++) {
        if (c->vm->disks.disk[i].size != c->there.disk_size[i]) {
            return true;
        }
    }
    return false;
}

/*
 * Finds what has changed since the replica's newest point, by merging all later marks into that point's
 * mark. This also recovers from any earlier failed cycle. Sets *copy if a bulk copy is needed: either that
 * mark is missing, so all blocks must be compared, or the changes exceed c->large.
 */
static int find_changes_since_replica_point(struct cycle *c, bool *needs_bulk_copy, struct err *e)
{
    struct capture *k = &c->vm->capture;
    int rc = capture_clean_up_leftovers(k, e);

    rc = rc == RC_OK ? marks_query_dirty_bitmaps(k->qmp, k->disks, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    c->number = c->there.newest > c->there.coming ? c->there.newest : c->there.coming;
    c->number =
        marks_newest_bitmap_number(k->disks) > c->number ? marks_newest_bitmap_number(k->disks) : c->number;
    c->base = c->since = c->there.newest;
    rc = was_any_disk_resized(c) || c->there.must_compare || has_backup_other_sizes(c)
             ? RC_NOT_FOUND
             : marks_merge_dirty_bitmaps(k->qmp, k->disks, c->since, e);
    *needs_bulk_copy = c->since == 0 || rc == RC_NOT_FOUND;
    if (rc == RC_NOT_FOUND) {
        c->since = 0;
        rc = marks_merge_dirty_bitmaps(k->qmp, k->disks, 0, e);
    }
    *needs_bulk_copy = *needs_bulk_copy || marks_dirty_bytes(k->disks, c->since) > c->large;
    return rc;
}

int cycle_run_on_opened_vm(struct cycle *c, struct err *e)
{
    bool copy = false, still;
    int rc = send_leftover_deltas(c, e);

    rc = rc == RC_OK ? find_changes_since_replica_point(c, &copy, e) : rc;
    rc = rc == RC_OK && is_backup(c) ? check_space_for_backup_on_vm_volume(c, e) : rc;
    if (rc == RC_OK && copy) {
        rc = run_bulk_disk_copy(c, e);
    }
    still = !copy && !should_freeze_guest(c) && marks_dirty_bytes(&c->vm->disks, c->since) == 0;
    rc = rc == RC_OK ? make_recovery_point(c, still, e) : rc;
    if (rc != RC_OK) {
        spool_close(&c->spool);
        spool_delete_all_deltas(&c->spool);
        return rc;
    }
    return send_spooled_files(c, false, e);
}

/* Records for the operator how much data is waiting after a failed cycle. */
static void store_unsent_bytes_in_statistics(struct cycle *c)
{
    struct source *vm = c->vm;

    c->figures.pending_bytes = (int64_t)spool_pending_bytes(&c->spool);
    if (vm->xml != NULL && marks_query_dirty_bitmaps(&vm->qmp, &vm->disks, NULL) == RC_OK) {
        c->figures.pending_bytes += (int64_t)marks_dirty_bytes(&vm->disks, 0);
    }
}

/* Sets the amount of unsent data that the next request reports, so that the replica site can tell the
 * operator how much was lost if this site fails. */
static void set_unsent_bytes_for_replica_site(struct cycle *c)
{
    struct source *vm = c->vm;

    if (marks_query_dirty_bitmaps(&vm->qmp, &vm->disks, NULL) == RC_OK &&
        marks_newest_bitmap_number(&vm->disks) != 0) {
        c->to->pending = (int64_t)marks_dirty_bytes(&vm->disks, 0);
    }
}

/* After a stopped VM's cycle, tells the replica site that no data is pending, because the VM writes
 * nothing more. */
static void report_no_unsent_data(struct cycle *c)
{
    c->to->pending = 0;
    (void)send_replica_state_request(c->to, &c->there, NULL);
}

/* If the VM is paused so that its memory can be saved for a move to the replica site, returns the ID of
 * that save, which is waiting for this cycle (H1). Otherwise returns 0. */
static int64_t id_of_memory_save_awaiting_cycle(struct cycle *c)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[4200];
    int64_t tag = 0;

    (void)snprintf(path, sizeof path, "%s/" LAST_CYCLE_STILL, c->spool.folder);
    if (c->to->vm->leaving && files_read(path, TAG_MAX, &b, NULL) == RC_OK &&
        virt_state(c->vm->dom) == VIRT_PAUSED) {
        tag = strtoll((const char *)b.data, NULL, 10);
        c->vm->agent = false; /* a paused guest's agent cannot answer */
    }
    return tag;
}

static int open_vm(struct cycle *c, struct err *e)
{
    const struct work_vm *vm = c->to->vm;

    if (c->to->definition == NULL) {
        return source_open_running_vm(c->vm, vm->uuid, vm->disks, c->spool.folder, vm->leaving, e);
    }
    if (image_marks_check_before_copy(c->to->definition, e) != RC_OK) { /* D2, D15 */
        return e->rc;
    }
    return source_open_stopped_vm(c->vm, c->to->definition, vm->disks, c->spool.folder, c->to->is_template,
                                  e);
}

static int open_vm_and_run_cycle(struct cycle *c, struct err *e)
{
    const struct work_vm *vm = c->to->vm;
    const char *definition = c->to->definition; /* NULL if the VM is running */
    int rc = open_vm(c, e);
    int64_t still;
    int told;

    if (rc == RC_OK) { /* a backup omits shared and LUN disks instead of failing */
        rc = source_check_no_shared_or_lun_disk(c->vm, vm->disks, c->to->backup ? &c->news->omitted : e);
        rc = c->to->backup ? RC_OK : rc;
    }
    if (rc != RC_OK) {
        return rc;
    }
    for (unsigned i = 0; i < c->vm->disks.disks; i++) {
        c->vm->disks.disk[i].backup = c->to->backup;
    }
    c->vm->capture.precopy = c->to->precopy;
    /* Do not freeze the guest's file systems while its memory is being sent (move/precopy.h), because QEMU
     * might pause the guest while they are frozen. */
    c->vm->agent = c->vm->agent && !c->to->precopy;
    if (!c->to->backup) {
        set_unsent_bytes_for_replica_site(c);
    }
    told = send_replica_state_request(c->to, &c->there, e);
    c->news->proven_ms = c->there.proven_ms;
    (void)snprintf(c->news->unproven, sizeof c->news->unproven, "%s", c->there.unproven);
    if (told == RC_OK && c->there.taken_over) {
        (void)err_set(e, RC_REFUSED,
                      "replication has stopped because the VM was failed over to the other site");
        err_hint(e, "decide which site's copy of the VM to keep, and remove the other copy");
        return RC_REFUSED;
    }
    still = id_of_memory_save_awaiting_cycle(c);
    if (still != 0 && still == c->figures.still) {
        return err_set(e, RC_BUSY,
                       "nothing to replicate: the VM is still paused so that its memory can be saved, and "
                       "the other site already has all of its disk writes");
    }
    rc = told == RC_OK ? cycle_run_on_opened_vm(c, e) : told;
    if (rc != RC_OK && c->to->backup &&
        source_qemu_has_exited(c->vm)) { /* as in a revert; the backup retries */
        return err_set(e, RC_BUSY, "the VM was stopped or restarted while its disks were being read");
    }
    c->figures.still = rc == RC_OK && still != 0 ? still : c->figures.still;
    if (rc == RC_OK && definition != NULL) {
        report_no_unsent_data(c);
    }
    return rc;
}

int cycle_run(struct sender *to, struct cycle_status *status, struct err *e)
{
    struct cycle *c = calloc(1, sizeof *c);
    struct source vm = {.conn = NULL};
    struct err own = ERR_INIT;
    int64_t begin = realtime_ms();
    int rc;

    e = e != NULL ? e : &own;
    if (c == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    c->to = to;
    c->news = status;
    c->vm = &vm;
    c->large = CYCLE_LARGE;
    rc = spool_open(&c->spool, to->vm->folder, to->vm->uuid, e);
    if (rc == RC_OK) {
        c->spool.backup = to->backup;
        replica_stats_read(&c->figures, c->spool.folder, to->backup);
        status->point_ms = c->figures.point_ms;
        rc = open_vm_and_run_cycle(c, e);
        if (rc == RC_OK) {
            replica_stats_add_success(&c->figures, begin, realtime_ms(), c->bytes);
        } else {
            replica_stats_add_failure(&c->figures, realtime_ms(), to->vm->every_ms);
            store_unsent_bytes_in_statistics(c);
        }
        replica_stats_write(&c->figures, c->spool.folder, to->backup);
    }
    firmware_disks_fini(&c->firmware);
    source_close(&vm);
    free(c);
    return rc;
}
