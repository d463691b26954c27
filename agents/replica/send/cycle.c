#include "replica/send/cycle_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/files.h"
#include "base/virt.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "move/last_cycle.h"
#include "replica/send/source_disks.h"
#include "vm/image_marks.h"

#define TAG_MAX 64

/* Resumes the deltas that an earlier cycle could not finish sending. Discards those that the replica site
 * rejects. A backup reads the blocks again, because the earlier one may have had another directory or user.
 */
static int send_leftover_deltas(struct cycle *c, struct err *e)
{
    int rc = cycle_is_backup(c) ? RC_OK : cycle_send_spooled_files(c, false, e);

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
    for (unsigned i = 0; cycle_is_backup(c) && i < c->vm->disks.disks; i++) {
        if (c->vm->disks.disk[i].size != c->there.disk_size[i]) {
            return true;
        }
    }
    return false;
}

/*
 * Finds what has changed since the replica's newest point, by merging all later marks into that point's
 * mark. This also recovers from any earlier failed cycle. Sets *needs_bulk_copy if a bulk copy is needed:
 * either that mark is missing, so all blocks must be compared, or the changes exceed c->large.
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
    rc = was_any_disk_resized(c) || c->there.must_compare || c->has_new_key || has_backup_other_sizes(c)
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
    bool copy = false;
    int rc = send_leftover_deltas(c, e);

    rc = rc == RC_OK ? find_changes_since_replica_point(c, &copy, e) : rc;
    if (rc == RC_OK && cycle_is_backup(c)) {
        rc = cycle_check_space_for_backup(c, e);
    }
    if (rc == RC_OK && copy) {
        rc = cycle_run_bulk_copy(c, e);
    }
    if (rc == RC_OK) {
        rc = cycle_make_recovery_point(c, copy, e);
    }
    if (rc != RC_OK) {
        spool_close(&c->spool);
        spool_delete_all_deltas(&c->spool);
        return rc;
    }
    return cycle_send_spooled_files(c, false, e);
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
    (void)c->to->target->get_state(c->to, &c->there, NULL);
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
        rc = c->to->backup
                 ? source_disks_add_shortcomings(c->vm, c->to->site->folder, c->news->shortcomings, e)
                 : source_check_no_shared_or_lun_disk(c->vm, vm->disks, e);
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
    told = c->to->target->get_state(c->to, &c->there, e);
    c->news->proven_ms = c->there.proven_ms;
    memcpy(c->news->known_as, c->there.known_as, sizeof c->news->known_as);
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
    rc = told == RC_OK ? cycle_choose_ciphers(c, e) : told;
    if (rc == RC_OK) {
        rc = cycle_run_on_opened_vm(c, e);
    }
    if (rc != RC_OK && c->to->backup &&
        source_qemu_has_exited(c->vm)) { /* as in a revert; the backup retries */
        return err_set(e, RC_BUSY, "the VM was stopped or restarted while its disks were being read");
    }
    if (rc != RC_OK && rc != RC_BUSY && definition == NULL && source_disks_were_unplugged(c->vm)) {
        *e = (struct err)ERR_INIT;
        return err_set(e, RC_BUSY, "a disk was unplugged while the VM's disks were being read");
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
    explicit_bzero(c->cipher, sizeof c->cipher);
    free(c);
    return rc;
}
