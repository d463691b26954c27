/*
 * mirror_bitmap.c - tracks the guest's writes while the agent copies an image itself (mirror_exact.c). It
 * uses a dirty bitmap, which it reads through QEMU's NBD server.
 */
#include "common/clock.h"
#include "move/mirror.h"

#include <libnbd.h>
#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"
#include "base/bounded.h"
#include "base/captures.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/qmp.h"
#include "disk/qcow2_walk.h"
#include "vm/vm.h"

#define RECORDING "storage-migration"
#define READING   "storage-migration-pass"
#define CONTEXT   "qemu:dirty-bitmap:" READING
#define PATH_SIZE 100
/* NBD's maximum, aligned; more requests would pause the guest longer. */
#define STATUS_REQUEST_MAX 0xffff0000u
#define RETRY_MS           100

DEFINE_CLEANUP(cleanup_nbd, struct nbd_handle *, nbd_close)

/* Builds the path of the VM's directory (`suffix` is ""), or of the NBD socket in it ("/nbd").
 * The directory exists for as long as QEMU might still have our bitmaps. The socket exists while we use
 * QEMU's NBD server. */
static const char *build_vm_runtime_dir_path(const char *suffix, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, CAPTURE_SOCKETS "/move-%.40s%.8s", vm.uuid, suffix);
    return out;
}

static int send_qmp_command(const struct mirrors *m, const char *command, struct json_object *args,
                            struct json_object **result, struct err *e)
{
    struct qmp q;

    qmp_init_for_domain(&q, m->dom);
    return qmp_call(&q, command, args, result, e);
}

static struct json_object *build_bitmap_qmp_args(const char *block_node, const char *bitmap_name)
{
    return qmp_build_object("node:s name:s", block_node, bitmap_name);
}

int bitmap_start_tracking_writes(const struct mirrors *m, const char *block_node, struct err *e)
{
    char folder[PATH_SIZE];
    uid_t uid;
    gid_t gid;
    int rc = files_mkdirs(CAPTURE_SOCKETS, 0711, e);

    rc = rc == RC_OK ? files_mkdirs(build_vm_runtime_dir_path("", folder), 0700, e) : rc;
    if (rc == RC_OK && (qemu_user(m->pace.qemu, &uid, &gid) != RC_OK || chown(folder, uid, gid) < 0)) {
        rc = err_set(e, RC_IO, "cannot give the QEMU user ownership of '%s': %s", folder, strerror(errno));
    }
    return rc == RC_OK ? send_qmp_command(m, "block-dirty-bitmap-add",
                                          build_bitmap_qmp_args(block_node, RECORDING), NULL, e)
                       : rc;
}

/* Starts QEMU's NBD server, waiting up to wait_ms if it is already in use. A replication cycle that uses
 * it stops it soon after noticing that this agent holds the VM's lock. */
static int start_qemu_nbd_server(const struct mirrors *m, long wait_ms, struct err *e)
{
    long until = monotonic_ms() + wait_ms;
    char path[PATH_SIZE];

    for (;;) {
        struct json_object *data = qmp_build_object("path:s", build_vm_runtime_dir_path("/nbd", path));
        struct err attempt = ERR_INIT;
        int rc = send_qmp_command(m, "nbd-server-start",
                                  qmp_build_object("addr:o", qmp_build_object("type:s data:o", "unix", data)),
                                  NULL, &attempt);

        if (rc == RC_OK) {
            return RC_OK;
        }
        if (strstr(attempt.msg, "already running") == NULL) {
            return err_set(e, rc, "%s", attempt.msg);
        }
        if (monotonic_ms() >= until || bounded_cancelled()) {
            return err_set(e, RC_BUSY, "a backup is using QEMU's NBD server; retry after the backup");
        }
        ocf_sleep_ms(RETRY_MS);
    }
}

static void stop_qemu_nbd_server(const struct mirrors *m)
{
    char path[PATH_SIZE];

    if (access(build_vm_runtime_dir_path("/nbd", path), F_OK) == 0 &&
        send_qmp_command(m, "nbd-server-stop", NULL, NULL, NULL) ==
            RC_OK) { /* this also removes the NBD export */
        (void)unlink(path);
    }
}

/* Atomically moves the dirty bits from the RECORDING bitmap to a new READING bitmap, which stays constant
 * while it is read. */
static int move_dirty_bits_to_reading_bitmap(const struct mirrors *m, const char *block_node, struct err *e)
{
    struct json_object *steps = json_object_new_array(), *sources = json_object_new_array();

    append_json(sources, json_object_new_string(RECORDING));
    append_json(steps, qmp_build_transaction_action(
                           "block-dirty-bitmap-add",
                           qmp_build_object("node:s name:s disabled:b", block_node, READING, true)));
    append_json(steps, qmp_build_transaction_action(
                           "block-dirty-bitmap-merge",
                           qmp_build_object("node:s target:s bitmaps:o", block_node, READING, sources)));
    append_json(steps, qmp_build_transaction_action("block-dirty-bitmap-clear",
                                                    build_bitmap_qmp_args(block_node, RECORDING)));
    return send_qmp_command(m, "transaction", qmp_build_object("actions:o", steps), NULL, e);
}

