#include "replica/cycle_impl.h"
#include "replica/rest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"
#include "base/files.h"
#include "move/save.h"
#include "replica/freeze.h"
#include "base/virt.h"

#define TAG_MAX   64
#define PATIENT_S 300
#define AGAIN_S   5

int64_t cycle_now(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* The time, so that they grow over all nodes; and more than the greatest, should a clock have gone back. */
uint64_t cycle_number(struct cycle *c)
{
    uint64_t now = (uint64_t)cycle_now();

    c->number = now > c->number ? now : c->number + 1;
    return c->number;
}

static bool is_backup(const struct cycle *c)
{
    return c->to != NULL && c->to->backup;
}

static void add_disk(struct delta_head *h, const char *name, uint64_t size)
{
    (void)snprintf(h->disk[h->disks].name, sizeof h->disk[h->disks].name, "%s", name);
    h->disk[h->disks++].size = size;
}

int cycle_head(struct cycle *c, uint64_t point, struct err *e)
{
    const struct mark_disks *d = &c->vm->disks;
    int rc;

    firmware_disks_fini(&c->firmware);
    rc = firmware_disks_read(&c->firmware, c->vm->xml, e);
    if (rc == RC_OK && d->disks + c->firmware.disks > DELTA_DISKS_MAX) {
        rc = err_set(e, RC_REFUSED, "it has more than %u disks, with what its firmware keeps",
                     DELTA_DISKS_MAX);
    }
    if (rc != RC_OK) {
        return rc;
    }
    memset(&c->head, 0, sizeof c->head);
    c->head.point = point;
    c->head.base = c->base;
    c->head.time_ms = cycle_now();
    for (unsigned i = 0; i < d->disks; i++) {
        add_disk(&c->head, d->disk[i].name, d->disk[i].size);
    }
    for (unsigned i = 0; i < c->firmware.disks; i++) {
        add_disk(&c->head, c->firmware.disk[i].name, c->firmware.disk[i].data.len);
    }
    (void)snprintf(c->head.xml, sizeof c->head.xml, "%s", c->vm->xml);
    return RC_OK;
}

/* ---- over the line ---- */

static bool is_line(int rc)
{
    return rc == RC_UNREACHABLE || rc == RC_TIMED_OUT;
}

bool cycle_waits(const struct cycle *c, int rc, int *waited)
{
    if (!is_line(rc) || *waited >= PATIENT_S) {
        return false;
    }
    cycle_moves(c);
    (void)sleep(AGAIN_S);
    *waited += AGAIN_S;
    return true;
}

static int send_file(struct cycle *c, int fd, bool patient, struct err *e)
{
    int rc, waited = 0;

    do {
        rc = send_delta(c->to, fd, &c->head, NULL, NULL, e);
    } while (patient && cycle_waits(c, rc, &waited));
    return rc;
}

static void is_there(struct cycle *c)
{
    if (c->head.last) {
        c->there.newest = c->base = c->head.point;
        c->there.coming = 0;
        c->figures.point_ms = c->news->point_ms = c->head.time_ms;
        c->figures.disk_bytes = (int64_t)marks_size(&c->vm->disks);
    } else {
        c->there.coming = c->base = c->head.point;
    }
    c->there.there = true;
}

int cycle_send(struct cycle *c, bool patient, struct err *e)
{
    int fd, rc;

    while ((rc = spool_next(&c->spool, &c->head, &fd, e)) == RC_OK) {
        off_t size = lseek(fd, 0, SEEK_END);

        rc = send_file(c, fd, patient, e);
        (void)close(fd);
        if (rc != RC_OK) {
            return rc;
        }
        c->bytes += size > 0 ? (uint64_t)size : 0;
        spool_sent(&c->spool, &c->head);
        is_there(c);
    }
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

/* ---- one moment ---- */

void cycle_moves(const struct cycle *c)
{
    if (c->to != NULL && c->to->alive != NULL) {
        c->to->alive();
    }
}

static int put(void *ctx, unsigned disk, uint64_t offset, const void *data, uint64_t len, struct err *e)
{
    struct cycle *c = ctx;

    cycle_moves(c);
    return spool_put(&c->spool, disk, offset, data, len, e);
}

/* The other site keeps this one as a recovery point, and the guest can hold its file systems still for it. */
static bool will_stay(const struct cycle *c)
{
    return c->vm->agent && (is_backup(c) || store_keeps(c->figures.point_ms, cycle_now()));
}

/* They are small, and come whole with each point. */
static int put_firmware(struct cycle *c, struct err *e)
{
    int rc = RC_OK;

    for (unsigned i = 0; i < c->firmware.disks; i++) {
        const struct buf *data = &c->firmware.disk[i].data;

        for (size_t at = 0; at < data->len && rc == RC_OK; at += DELTA_BLOCK) {
            rc = spool_put(&c->spool, c->vm->disks.disks + i, at, data->data + at, DELTA_BLOCK, e);
        }
    }
    return rc;
}

static int finish_point(struct cycle *c, struct err *e)
{
    int rc = put_firmware(c, e);

    return rc == RC_OK ? spool_finish(&c->spool, true, e) : rc;
}

/* What was written since c->since, up to a single moment of all disks. */
static int capture_moment(struct cycle *c, struct err *e)
{
    struct freeze freeze = {.uuid = c->to != NULL ? c->to->vm->uuid : ""};
    struct capture *k = &c->vm->capture;
    int rc, ended;

    k->since = c->since;
    k->point = cycle_number(c);
    k->moment = true;
    k->disk = 0;
    k->offset = 0;
    k->freeze = will_stay(c) ? freeze_guest : NULL;
    k->ctx = &freeze;
    rc = capture_begin(k, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = cycle_head(c, k->point, e);
    c->head.quiesced = freeze.held;
    spool_begin(&c->spool, &c->head);
    rc = rc == RC_OK ? capture_read(k, put, c, e) : rc;
    ended = capture_end(k, rc == RC_OK ? e : NULL);
    rc = rc == RC_OK ? ended : rc;
    return rc == RC_OK ? finish_point(c, e) : rc;
}

/*
 * Nothing was written, so the disks are still as they are at the other site, and QEMU need put nothing aside
 * to make that a point of now. 1: it is one; 0: something was written meanwhile; or a negative code.
 */
static int mark_still(struct cycle *c, struct err *e)
{
    struct capture *k = &c->vm->capture;
    struct json_object *steps = json_object_new_array();
    uint64_t point = cycle_number(c);
    int rc;

    marks_steps(k->disks, c->since, point, steps);
    rc = qmp_call(k->qmp, "transaction", qmp_object("actions:o", steps), NULL, e);
    rc = rc == RC_OK ? marks_look(k->qmp, k->disks, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    if (marks_dirty(k->disks, c->since) > marks_dirty(k->disks, point)) {
        return marks_settle(k->qmp, k->disks, c->since, e);
    }
    rc = cycle_head(c, point, e);
    spool_begin(&c->spool, &c->head);
    return rc == RC_OK ? 1 : rc;
}

static int make_point(struct cycle *c, bool still, struct err *e)
{
    int rc = still ? mark_still(c, e) : 0;

    return rc == 0 ? capture_moment(c, e) : rc == 1 ? finish_point(c, e) : rc;
}

/* ---- the whole ---- */

/* An earlier cycle may have left a delta that did not get through: the other site may have half of it. What
 * it does not take is of no use any more. */
static int send_leftovers(struct cycle *c, struct err *e)
{
    int rc = cycle_send(c, false, e);

    if (is_line(rc) || rc == RC_BUSY || rc == RC_DENIED) {
        return rc;
    }
    spool_drop(&c->spool);
    return RC_OK;
}

/* What a device has where it was enlarged is no zeros, and in no bitmap. */
static bool has_resized(const struct cycle *c)
{
    return c->figures.disk_bytes != 0 && c->figures.disk_bytes != (int64_t)marks_size(&c->vm->disks);
}

/*
 * Whatever happened before: the marks of the point that the other site has are what counts, and all later
 * ones are put together with them. Without them everything has to be compared.
 */
static int find_changes(struct cycle *c, bool *copy, struct err *e)
{
    struct capture *k = &c->vm->capture;
    int rc = capture_clear(k, e);

    rc = rc == RC_OK ? marks_look(k->qmp, k->disks, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    c->number = c->there.newest > c->there.coming ? c->there.newest : c->there.coming;
    c->number = marks_newest(k->disks) > c->number ? marks_newest(k->disks) : c->number;
    c->base = c->since = c->there.newest;
    rc = has_resized(c) ? RC_NOT_FOUND : marks_settle(k->qmp, k->disks, c->since, e);
    *copy = c->since == 0 || rc == RC_NOT_FOUND;
    if (rc == RC_NOT_FOUND) {
        c->since = 0;
        rc = marks_settle(k->qmp, k->disks, 0, e);
    }
    *copy = *copy || marks_dirty(k->disks, c->since) > c->large;
    return rc;
}

int cycle_turn(struct cycle *c, struct err *e)
{
    bool copy = false, still;
    int rc = send_leftovers(c, e);

    rc = rc == RC_OK ? find_changes(c, &copy, e) : rc;
    rc = rc == RC_OK && is_backup(c) ? backup_check_space(c, e) : rc;
    if (rc == RC_OK && copy) {
        rc = cycle_copy(c, e);
    }
    still = !copy && !will_stay(c) && marks_dirty(&c->vm->disks, c->since) == 0;
    rc = rc == RC_OK ? make_point(c, still, e) : rc;
    if (rc != RC_OK) {
        spool_close(&c->spool);
        spool_drop(&c->spool);
        return rc;
    }
    return cycle_send(c, false, e);
}

/* For the operator: what waits while the line is down. */
static void count_pending(struct cycle *c)
{
    struct source *vm = c->vm;

    c->figures.pending_bytes = (int64_t)spool_waits(&c->spool);
    if (vm->xml != NULL && marks_look(&vm->qmp, &vm->disks, NULL) == RC_OK) {
        c->figures.pending_bytes += (int64_t)marks_dirty(&vm->disks, 0);
    }
}

/* For the day on which this site says nothing any more. */
static void count_for_site(struct cycle *c)
{
    struct source *vm = c->vm;

    if (marks_look(&vm->qmp, &vm->disks, NULL) == RC_OK && marks_newest(&vm->disks) != 0) {
        c->to->pending = (int64_t)marks_dirty(&vm->disks, 0);
    }
}

/* Of a VM that is off nothing more comes. */
static void say_all_is_there(struct cycle *c)
{
    c->to->pending = 0;
    (void)send_state(c->to, &c->there, NULL);
}

/* H1: the save that waits for this cycle, before which the VM writes no more; 0: it runs. */
static int64_t stands_still(struct cycle *c)
{
    struct buf b = BUF_INIT;
    char path[4200];
    int64_t tag = 0;

    (void)snprintf(path, sizeof path, "%s/" LAST_CYCLE_STILL, c->spool.folder);
    if (c->to->vm->leaving && files_read(path, TAG_MAX, &b, NULL) == RC_OK &&
        virt_state(c->vm->dom) == VIRT_PAUSED) {
        tag = strtoll((const char *)b.data, NULL, 10);
        c->vm->agent = false; /* nor does it answer */
    }
    buf_fini(&b);
    return tag;
}

static int run(struct cycle *c, struct err *e)
{
    const struct work_vm *vm = c->to->vm;
    const char *definition = c->to->definition; /* NULL: it runs */
    int rc = definition != NULL ? rest_open(c->vm, definition, vm->disks, c->spool.folder, e)
                                : source_open(c->vm, vm->uuid, vm->disks, c->spool.folder, vm->leaving, e);
    int64_t still;
    int told;

    if (rc != RC_OK) {
        return rc;
    }
    for (unsigned i = 0; i < c->vm->disks.disks; i++) {
        c->vm->disks.disk[i].backup = c->to->backup;
    }
    if (!c->to->backup) {
        count_for_site(c);
    }
    told = send_state(c->to, &c->there, e);
    c->news->proven_ms = c->there.proven_ms;
    (void)snprintf(c->news->unproven, sizeof c->news->unproven, "%s", c->there.unproven);
    if (told == RC_OK && c->there.taken_over) {
        (void)err_set(e, RC_REFUSED, "the other site has taken the VM over: nothing is sent any more");
        err_hint(e, "decide which of the two is the original, and remove the other");
        return RC_REFUSED;
    }
    still = stands_still(c);
    if (still != 0 && still == c->figures.still) {
        return err_set(e, RC_BUSY, "the other site has all that it has written, and it is being saved");
    }
    rc = told == RC_OK ? cycle_turn(c, e) : told;
    c->figures.still = rc == RC_OK && still != 0 ? still : c->figures.still;
    if (rc == RC_OK && definition != NULL) {
        say_all_is_there(c);
    }
    return rc;
}

int cycle_run(struct sender *to, struct cycle_news *news, struct err *e)
{
    struct cycle *c = calloc(1, sizeof *c);
    struct source vm = {.conn = NULL};
    struct err own = ERR_INIT;
    int64_t begin = cycle_now();
    int rc;

    e = e != NULL ? e : &own;
    if (c == NULL) {
        return err_set(e, RC_NO_MEMORY, "there is no memory left");
    }
    c->to = to;
    c->news = news;
    c->vm = &vm;
    c->large = CYCLE_LARGE;
    rc = spool_open(&c->spool, to->vm->folder, to->vm->uuid, e);
    if (rc == RC_OK) {
        c->spool.backup = to->backup;
        figures_read(&c->figures, c->spool.folder, to->backup);
        news->point_ms = c->figures.point_ms;
        rc = run(c, e);
        if (rc == RC_OK) {
            figures_done(&c->figures, begin, cycle_now(), c->bytes);
        } else {
            figures_failed(&c->figures, cycle_now(), to->vm->every_ms);
            count_pending(c);
        }
        figures_write(&c->figures, c->spool.folder, to->backup);
    }
    firmware_disks_fini(&c->firmware);
    source_close(&vm);
    free(c);
    return rc;
}
