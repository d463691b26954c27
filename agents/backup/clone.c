#include "backup/clone.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/captures.h"
#include "base/freeze.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "common/shortcomings.h"
#include "backup/new_copy.h"
#include "create/new_disks.h"
#include "create/pending.h"
#include "create/progress.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "replica/delta/disk.h"
#include "replica/protocol/message.h"
#include "replica/send/source.h"
#include "replica/send/spool.h"
#include "vm/image_marks.h"

#define WRITE_MAX (1u << 20)

struct clone {
    bool freezes_windows;
    struct source source;
    const char *home; /* the volume for `scratch` */
    char scratch[64], scratch_path[PATH_MAX];
    struct {
        struct disk *disk;
        bool is_zero;
        struct passphrase *passphrase; /* NULL for a plain copy */
    } copy[DELTA_DISKS_MAX];           /* in the order of source.disks */
    uint64_t done, total;              /* bytes */
    /* Adjacent blocks are collected here, because each write waits for qemu-nbd. */
    uint8_t data[WRITE_MAX];
    uint32_t length;
    unsigned disk;
    uint64_t offset;
};

/* ---- copying ---- */

static int write_collected_blocks(struct clone *c, struct err *e)
{
    uint32_t length = c->length;

    c->length = 0;
    return length > 0 ? disk_write(c->copy[c->disk].disk, c->offset, c->data, length, e) : RC_OK;
}

static bool is_all_zeros(const uint8_t *data, uint64_t length)
{
    return data[0] == 0 && memcmp(data, data + 1, length - 1) == 0;
}

static int take_blocks(void *clone, unsigned disk, uint64_t offset, const void *data, uint64_t length,
                       struct err *e)
{
    struct clone *c = clone;
    int rc = RC_OK;

    c->done += length;
    if (disk != c->disk || offset != c->offset + c->length || c->length + length > WRITE_MAX) {
        progress_show((double)c->done / (double)c->total);
        rc = progress_check(e);
        rc = rc == RC_OK ? write_collected_blocks(c, e) : rc;
        c->disk = disk;
        c->offset = offset;
    }
    if (rc != RC_OK) {
        return rc;
    }
    if (data == NULL || is_all_zeros(data, length)) {
        return c->copy[disk].is_zero ? RC_OK : disk_write_zeros(c->copy[disk].disk, offset, length, e);
    }
    memcpy(c->data + c->length, data, length);
    c->length += (uint32_t)length;
    return RC_OK;
}

static int find_source_disk(const struct clone *c, const char *target)
{
    for (unsigned i = 0; i < c->source.disks.disks; i++) {
        if (strcmp(c->source.disks.disk[i].name, target) == 0) {
            return (int)i;
        }
    }
    return -1;
}

static int open_copy(struct clone *c, const struct new_disk *d, struct err *e)
{
    int i = find_source_disk(c, d->target);

    c->total += d->source_size;
    return new_copy_open(d, c->copy[i].passphrase, &c->copy[i].disk, &c->copy[i].is_zero, e);
}

