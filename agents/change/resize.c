/* resize.c - enlarges a disk of a running or stopped VM. */
#include "change/change.h"

#include <stdlib.h>
#include <string.h>

#include "base/bounded.h"
#include "common/json_access.h"
#include "common/units.h"
#include "disk/copy_data.h"
#include "disk/image_set.h"
#include "disk/qemu_img.h"
#include "domain/snapshot.h"
#include "move/target.h"
#include "volume/lvm.h"
#include "volume/volume.h"

#define SECTOR   512
#define SIZE_TOP (UINT64_C(1) << 53)

struct resize {
    struct change *c;
    const struct domain_disk *disk;
    const struct target_driver *driver;
    bool is_file, is_logical_volume;
    uint64_t old_size, new_size;
    uint64_t old_volume_size; /* of a logical volume */
};

static int read_size(struct resize *r)
{
    virDomainBlockInfo info;
    uint64_t bytes = 0;

    /* A directory of LUNs has paths of the same form, but LVM does not know them. */
    r->is_logical_volume = lvm_is_volume_path(r->disk->source) &&
                           lvm_volume_get_size(r->disk->source, &bytes, NULL) == RC_OK && bytes > 0;
    r->old_volume_size = bytes;
    if (r->c->dom != NULL) {
        if (virDomainGetBlockInfo(r->c->dom, r->disk->target, &info, 0) < 0) {
            return err_set(r->c->e, RC_FAILED, "cannot get the size of disk %s: %s", r->disk->target,
                           virt_why());
        }
        r->old_size = info.capacity;
        return RC_OK;
    }
    r->old_size = bytes;
    return r->is_logical_volume ? RC_OK
                                : target_get_virtual_size(r->disk->source, (struct slice){0, 0},
                                                          image_format(r->disk), &r->old_size, r->c->e);
}

static int compute_new_size(struct resize *r)
{
    const char *text = ocf_get("size");
    uint64_t bytes = strtoull(text, NULL, 10);

    if (bytes == 0 || bytes > SIZE_TOP) {
        return err_set(r->c->e, RC_USAGE, "'%s' is not a valid size", text);
    }
    r->new_size = ((text[0] == '+' ? r->old_size : 0) + bytes + SECTOR - 1) / SECTOR * SECTOR;
    if (r->new_size < r->old_size) {
        return err_set(r->c->e, RC_REFUSED, "disk %s has %s, and shrinking it to %s would destroy data",
                       r->disk->target, size_text(r->old_size).text, size_text(r->new_size).text);
    }
    return RC_OK;
}

/* Whether the cluster can enlarge the storage. A LUN must have been enlarged by its administrator. */
static bool storage_can_grow(const struct resize *r)
{
    return r->is_file || r->is_logical_volume || strncmp(r->disk->source, "rbd:", 4) == 0;
}

static int check_space(const struct resize *r)
{
    const uint64_t added = r->new_size - r->old_size;
    uint64_t reserved = 0; /* by an interrupted resize */
    char extension[PATH_MAX];

    if (r->is_file) {
        return change_check_space(r->disk->source, r->c->e);
    }
    if (r->is_logical_volume) {
        lvm_extension_path(r->disk->source, extension);
        (void)lvm_volume_get_size(extension, &reserved, NULL);
    }
    if (!storage_can_grow(r) || added <= reserved) {
        return RC_OK;
    }
    return r->driver->check_space(r->disk->source, added - reserved, 0, r->c->e);
}

static int report_clearing_progress(uint64_t done, uint64_t total, struct err *e)
{
    copy_print_progress(&(struct copy_pace){.total = total}, done);
    return done < total && bounded_cancelled()
               ? err_set(e, RC_FAILED, "the resize was cancelled, and the disk is unchanged")
               : RC_OK;
}

static int add_cleared_extents(const struct resize *r)
{
    const char *path = r->disk->source;
    struct err *e = r->c->e;
    char extension[PATH_MAX];

    lvm_extension_path(path, extension);
    if (target_change_volume_group(lvm_extension_create, path, vm.uuid, r->new_size - r->old_volume_size,
                                   e) != RC_OK) {
        return e->rc;
    }
    if (lvm_volume_activate(extension, true, e) != RC_OK ||
        lvm_volume_clear(extension, 0, report_clearing_progress, e) != RC_OK ||
        lvm_volume_activate(extension, false, e) != RC_OK ||
        target_change_volume_group(lvm_extension_append, path, vm.uuid, r->new_size, e) != RC_OK) {
        (void)r->driver->remove(extension, vm.uuid, &(struct err)ERR_INIT);
        return e->rc;
    }
    return RC_OK;
}

