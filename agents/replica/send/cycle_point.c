/* cycle_point.c - captures a cycle's recovery point into the spool. */
#include "replica/send/cycle_impl.h"

#include <stdio.h>
#include <string.h>

#include "base/freeze.h"
#include "common/clock.h"
#include "common/rc.h"

uint64_t cycle_allocate_number(struct cycle *c)
{
    uint64_t now = (uint64_t)realtime_ms();

    c->number = now > c->number ? now : c->number + 1;
    return c->number;
}

static void add_disk_to_delta_header(struct delta_head *h, const char *name, uint64_t size)
{
    (void)snprintf(h->disk[h->disks].name, sizeof h->disk[h->disks].name, "%s", name);
    h->disk[h->disks++].size = size;
}

int cycle_build_delta_head(struct cycle *c, uint64_t point, struct err *e)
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

static int spool_disk_range(void *ctx, unsigned disk, uint64_t offset, const void *data, uint64_t len,
                            struct err *e)
{
    struct cycle *c = ctx;

    cycle_signal_alive(c);
    return spool_write_disk_range(&c->spool, disk, offset, data, len, e);
}

/* True if the guest's file systems should be frozen for this point. That needs a guest agent, and is done
 * only for points that will be kept: a backup, or the first point of each hour. */
static bool should_freeze_guest(const struct cycle *c)
{
    return c->vm->agent && !c->to->vm->no_freeze &&
           (cycle_is_backup(c) || store_times_in_different_hours(c->figures.point_ms, realtime_ms()));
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

    if (rc == RC_OK && c->to->stayed_off != NULL && !c->to->stayed_off(c->to)) {
        rc = err_set(e, RC_BUSY, "the VM may have been started while its disks were being read");
    }
    return rc == RC_OK ? spool_finish_delta_part(&c->spool, true, e) : rc;
}

static int begin_capture_of_prepared_guest(struct cycle *c, struct err *e)
{
    int rc = c->to->before_capture(c->to, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = capture_begin_disk_export(&c->vm->capture, e);
    if (rc != RC_OK) {
        (void)c->to->after_capture(c->to, NULL);
        return rc;
    }
    rc = c->to->after_capture(c->to, e);
    if (rc != RC_OK) {
        (void)capture_end_disk_export(&c->vm->capture, NULL);
    }
    return rc;
}

/* Writes to the spool all changes since the mark c->since, as they were at one instant on all disks. */
static int capture_consistent_disk_changes(struct cycle *c, struct err *e)
{
    struct freeze freeze = {.uuid = c->to->vm->uuid, .includes_windows = c->to->vm->freeze_windows};
    struct capture *k = &c->vm->capture;
    int rc, ended;

    k->since = c->since;
    k->point = cycle_allocate_number(c);
    k->moment = true;
    k->disk = 0;
    k->offset = 0;
    k->freeze = should_freeze_guest(c) ? freeze_or_thaw_guest : NULL;
    k->ctx = &freeze;
    rc = c->to->before_capture != NULL ? begin_capture_of_prepared_guest(c, e)
                                       : capture_begin_disk_export(k, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = cycle_build_delta_head(c, k->point, e);
    c->head.quiesced = freeze.held;
    if (cycle_is_backup(c) && freeze.failure[0] != '\0') {
        shortcomings_add(c->news->shortcomings, SHORTCOMING_NOT_FROZEN, freeze.failure);
    }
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
    uint64_t point = cycle_allocate_number(c);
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
    rc = cycle_build_delta_head(c, point, e);
    spool_begin_delta(&c->spool, &c->head);
    return rc == RC_OK ? 1 : rc;
}

int cycle_make_recovery_point(struct cycle *c, bool follows_bulk_copy, struct err *e)
{
    bool nothing_written = !follows_bulk_copy && !should_freeze_guest(c) && c->to->before_capture == NULL &&
                           marks_dirty_bytes(&c->vm->disks, c->since) == 0;
    int rc = nothing_written ? try_make_empty_recovery_point(c, e) : 0;

    return rc == 0 ? capture_consistent_disk_changes(c, e) : rc == 1 ? finish_recovery_point(c, e) : rc;
}