static int export_reading_bitmap_over_nbd(const struct mirrors *m, const char *block_node, struct err *e)
{
    struct json_object *bitmaps = json_object_new_array();

    append_json(bitmaps, json_object_new_string(READING));
    return send_qmp_command(
        m, "block-export-add",
        qmp_build_object("type:s id:s node-name:s name:s bitmaps:o", "nbd", READING, block_node, "", bitmaps),
        NULL, e);
}

struct reading {
    struct buf *written;
    uint64_t at;
};

static int append_dirty_extents(void *arg, const char *context, uint64_t at, uint32_t *entries, size_t n,
                                int *error)
{
    struct reading *r = arg;

    (void)context;
    (void)error;
    for (size_t i = 0; i + 1 < n; i += 2) {
        if ((entries[i + 1] & 1) != 0) {
            buf_raw(r->written, &(struct range){at, at + entries[i]}, sizeof(struct range));
        }
        at += entries[i];
    }
    r->at = at;
    return 0;
}

static int read_dirty_ranges_over_nbd(struct buf *written_ranges, struct err *e)
{
    CLEANUP(cleanup_nbd) struct nbd_handle *nbd = nbd_create();
    struct reading r = {written_ranges, 0};
    char path[PATH_SIZE];
    int64_t size = -1;
    bool ok = nbd != NULL && nbd_add_meta_context(nbd, CONTEXT) == 0 &&
              nbd_connect_unix(nbd, build_vm_runtime_dir_path("/nbd", path)) == 0 &&
              nbd_can_meta_context(nbd, CONTEXT) == 1 && (size = nbd_get_size(nbd)) >= 0;

    while (ok && r.at < (uint64_t)size) {
        uint64_t at = r.at, left = (uint64_t)size - at;

        ok = nbd_block_status(nbd, left < STATUS_REQUEST_MAX ? left : STATUS_REQUEST_MAX, at,
                              (nbd_extent_callback){.callback = append_dirty_extents, .user_data = &r},
                              0) == 0 &&
             r.at > at;
    }
    if (!ok) {
        return err_set(e, RC_FAILED, "cannot read the changed blocks from QEMU: %s",
                       nbd_get_error() != NULL ? nbd_get_error() : "it does not report them");
    }
    (void)nbd_shutdown(nbd, 0);
    return written_ranges->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
}

int bitmap_collect_writes(const struct mirrors *m, const char *block_node, long wait_ms,
                          struct buf *written_ranges, struct err *e)
{
    int rc = start_qemu_nbd_server(m, wait_ms, e);

    rc = rc == RC_OK ? move_dirty_bits_to_reading_bitmap(m, block_node, e) : rc;
    rc = rc == RC_OK ? export_reading_bitmap_over_nbd(m, block_node, e) : rc;
    rc = rc == RC_OK ? read_dirty_ranges_over_nbd(written_ranges, e) : rc;
    stop_qemu_nbd_server(m);
    return rc == RC_OK ? send_qmp_command(m, "block-dirty-bitmap-remove",
                                          build_bitmap_qmp_args(block_node, READING), NULL, e)
                       : rc;
}

int overlay_check_unused(const struct mirrors *m, const struct mirror *v, struct err *e)
{
    AUTO_JSON struct json_object *disks = NULL;
    struct stat st;
    int rc;

    if (v->switched || stat(v->overlay, &st) < 0 || qemu_has_open(m->pace.qemu, &st) != 1) {
        return RC_OK;
    }
    rc = send_qmp_command(m, "query-block", NULL, &disks, e);
    for (size_t i = 0; rc == RC_OK && i < json_object_array_length(disks); i++) {
        if (strstr(qmp_get_member_text(json_object_array_get_idx(disks, i), "inserted.file"), v->overlay) !=
            NULL) {
            rc = err_set(e, RC_FAILED,
                         "QEMU uses the temporary overlay '%s' for disk %s, but libvirt does not know it; "
                         "do not resume the VM, but stop it with --force and start it again",
                         v->overlay, v->disk);
        }
    }
    return rc;
}

void bitmaps_remove(const struct mirrors *m)
{
    AUTO_JSON struct json_object *nodes = NULL;
    char folder[PATH_SIZE];

    if (access(build_vm_runtime_dir_path("", folder), F_OK) < 0) {
        return;
    }
    stop_qemu_nbd_server(m);
    if (send_qmp_command(m, "query-named-block-nodes", qmp_build_object("flat:b", true), &nodes, NULL) !=
        RC_OK) {
        return;
    }
    for (size_t i = 0; i < json_object_array_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i),
                           *all = qmp_get_member(node, "dirty-bitmaps");

        for (size_t k = 0; all != NULL && k < json_object_array_length(all); k++) {
            const char *name = qmp_get_member_text(json_object_array_get_idx(all, k), "name");

            if (strcmp(name, RECORDING) == 0 || strcmp(name, READING) == 0) {
                (void)send_qmp_command(m, "block-dirty-bitmap-remove",
                                       build_bitmap_qmp_args(qmp_get_member_text(node, "node-name"), name),
                                       NULL, NULL);
            }
        }
    }
    (void)rmdir(folder);
}