/* A logical volume grows by whole extents, and the guest gets all of it. */
static int grow_logical_volume(struct resize *r)
{
    if (r->new_size > r->old_volume_size && add_cleared_extents(r) != RC_OK) {
        return r->c->e->rc;
    }
    return lvm_volume_get_size(r->disk->source, &r->new_size, r->c->e);
}

/* QEMU refuses to resize an image with a bitmap that a crash has left inconsistent, and thus useless. */
static int remove_inconsistent_bitmaps(const struct resize *r)
{
    AUTO_JSON struct json_object *image = NULL;
    struct json_object *bitmaps;
    struct qmp q;
    int rc = RC_OK;

    qmp_init_for_domain(&q, r->c->dom);
    image = change_query_image(&q, r->disk, r->c->e);
    if (image == NULL) {
        return r->c->e->rc;
    }
    bitmaps = qmp_get_member(image, "dirty-bitmaps");
    for (size_t i = 0; i < list_length(bitmaps) && rc == RC_OK; i++) {
        struct json_object *bitmap = json_object_array_get_idx(bitmaps, i);

        if (get_bool(bitmap, "inconsistent")) {
            rc = qmp_call(&q, "block-dirty-bitmap-remove",
                          qmp_build_object("node:s name:s", qmp_get_member_text(image, "node-name"),
                                           qmp_get_member_text(bitmap, "name")),
                          NULL, r->c->e);
        }
    }
    return rc;
}

static int resize_in_qemu(const struct resize *r)
{
    if (strcmp(image_format(r->disk), "qcow2") == 0 && remove_inconsistent_bitmaps(r) != RC_OK) {
        return r->c->e->rc;
    }
    if (virDomainBlockResize(r->c->dom, r->disk->target, r->new_size, VIR_DOMAIN_BLOCK_RESIZE_BYTES) < 0) {
        return err_set(r->c->e, RC_FAILED, "%s", virt_why());
    }
    return RC_OK;
}

static int resize_with_qemu_img(const struct resize *r)
{
    AUTO_FREE char *image = NULL;
    struct err *e = r->c->e;

    if (strcmp(image_format(r->disk), "qcow2") == 0) {
        return qcow2_remove_bitmaps(r->disk, true, e) == RC_OK ? qcow2_resize(r->disk, r->new_size, e)
                                                               : e->rc;
    }
    image = target_build_qemu_filename(r->disk->source, (struct slice){0, 0}, e);
    return image != NULL ? qemu_img_resize(image, image_format(r->disk), r->new_size, false, e) : e->rc;
}

static int resize(struct resize *r)
{
    int rc = r->is_logical_volume ? grow_logical_volume(r) : RC_OK;

    if (rc == RC_OK && r->c->dom != NULL) {
        rc = resize_in_qemu(r);
    } else if (rc == RC_OK && !r->is_logical_volume) {
        rc = resize_with_qemu_img(r);
    }
    if (rc != RC_OK && !storage_can_grow(r)) {
        err_hint(r->c->e, "first enlarge the LUN or export on its storage, and rescan it on every node");
    }
    return rc;
}

static void print_summary(const struct resize *r)
{
    unsigned long long available = 0;
    bool overcommits = r->is_file && volume_check_space(r->disk->source, r->new_size - r->old_size,
                                                        &available) == RC_REFUSED;

    ocf_say(
        "summary: disk %s grew from %s to %s%s%s%s; now enlarge its partition and file system in the guest",
        r->disk->target, size_text(r->old_size).text, size_text(r->new_size).text,
        overcommits ? ", although its volume has only " : "", overcommits ? size_text(available).text : "",
        overcommits ? " free" : "");
}

int change_resize_disk(struct change *c)
{
    struct resize r = {.c = c, .disk = disk_find_resizable(c->d, c->name, c->e)};
    int rc;

    if (r.disk == NULL) {
        return c->e->rc;
    }
    r.driver = target_find_driver_for_disk(r.disk->source);
    r.is_file = strcmp(r.disk->type, "file") == 0;
    rc = read_size(&r);
    rc = rc == RC_OK ? compute_new_size(&r) : rc;
    if (rc == RC_OK && r.new_size == r.old_size) {
        ocf_say("summary: disk %s already has %s", r.disk->target, size_text(r.old_size).text);
        return RC_OK;
    }
    rc = rc == RC_OK ? check_space(&r) : rc;
    rc = rc == RC_OK ? change_begin(c) : rc;
    rc = rc == RC_OK ? resize(&r) : rc;
    if (rc == RC_OK) {
        print_summary(&r);
    }
    return rc;
}