static int read_source(struct clone *c, struct err *e)
{
    struct capture *capture = &c->source.capture;
    struct freeze freeze = {.uuid = c->source.uuid, .includes_windows = c->freezes_windows};
    [[maybe_unused]] AUTO_CLOSE int mark = captures_mark_as_clone(c->source.uuid);
    int rc, ended;

    capture->moment = capture->unmarked = c->source.keeper == NULL; /* a stopped VM does not write */
    capture->freeze = c->source.agent ? freeze_or_thaw_guest : NULL;
    capture->ctx = &freeze;
    rc = capture_begin_disk_export(capture, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = capture_read_disks(capture, take_blocks, c, e);
    ended = capture_end_disk_export(capture, rc == RC_OK ? e : NULL);
    rc = rc == RC_OK ? ended : rc;
    return rc == RC_OK ? write_collected_blocks(c, e) : rc;
}

static int copy_disks(void *clone, const struct new_disk *disks, unsigned count, struct err *e)
{
    struct clone *c = clone;
    struct spool spool;
    int rc = spool_open(&spool, c->home, strrchr(c->scratch, '/') + 1, e); /* creates scratch_path */

    for (unsigned i = 0; i < count && rc == RC_OK; i++) {
        rc = disks[i].kind == NEW_STREAM ? open_copy(c, &disks[i], e) : RC_OK;
    }
    progress_begin_step("copying the disks");
    rc = rc == RC_OK ? read_source(c, e) : rc;
    for (unsigned i = 0; i < c->source.disks.disks; i++) {
        int closed = disk_close(c->copy[i].disk, rc == RC_OK ? e : NULL);

        rc = rc == RC_OK ? closed : rc;
    }
    (void)rmdir(c->scratch_path);
    if (rc == RC_BUSY) {
        err_hint(e, "repeat the command when the VM is idle");
    } else if (rc == RC_IO) { /* the hints of the shared code are about replication */
        err_hint(e, "check the volume and its free space: clusterctl volume list");
    }
    return rc;
}

/* ---- opening the source ---- */

/* Lists the targets of the disks to read, as in "vda vdb". */
static void list_streamed_disks(struct json_object *disks, struct buf *out)
{
    for (size_t i = 0; i < list_length(disks); i++) {
        struct json_object *o = json_object_array_get_idx(disks, i);

        if (strcmp(message_get_text(o, "kind"), "stream") == 0) {
            buf_raw(out, message_get_text(o, "target"), strlen(message_get_text(o, "target")));
            buf_u8(out, ' ');
        }
    }
    buf_u8(out, 0);
}

/* Returns the space that the disk's chain of image files takes, or else the disk's size. */
static uint64_t estimate_data(struct json_object *disk, uint64_t size)
{
    struct image_backing image, next;
    uint64_t sum = 0;
    struct stat st;

    (void)snprintf(image.backing, sizeof image.backing, "%s", message_get_text(disk, "source"));
    (void)snprintf(image.format, sizeof image.format, "%s", message_get_text(disk, "format"));
    for (unsigned depth = 0; depth < IMAGE_CHAIN_MAX; depth++, image = next) {
        if (stat(image.backing, &st) < 0 || !S_ISREG(st.st_mode) ||
            image_read_backing_info(image.backing, image.format, &next) != RC_OK || next.data[0] != '\0') {
            break;
        }
        sum += (uint64_t)st.st_blocks * 512;
        if (next.whole || strcmp(image.format, "raw") == 0) {
            return sum < size ? sum : size;
        }
    }
    return size;
}

static int put_sizes(const struct clone *c, struct json_object *disks, struct err *e)
{
    for (size_t i = 0; i < list_length(disks); i++) {
        struct json_object *o = json_object_array_get_idx(disks, i);
        int at = find_source_disk(c, message_get_text(o, "target"));

        if (strcmp(message_get_text(o, "kind"), "stream") != 0) {
            continue;
        }
        if (at < 0) {
            return err_set(e, RC_BUSY, "the VM no longer has disk %s", message_get_text(o, "target"));
        }
        message_put_number(o, "source_size", c->source.disks.disk[at].size);
        message_put_number(o, "data", estimate_data(o, c->source.disks.disk[at].size));
    }
    return RC_OK;
}

/* Applies the rule of domain/encryption.h to one disk of the request. */
static int choose_encryption(struct clone *c, struct json_object *vm, struct json_object *disk, struct err *e)
{
    const char *target = message_get_text(disk, "target"),
               *accepted = message_get_text(vm, "accept_shortcomings");
    int i = find_source_disk(c, target), rc;

    if (i < 0 || !c->source.disks.disk[i].is_encrypted) {
        return RC_OK;
    }
    rc = passphrase_read(&c->source.disks.disk[i].secret, &c->copy[i].passphrase, e);
    if (rc == RC_OK) {
        put_text(disk, "secret", c->copy[i].passphrase->secret);
    }
    if (rc != RC_DENIED) {
        return rc;
    }
    if (!shortcomings_accept(accepted, SHORTCOMING_UNENCRYPTED, target)) {
        return source_refuse_plain_copy(message_get_text(vm, "name"), accepted, target, e);
    }
    (void)fprintf(stderr, "warning: the copy of disk %s is not encrypted: %s\n", target, e->msg);
    *e = (struct err)ERR_INIT;
    return RC_OK;
}

static int open_source(struct clone *c, struct json_object *request, const char *targets, struct err *e)
{
    struct json_object *vm = get_json(request, "source_vm"), *disks = get_json(request, "disks");
    const char *definition = get_text(vm, "definition");
    int rc;

    /* AppArmor lets QEMU open temporary files only in a spool directory. */
    (void)snprintf(c->scratch, sizeof c->scratch, ".clusterd/replica/clone-%.16s",
                   message_get_text(request, "id"));
    c->home = message_get_text(get_json(request, "place"), "home");
    (void)snprintf(c->scratch_path, sizeof c->scratch_path, "%s/%s", c->home, c->scratch);
    rc = definition != NULL
             ? source_open_stopped_vm(&c->source, definition, targets, c->scratch_path, true, e)
             : source_open_running_vm(&c->source, message_get_text(vm, "uuid"), targets, c->scratch_path,
                                      false, e);
    c->source.agent = c->source.agent && strcmp(message_get_text(vm, "freeze"), "no") != 0;
    c->freezes_windows = strcmp(message_get_text(vm, "freeze"), "yes") == 0;
    rc = rc == RC_OK ? marks_query_dirty_bitmaps(&c->source.qmp, &c->source.disks, e) : rc;
    for (size_t i = 0; i < list_length(disks) && rc == RC_OK; i++) {
        rc = choose_encryption(c, vm, json_object_array_get_idx(disks, i), e);
    }
    return rc == RC_OK ? put_sizes(c, disks, e) : rc;
}

int clone_create_disks(struct json_object *request, struct json_object *result, struct err *e)
{
    CLEANUP(buf_fini) struct buf targets = BUF_INIT;
    const char *stopped = get_text(get_json(request, "source_vm"), "definition");
    struct clone *c;
    int rc;

    if (stopped != NULL && image_marks_check_before_copy(stopped, e) != RC_OK) { /* D2, D15 */
        return e->rc;
    }
    list_streamed_disks(get_json(request, "disks"), &targets);
    if (targets.len == 1) {
        return new_disks_run_request(request, NULL, result, e);
    }
    c = targets.failed ? NULL : calloc(1, sizeof *c);
    if (c == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = open_source(c, request, (const char *)targets.data, e);
    if (rc == RC_OK) {
        const struct new_disks_stream stream = {copy_disks, c, c->source.uuid, c->scratch, NULL};

        rc = new_disks_run_request(request, &stream, result, e);
    }
    for (size_t i = 0; i < DELTA_DISKS_MAX; i++) {
        passphrase_free(c->copy[i].passphrase);
    }
    source_close(&c->source);
    free(c);
    return rc;
}

/* ---- cleaning up ---- */

/* QEMU would otherwise keep saving the blocks that the guest overwrites. */
static int end_abandoned_capture(const char *vm_uuid, const char *scratch_dir, struct err *e)
{
    struct source *source = calloc(1, sizeof *source);
    int rc;

    if (source == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = source_open_running_vm(source, vm_uuid, "", scratch_dir, true, e);
    rc = rc == RC_OK ? capture_clean_up_leftovers(&source->capture, e) : rc;
    source_close(source);
    free(source);
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

int clone_settle_disks(struct json_object *request, struct json_object *result, struct err *e)
{
    const char *home = message_get_text(request, "home"), *id = message_get_text(request, "id");

    (void)result;
    if (message_get_bool(request, "keep")) { /* the caller still holds the lock */
        return pending_remove(home, id, e);
    }
    return pending_settle(home, id, end_abandoned_capture, e);
}

int clone_settle_all_disks(struct err *e)
{
    return pending_settle_all(end_abandoned_capture, e);
}
