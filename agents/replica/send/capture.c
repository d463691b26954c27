#include "replica/send/capture.h"

#include <errno.h>
#include <fcntl.h>
#include <libnbd.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>
#include <sys/types.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/err.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "common/clock.h"
#include "replica/delta/disk.h"
#include "replica/send/fleece.h"
#include "volume/volume.h"

/* ---- helpers ---- */

static void capture_job_name(char out[64], const struct mark_disk *d)
{
    (void)snprintf(out, 64, CAPTURE_PREFIX "%s", d->name);
}

static void copy_before_write_image_path(const struct capture *c, const struct mark_disk *d, char out[4096])
{
    (void)snprintf(out, 4096, "%s/%s.fleece", c->folder, d->name);
}

/* Turns a failure into RC_BUSY if QEMU's message shows a conflict with another job or backup. */
static int map_qemu_job_conflict_to_rc_busy(int rc, struct err *e)
{
    static const char *const words[] = {"busy", "in use", "already running"};

    for (size_t i = 0; rc == RC_FAILED && i < sizeof words / sizeof *words; i++) {
        if (strstr(e->msg, words[i]) != NULL) {
            e->rc = rc = RC_BUSY;
        }
    }
    return rc;
}

static int check_not_blocked(const struct capture *c, struct err *e)
{
    return c->uuid == NULL || c->leaving ? RC_OK : captures_check_not_blocked(c->uuid, e);
}

/* Returns RC_BUSY if the VM is being migrated or saved, so that the capture gives way instead of delaying
 * that operation. */
static int check_vm_not_migrating(const struct capture *c, struct err *e)
{
    static const char *const still[] = {"", "none", "completed", "failed", "cancelled"};
    AUTO_JSON struct json_object *m = NULL;
    bool moves;
    int rc = check_not_blocked(c, e);

    if (rc != RC_OK || c->precopy) {
        return rc;
    }
    rc = qmp_call(c->qmp, "query-migrate", NULL, &m, e);
    moves = rc == RC_OK;

    for (size_t i = 0; i < sizeof still / sizeof *still; i++) {
        moves = moves && strcmp(qmp_get_member_text(m, "status"), still[i]) != 0;
    }
    return moves ? err_set(e, RC_BUSY, "the VM is being migrated or saved") : rc;
}

/* ---- locking, and deferring signals during a capture ---- */

/* Takes the VM's capture lock. QEMU has only one NBD server, so a VM's replication and its backup cannot
 * capture at the same time. */
static int take_vm_capture_lock(struct capture *c, struct err *e)
{
    c->turn = c->uuid != NULL ? lock_take(CAPTURE_LOCKS, c->uuid, CAPTURE_WAIT_MS, e) : -1;
    return c->uuid == NULL || c->turn >= 0 ? RC_OK : c->turn;
}

static void release_vm_capture_lock(struct capture *c)
{
    if (c->turn >= 0) {
        (void)close(c->turn);
    }
    c->turn = -1;
}

static void defer_signals(struct capture *c)
{
    sigset_t term;

    (void)sigemptyset(&term);
    (void)sigaddset(&term, SIGTERM);
    (void)sigaddset(&term, SIGINT);
    (void)sigaddset(&term, SIGHUP);
    (void)sigprocmask(SIG_BLOCK, &term, &c->signals);
    c->parent = getppid();
    c->orphaned = 0;
    (void)prctl(PR_GET_PDEATHSIG, &c->orphaned);
    (void)prctl(PR_SET_PDEATHSIG, 0);
}

/* Releases the lock and restores the signal settings. A signal that arrived meanwhile now takes effect. */
static void unlock_and_restore_signals(struct capture *c)
{
    release_vm_capture_lock(c);
    (void)prctl(PR_SET_PDEATHSIG, c->orphaned);
    if (c->orphaned != 0 && getppid() != c->parent) {
        (void)raise(c->orphaned);
    }
    (void)sigprocmask(SIG_SETMASK, &c->signals, NULL);
}

/* ---- removing a capture from QEMU ---- */

static void delete_copy_before_write_images(const struct capture *c)
{
    char path[4096], node[64];

    for (unsigned i = 0; i < c->disks->disks; i++) {
        capture_job_name(node, &c->disks->disk[i]);
        copy_before_write_image_path(c, &c->disks->disk[i], path);
        if (access(path, F_OK) == 0) {
            (void)qmp_call(c->qmp, "blockdev-del", qmp_build_object("node-name:s", node), NULL, NULL);
            (void)unlink(path);
        }
    }
}

static int tear_down_capture(struct capture *c, struct err *e)
{
    int rc = RC_OK;

    if (c->serving) {
        rc = qmp_call(c->qmp, "nbd-server-stop", NULL, NULL, e); /* also removes the exports */
        (void)unlink(c->socket);
        c->serving = false;
    }
    if (rc == RC_OK && c->moment) {
        rc = captures_cancel_jobs(c->qmp, e);
        delete_copy_before_write_images(c);
    }
    return rc;
}

/* ---- starting a capture ---- */

static int create_copy_before_write_image(const struct capture *c, const char *path, uint64_t size,
                                          char *passphrase, struct err *e)
{
    int rc = RC_OK;
    AUTO_CLOSE int fd = -1;

    (void)unlink(path);
    fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || !fleece_write_image(fd, size, passphrase) || fchown(fd, c->uid, c->gid) < 0) {
        rc = err_set(e, RC_IO, "cannot create '%s': %s", path, strerror(errno));
        (void)unlink(path);
    }
    return rc;
}

/* QEMU needs the passphrase only to open the image. Nobody knows it afterwards. */
static int add_encrypted_node(const struct capture *c, struct json_object *options, const char *passphrase,
                              struct err *e)
{
    static const char id[] = CAPTURE_PREFIX "passphrase";
    int rc;

    put_json(options, "encrypt", qmp_build_object("format:s key-secret:s", "luks", id));
    (void)qmp_call(c->qmp, "object-del", qmp_build_object("id:s", id), NULL, NULL); /* of a killed capture */
    rc = qmp_call(c->qmp, "object-add", qmp_build_object("qom-type:s id:s data:s", "secret", id, passphrase),
                  NULL, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = qmp_call(c->qmp, "blockdev-add", json_object_get(options), NULL, e);
    (void)qmp_call(c->qmp, "object-del", qmp_build_object("id:s", id), NULL, NULL);
    return rc;
}

static int add_copy_before_write_image(const struct capture *c, const struct mark_disk *d, struct err *e)
{
    AUTO_JSON struct json_object *options = NULL;
    struct json_object *file, *cache;
    char path[4096], node[64], passphrase[FLEECE_PASSPHRASE_SIZE];
    int rc;

    capture_job_name(node, d);
    copy_before_write_image_path(c, d, path);
    rc = create_copy_before_write_image(c, path, d->size, d->is_encrypted ? passphrase : NULL, e);
    if (rc != RC_OK) {
        return rc;
    }
    file = qmp_build_object("driver:s filename:s", "file", path);
    cache = qmp_build_object("direct:b no-flush:b", false, true); /* this image need not survive a crash */
    options = qmp_build_object("driver:s node-name:s file:o backing:s cache:o", "qcow2", node, file, d->node,
                               cache);
    return d->is_encrypted ? add_encrypted_node(c, options, passphrase, e)
                           : qmp_call(c->qmp, "blockdev-add", STEAL(options), NULL, e);
}

static int start_nbd_server(const struct capture *c, struct err *e)
{
    struct json_object *addr =
        qmp_build_object("type:s data:o", "unix", qmp_build_object("path:s", c->socket));

    return qmp_call(c->qmp, "nbd-server-start", qmp_build_object("addr:o", addr), NULL, e);
}

/* Creates the new dirty bitmaps and starts the jobs that preserve overwritten blocks, all in one QMP
 * transaction. That moment is the point in time that the capture reads. */
static int start_bitmaps_and_copy_before_write(const struct capture *c, struct err *e)
{
    struct json_object *steps;
    char job[64];
    int rc;

    if (c->point == 0 && !c->unmarked) {
        return RC_OK;
    }
    steps = json_object_new_array();
    if (!c->unmarked) {
        marks_add_bitmap_create_actions(c->disks, c->since, c->point, steps);
    }
    for (unsigned i = 0; c->moment && i < c->disks->disks; i++) {
        const struct mark_disk *d = &c->disks->disk[i];

        capture_job_name(job, d);
        append_json(steps, qmp_build_transaction_action("blockdev-backup",
                                                        qmp_build_object("job-id:s device:s target:s sync:s",
                                                                         job, d->node, job, "none")));
    }
    if (c->freeze != NULL) {
        c->freeze(c->ctx, true);
    }
    rc = qmp_call(c->qmp, "transaction", qmp_build_object("actions:o", steps), NULL, e);
    if (c->freeze != NULL) {
        c->freeze(c->ctx, false);
    }
    return rc;
}

static int export_disk_over_nbd(const struct capture *c, const struct mark_disk *d, struct err *e)
{
    struct json_object *args;
    char name[64], mark[80];

    capture_job_name(name, d);
    args = qmp_build_object("id:s type:s node-name:s name:s", name, "nbd", c->moment ? name : d->node, name);
    if (c->since > 0) {
        struct json_object *list = json_object_new_array();

        mark_format_bitmap_name(mark, c->since, d);
        append_json(list, qmp_build_object("node:s name:s", d->node, mark));
        put_json(args, "bitmaps", list);
    }
    return qmp_call(c->qmp, "block-export-add", args, NULL, e);
}

int capture_begin_disk_export(struct capture *c, struct err *e)
{
    struct err own = ERR_INIT;
    int rc;

    e = e != NULL ? e : &own;
    c->serving = false;
    if (c->point != 0 && c->since != 0 && !marks_bitmaps_are_merged(c->disks, c->since)) {
        return err_set(
            e, RC_BUSY,
            "the dirty bitmaps that track the VM's disk writes have changed, as after a restart or revert");
    }
    rc = take_vm_capture_lock(c, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = check_vm_not_migrating(c, e);
    if (rc != RC_OK) {
        release_vm_capture_lock(c);
        return rc;
    }
    defer_signals(c);
    rc = start_nbd_server(c, e);
    if (rc != RC_OK) { /* another program's NBD server is running; nothing to undo */
        unlock_and_restore_signals(c);
        return map_qemu_job_conflict_to_rc_busy(rc, e);
    }
    c->serving = true;
    for (unsigned i = 0; c->moment && i < c->disks->disks && rc == RC_OK; i++) {
        rc = add_copy_before_write_image(c, &c->disks->disk[i], e);
    }
    rc = rc == RC_OK ? start_bitmaps_and_copy_before_write(c, e) : rc;
    for (unsigned i = 0; i < c->disks->disks && rc == RC_OK; i++) {
        rc = export_disk_over_nbd(c, &c->disks->disk[i], e);
    }
    if (rc != RC_OK) {
        (void)tear_down_capture(c, NULL);
        unlock_and_restore_signals(c);
    }
    return map_qemu_job_conflict_to_rc_busy(rc, e);
}

/* ---- ending a capture ---- */

int capture_end_disk_export(struct capture *c, struct err *e)
{
    int rc = tear_down_capture(c, e);

    unlock_and_restore_signals(c);
    return rc;
}

/* True if an earlier capture has left its socket or temporary images. If it has not, QEMU has no leftovers
 * either, because the files are created before QEMU's objects and removed after them. */
static bool has_leftover_files(const struct capture *c)
{
    bool left = access(c->socket, F_OK) == 0;
    char path[4096];

    for (unsigned i = 0; i < c->disks->disks && !left; i++) {
        copy_before_write_image_path(c, &c->disks->disk[i], path);
        left = access(path, F_OK) == 0;
    }
    return left;
}

int capture_clean_up_leftovers(struct capture *c, struct err *e)
{
    int rc = take_vm_capture_lock(c, e); /* without the lock, the files could belong to a running capture */

    if (rc == RC_OK && has_leftover_files(c)) {
        /* Stop the NBD server only if this QEMU is listening. The socket might be left from an earlier
         * QEMU process. */
        c->serving = captures_is_socket_listening(c->socket);
        (void)unlink(c->socket);
        c->moment = true;
        rc = tear_down_capture(c, e);
    }
    release_vm_capture_lock(c);
    return rc;
}

/* ---- reading through QEMU's socket ---- */

#define ASK_MAX  0xffff0000u /* largest length in an NBD request, rounded down to 64 KiB */
#define READ_MAX (1u << 20)
#define READS    4 /* in flight, so that the storage is not idle while a reply is processed */
#define LOOK_MS  50
#define EXTENTS  4096
/* QEMU is asked less often, because libvirt rewrites the VM's status file for each command. Only a migration
 * that was begun outside the cluster does not block captures. */
#define QUERY_MIGRATE_MS 500

struct extent {
    uint64_t offset, len;
    uint32_t flags;
};

struct capture_reader {
    struct capture *c;
    capture_take *take;
    void *ctx;
    struct nbd_handle *nbd;
    const char *disk;
    uint64_t size;
    uint64_t done; /* offset up to which the disk has been read */
    uint8_t *data; /* READS buffers of READ_MAX bytes */
    struct extent extent[EXTENTS];
    size_t extents;
    int64_t looked_ms, queried_ms;
};

static int fail_nbd_read(const struct capture_reader *r, struct err *e)
{
    return err_set(e, RC_FAILED, "cannot read disk %s from QEMU: %s", r->disk, nbd_get_error());
}

static int connect_to_disk_export(struct capture_reader *r, const struct mark_disk *d, struct err *e)
{
    char name[64], mark[80], context[120] = LIBNBD_CONTEXT_BASE_ALLOCATION;

    r->disk = d->name;
    r->size = d->size;
    (void)snprintf(name, sizeof name, CAPTURE_PREFIX "%s", d->name);
    if (r->c->since > 0) {
        mark_format_bitmap_name(mark, r->c->since, d);
        (void)snprintf(context, sizeof context, "qemu:dirty-bitmap:%s", mark);
    }
    r->nbd = nbd_create();
    if (r->nbd == NULL || nbd_set_export_name(r->nbd, name) < 0 ||
        nbd_add_meta_context(r->nbd, context) < 0 || nbd_connect_unix(r->nbd, r->c->socket) < 0) {
        return fail_nbd_read(r, e);
    }
    /* Fail if QEMU does not offer the requested NBD metadata context, because all blocks would then appear
     * unchanged. */
    return nbd_can_meta_context(r->nbd, context) == 1
               ? RC_OK
               : err_set(e, RC_FAILED, "QEMU does not report the changed blocks of disk %s", d->name);
}

static int on_block_status(void *arg, const char *context, uint64_t offset, uint32_t *entries, size_t n,
                           int *error)
{
    struct capture_reader *r = arg;

    (void)context;
    (void)error;
    for (size_t i = 0; i + 1 < n && r->extents < EXTENTS; i += 2) {
        r->extent[r->extents++] = (struct extent){offset, entries[i], entries[i + 1]};
        offset += entries[i];
    }
    return 0;
}

/* Fails if the volume is nearly full or the VM is being migrated. Free space for running VMs, and the
 * migration, take priority over the capture. */
static int check_capture_abort_conditions(struct capture_reader *r, struct err *e)
{
    int64_t ms = monotonic_ms();
    struct statvfs fs;

    if (ms - r->looked_ms < LOOK_MS) {
        return RC_OK;
    }
    r->looked_ms = ms;
    if (r->c->moment && statvfs(r->c->folder, &fs) == 0 &&
        (uint64_t)fs.f_bavail * fs.f_frsize < VOLUME_RESERVE) {
        (void)err_set(e, RC_IO, "the volume that holds '%s' is full", r->c->folder);
        err_hint(e,
                 "free some space on that volume; replication then continues, and no disk changes are lost");
        return RC_IO;
    }
    if (ms - r->queried_ms < QUERY_MIGRATE_MS) {
        return check_not_blocked(r->c, e);
    }
    r->queried_ms = ms;
    return check_vm_not_migrating(r->c, e);
}

/* Passes one range of a disk to the caller's take() callback. Unless that returns RC_OK, the capture's
 * position stays at the start of the range, so that a later capture can continue there. */
static int pass_data_to_callback(const struct capture_reader *r, unsigned disk, uint64_t offset,
                                 const void *data, uint64_t len, struct err *e)
{
    int rc;

    r->c->disk = disk;
    r->c->offset = offset;
    rc = r->take(r->ctx, disk, offset, data, len, e);
    r->c->offset += rc == RC_OK ? len : 0;
    return rc;
}

struct pending_read {
    int64_t cookie;
    uint64_t offset;
    size_t len;
    uint8_t *data;
};

static int finish_read(struct capture_reader *r, unsigned disk, const struct pending_read *x, struct err *e)
{
    const struct cipher *cipher = r->c->disks->disk[disk].cipher;
    int rc = RC_OK;

    if (disk_await_command(r->nbd, x->cookie) < 0) {
        return fail_nbd_read(r, e);
    }
    if (cipher != NULL) {
        rc = cipher_encrypt(cipher, x->offset, x->data, x->len, e);
    }
    for (size_t i = 0; i < x->len && rc == RC_OK; i += DELTA_BLOCK) {
        rc = pass_data_to_callback(r, disk, x->offset + i, x->data + i,
                                   x->len - i < DELTA_BLOCK ? x->len - i : DELTA_BLOCK, e);
    }
    return rc != RC_OK ? rc : check_capture_abort_conditions(r, e);
}

/* Unless this returns RC_OK, reads may still be in flight, and the connection must be closed. */
static int read_disk_data_range(struct capture_reader *r, unsigned disk, uint64_t at, uint64_t end,
                                struct err *e)
{
    struct pending_read reads[READS];
    size_t begun = 0, finished = 0;
    int rc = RC_OK;

    while ((at < end || finished < begun) && rc == RC_OK) {
        struct pending_read *x = &reads[begun % READS];

        if (at == end || begun - finished == READS) {
            rc = finish_read(r, disk, &reads[finished++ % READS], e);
            continue;
        }
        x->offset = at;
        x->len = end - at < READ_MAX ? (size_t)(end - at) : READ_MAX;
        x->data = r->data + begun++ % READS * READ_MAX;
        x->cookie = nbd_aio_pread(r->nbd, x->data, x->len, at, NBD_NULL_COMPLETION, 0);
        if (x->cookie < 0) {
            return fail_nbd_read(r, e);
        }
        at += x->len;
    }
    return rc;
}

static int pass_zeros_to_callback(const struct capture_reader *r, unsigned disk, uint64_t at, uint64_t end,
                                  struct err *e)
{
    int rc = RC_OK;

    while (at < end && rc == RC_OK) {
        uint64_t next = (at / CAPTURE_ZEROS + 1) * CAPTURE_ZEROS;

        next = next < end ? next : end;
        rc = pass_data_to_callback(r, disk, at, NULL, next - at, e);
        at = next;
    }
    return rc;
}

/* Passes the disk's contents from r->done to `end` to the callback, as a run of zeros if `is_zero_range` is
 * set. `end` is rounded to a block boundary: down for zeros and up for data, so that a block counts as zeros
 * only if all of it is zero. */
static int read_block_aligned_range(struct capture_reader *r, unsigned disk_index, uint64_t end,
                                    bool is_zero_range, struct err *e)
{
    uint64_t from = r->done, over = end % DELTA_BLOCK;

    if (end < r->size && over > 0) {
        end += is_zero_range ? -over : DELTA_BLOCK - over;
    }
    end = end < r->size ? end : r->size;
    if (end <= from) {
        return RC_OK;
    }
    r->done = end;
    return is_zero_range ? pass_zeros_to_callback(r, disk_index, from, end, e)
                         : read_disk_data_range(r, disk_index, from, end, e);
}

static int read_extent_unless_unchanged(struct capture_reader *r, unsigned disk, const struct extent *x,
                                        struct err *e)
{
    uint64_t end = x->offset + x->len;

    if (r->c->since == 0) {
        return read_block_aligned_range(r, disk, end, (x->flags & LIBNBD_STATE_ZERO) != 0, e);
    }
    if ((x->flags & 1) == 0) { /* bit 0 is set for a dirty extent */
        r->done = end;
        return RC_OK;
    }
    return read_block_aligned_range(r, disk, end, false, e);
}

static int read_disk(struct capture_reader *r, unsigned disk, struct err *e)
{
    int rc = RC_OK;

    r->done = disk == r->c->disk ? r->c->offset : 0;
    for (uint64_t at = r->done; at < r->size && rc == RC_OK;) {
        uint64_t ask = r->size - at < ASK_MAX ? r->size - at : ASK_MAX;
        nbd_extent_callback hear = {.callback = on_block_status, .user_data = r};

        r->extents = 0;
        if (nbd_block_status(r->nbd, ask, at, hear, 0) < 0 || r->extents == 0) {
            return fail_nbd_read(r, e);
        }
        for (size_t i = 0; i < r->extents && rc == RC_OK; i++) {
            rc = read_extent_unless_unchanged(r, disk, &r->extent[i], e);
            at = r->extent[i].offset + r->extent[i].len;
        }
    }
    return rc;
}

int capture_read_disks(struct capture *c, capture_take *take, void *ctx, struct err *e)
{
    struct capture_reader *r = calloc(1, sizeof *r);
    int rc = RC_OK;

    if (r == NULL || (r->data = malloc((size_t)READS * READ_MAX)) == NULL) {
        free(r);
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    r->c = c;
    r->take = take;
    r->ctx = ctx;
    r->queried_ms = monotonic_ms(); /* by capture_begin_disk_export() */
    for (unsigned i = c->disk; i < c->disks->disks && rc == RC_OK; i++) {
        rc = connect_to_disk_export(r, &c->disks->disk[i], e);
        rc = rc == RC_OK ? read_disk(r, i, e) : rc;
        if (r->nbd != NULL) {
            (void)nbd_shutdown(r->nbd, 0); /* without a clean shutdown, QEMU logs every disconnect */
        }
        nbd_close(r->nbd);
    }
    free(r->data);
    free(r);
    return rc;
}
