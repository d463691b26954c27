#include "move/target.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "base/program.h"
#include "common/hash.h"
#include "common/json.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "common/units.h"
#include "disk/disk_keeper.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "disk/qemu_img.h"
#include "domain/encryption.h"
#include "volume/lvm.h"

#define X(text) ((const xmlChar *)(text))
/* Partition tables and the usual file system, RAID and LVM signatures are within this many bytes of a
 * disk's start or end. */
#define EDGE      (UINT64_C(4) << 20)
#define USERS_MAX (64u << 20)

/* ---- addressing ---- */

static int fail_unsupported_storage_type(const char *disk, struct err *e)
{
    return err_set(e, RC_REFUSED, "the storage type of '%s' does not support this kind of copy", disk);
}

static char *build_qemu_json_filename(const struct target_driver *driver, const char *disk, struct slice part)
{
    AUTO_JSON json_object *top = json_object_new_object();
    json_object *file = json_object_new_object();
    char *text;

    driver->locate(disk, file);
    if (part.size != 0) {
        json_object *window = json_object_new_object();

        (void)json_object_object_add(window, "driver", json_object_new_string("raw"));
        (void)json_object_object_add(window, "offset", json_object_new_int64((int64_t)part.offset));
        (void)json_object_object_add(window, "size", json_object_new_int64((int64_t)part.size));
        (void)json_object_object_add(window, "file", file);
        file = window;
    }
    (void)json_object_object_add(top, "file", file);
    return asprintf(&text, "json:%s", json_object_to_json_string_ext(top, JSON_C_TO_STRING_PLAIN)) > 0 ? text
                                                                                                       : NULL;
}

char *target_build_qemu_filename(const char *disk, struct slice part, struct err *e)
{
    const struct target_driver *driver = target_find_driver_for_disk(disk);
    char url[NET_DISK_SIZE + 8], *text;

    if (part.size == 0 && (disk[0] == '/' || driver == NULL)) {
        text = strdup(net_disk_format_url(disk, url) ? url : disk);
    } else if (driver == NULL) {
        (void)fail_unsupported_storage_type(disk, e);
        return NULL;
    } else {
        text = build_qemu_json_filename(driver, disk, part);
    }
    if (text == NULL) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return text;
}

/* Rewrites qemu-img's error in e, without the JSON file name that qemu-img prints before its reason. */
static int fail_qemu_img(const char *verb, const char *disk, struct err *e)
{
    const char *end = strstr(e->msg, "}': ");
    char why[sizeof e->msg];

    (void)snprintf(why, sizeof why, "%s", end != NULL ? end + strlen("}': ") : e->msg);
    return err_set(e, RC_FAILED, "cannot %s '%s': %s", verb, disk, why);
}

int target_get_virtual_size(const char *disk, struct slice part, const char *format, uint64_t *bytes,
                            struct err *e)
{
    char *locator = target_build_qemu_filename(disk, part, e);
    bool known;
    int rc;

    if (locator == NULL) {
        return e->rc;
    }
    rc = image_virtual_size(locator, format, bytes, &known, e);
    free(locator);
    if (rc != RC_OK) {
        return fail_qemu_img("open", disk, e);
    }
    return known ? RC_OK : err_set(e, RC_FAILED, "qemu-img did not report the size of '%s'", disk);
}

static void set_number_attribute(xmlNode *n, const char *name, uint64_t value)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRIu64, value);
    (void)xmlSetProp(n, X(name), X(text));
}

xmlNode *target_build_disk_xml(const char *disk, struct slice part, struct err *e)
{
    const struct target_driver *driver = target_find_driver_for_disk(disk);
    xmlNode *n = xmlNewNode(NULL, X("disk")), *source = xmlNewChild(n, NULL, X("source"), NULL);
    int rc = source == NULL   ? err_set(e, RC_NO_MEMORY, "out of memory")
             : driver == NULL ? fail_unsupported_storage_type(disk, e)
                              : driver->describe(disk, source, e);

    if (rc != RC_OK || driver == NULL) {
        xmlFreeNode(n);
        return NULL;
    }
    (void)xmlSetProp(n, X("type"), X(driver->xml_type));
    if (part.size != 0) {
        xmlNode *slice = xmlNewChild(xmlNewChild(source, NULL, X("slices"), NULL), NULL, X("slice"), NULL);

        (void)xmlSetProp(slice, X("type"), X("storage"));
        set_number_attribute(slice, "offset", part.offset);
        set_number_attribute(slice, "size", part.size);
    }
    return n;
}

/* ---- activation (D6) ---- */

int target_activate_logical_volume(const char *disk, bool *activated, struct err *e)
{
    *activated = lvm_is_volume_path(disk) && access(disk, F_OK) != 0;
    if (*activated && lvm_volume_activate(disk, true, e) != RC_OK) {
        *activated = false;
        err_wrap(e, "'%s' does not exist on this host, and cannot be activated as a logical volume", disk);
        return e->rc;
    }
    return RC_OK;
}

void target_deactivate_logical_volume(const char *disk, bool was_activated_here)
{
    struct err e = ERR_INIT;

    if (was_activated_here && lvm_volume_activate(disk, false, &e) != RC_OK) {
        ocf_say("note: cannot deactivate logical volume '%s' on this host: %s", disk, e.msg);
    }
}

/* Refuses a qcow2 image with internal snapshots or encryption, which a raw copy cannot hold. */
static int check_image_convertible_to_raw(const struct domain_disk *k, struct err *e)
{
    struct qcow2 q = {0};
    int rc;

    if (strcmp(image_format(k), "qcow2") != 0) {
        return RC_OK;
    }
    if (encryption_refuse_plain_copy(k, "its copy in raw format", e) != RC_OK) {
        err_hint(e, "choose a volume that stores files, or clone the VM to this volume");
        return RC_REFUSED;
    }
    rc = k->source[0] == '/' ? qcow2_read_header(k->source, &q, e) : RC_OK;
    if (rc != RC_OK || q.snapshots == 0) {
        return rc;
    }
    (void)err_set(e, RC_REFUSED,
                  "'%s' has internal snapshots, which would be lost when the image is copied to raw format",
                  k->source);
    err_hint(e, "delete the snapshots first: clusterctl vm snapshot remove VM NAME");
    return RC_REFUSED;
}

int target_measure_offline_source(const struct domain_disk *k, uint64_t *bytes, struct err *e)
{
    bool activated;
    int rc = target_activate_logical_volume(k->source, &activated, e);

    rc = rc == RC_OK ? check_image_convertible_to_raw(k, e) : rc;
    rc =
        rc == RC_OK ? target_get_virtual_size(k->source, disk_slice_range(k), image_format(k), bytes, e) : rc;
    target_deactivate_logical_volume(k->source, activated);
    return rc;
}

/* ---- existing disks that the operator named as the destination of a copy (D12) ---- */

static int check_target_disk_unused(const struct target_driver *driver, const char *disk, struct err *e)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    const char *path = ocf_get("disk_users");
    int rc = *path != '\0' ? files_read(path, USERS_MAX, &list, e) : RC_OK;
    char *rest = (char *)list.data, *user;

    while (rc == RC_OK && (user = strsep(&rest, "\n")) != NULL) {
        const char *other = strsep(&user, "\t");

        if (user != NULL &&
            (strcmp(other, disk) == 0 || (driver->is_alias != NULL && driver->is_alias(disk, other)))) {
            rc = err_set(e, RC_REFUSED, "target disk '%s' is in use by %s, as '%s' (D12)", disk, user, other);
        }
    }
    return rc == RC_OK ? disk_keeper_check_disk_unlocked(disk, e) : rc;
}

/* Checks that both ends of the disk are zero, or with `overwrite` overwrites them with zeros. Returns
 * RC_REFUSED if the check finds data. */
static int check_or_zero_disk_ends(const char *disk, uint64_t size, bool overwrite, struct err *e)
{
    uint64_t edge = size < EDGE ? size : EDGE;
    char zeros[120];
    int status = 0;

    (void)snprintf(zeros, sizeof zeros,
                   "json:{\"file\":{\"driver\":\"null-co\",\"read-zeroes\":true,\"size\":%" PRIu64 "}}",
                   edge);
    for (int i = 0; i < 2 && status == 0; i++) {
        char *part = target_build_qemu_filename(disk, (struct slice){i == 0 ? 0 : size - edge, edge}, e);
        const char *const compare[] = {"qemu-img", "compare", "-q",  "-T",  "none", "-f",
                                       "raw",      "-F",      "raw", zeros, part,   NULL};
        const struct qemu_img_convert convert = {.source = zeros,
                                                 .source_format = "raw",
                                                 .target = part,
                                                 .target_format = "raw",
                                                 .target_cache = "none",
                                                 .target_exists = true};

        if (part == NULL) {
            return e->rc;
        }
        status = overwrite ? qemu_img_convert(&convert, e) : program_run_for_exit_status(compare, environ, e);
        free(part);
    }
    if (status == 1 && !overwrite) {
        (void)err_set(e, RC_REFUSED, "target disk '%s' is not empty (D12)", disk);
        err_hint(
            e, "name another disk, or if its data is not needed, overwrite its first and last %s with zeros",
            size_text(EDGE).text);
        return RC_REFUSED;
    }
    if (status != 0) {
        return fail_qemu_img(overwrite ? "write" : "read", disk, e);
    }
    *e = (struct err)ERR_INIT;
    return RC_OK;
}

/* Returns true if the cluster has recorded (in the parameter `checked`) that the disk with this ID was
 * empty when it was chosen as the destination for this VM. */
static bool was_disk_verified_empty(uint64_t disk_id)
{
    const char *at = ocf_get("checked");

    for (char *end; *at != '\0'; at = end + (*end != '\0')) {
        if (strtoull(at, &end, 10) == disk_id) {
            return true;
        }
    }
    return false;
}

static int check_target_large_enough(const char *disk, uint64_t needed_bytes, uint64_t *actual_bytes,
                                     struct err *e)
{
    int rc = target_get_virtual_size(disk, (struct slice){0, 0}, "raw", actual_bytes, e);

    if (rc == RC_OK && *actual_bytes < needed_bytes) {
        rc = err_set(e, RC_REFUSED, "target disk '%s' is too small: it has %s, and needs %s more", disk,
                     size_text(*actual_bytes).text, size_text(needed_bytes - *actual_bytes).text);
        err_hint(e, "enlarge it to at least %" PRIu64 " bytes, or name another disk", needed_bytes);
    }
    return rc;
}

/* Checks an existing disk that the operator named as the destination: that nothing else uses it, that it can
 * be identified, and that it holds at least `needed_bytes`. Its contents are not checked. Sets *actual_bytes
 * to its size, and *id to a hash of its name and identity. */
static int check_user_chosen_target_disk(const char *disk, uint64_t needed_bytes, uint64_t *actual_bytes,
                                         uint64_t *id, struct err *e)
{
    const struct target_driver *driver = target_find_driver_for_disk(disk);
    char identity[DISK_ID_SIZE] = "";
    struct hash h = hash_bytes((struct hash){0, 0}, disk, strlen(disk));
    int rc;

    if (driver == NULL || driver->check == NULL) {
        return fail_unsupported_storage_type(disk, e);
    }
    rc = check_target_disk_unused(driver, disk, e);
    rc = rc == RC_OK ? driver->check(disk, identity, e) : rc;
    *id = hash_bytes(h, identity, strlen(identity)).lo >> 1;
    return rc == RC_OK ? check_target_large_enough(disk, needed_bytes, actual_bytes, e) : rc;
}

static int prepare_user_chosen_target_disk(const char *disk, uint64_t needed_bytes, struct err *e)
{
    uint64_t size = 0, id = 0;
    bool activated;
    int rc = target_activate_logical_volume(disk, &activated, e);

    rc = rc == RC_OK ? check_user_chosen_target_disk(disk, needed_bytes, &size, &id, e) : rc;
    /* A disk verified earlier holds only this VM's partial copy, so it is zeroed. */
    rc = rc == RC_OK ? check_or_zero_disk_ends(disk, size, was_disk_verified_empty(id), e) : rc;
    target_deactivate_logical_volume(disk, activated);
    if (rc == RC_OK) {
        ocf_say("checked: %" PRIu64 ":%s", id, disk);
    }
    return rc;
}

/* ---- all destination disks, whether created here or named by the operator ---- */

int target_prepare_disk_for_copy(const char *disk, const char *vm_uuid, uint64_t virtual_size,
                                 uint64_t data_bytes, struct err *e)
{
    const struct target_driver *driver = target_find_driver_for_disk(disk);
    /* Checks that libvirt can use the disk. */
    xmlNode *described = target_build_disk_xml(disk, (struct slice){0, 0}, e);
    int rc;

    if (described == NULL) {
        return e->rc;
    }
    xmlFreeNode(described);
    if (disk_is_user_named_device_or_network(disk)) {
        return prepare_user_chosen_target_disk(disk, virtual_size, e);
    }
    rc = driver->create != NULL ? driver->create(disk, vm_uuid, virtual_size, data_bytes, e)
                                : fail_unsupported_storage_type(disk, e);
    if (rc == RC_OK) {
        ocf_say("made: %s: %" PRIu64 " bytes", disk, virtual_size);
    }
    return rc;
}

int target_verify_disk_before_copy(const char *disk, uint64_t needed_bytes, struct slice *usable_part,
                                   struct err *e)
{
    bool named = disk_is_user_named_device_or_network(disk);
    uint64_t size = 0, id = 0;
    int rc = named ? check_user_chosen_target_disk(disk, needed_bytes, &size, &id, e)
                   : check_target_large_enough(disk, needed_bytes, &size, e);

    if (rc == RC_OK && named && *ocf_get("checked") != '\0' && !was_disk_verified_empty(id)) {
        rc = err_set(e, RC_REFUSED, "'%s' on this host is not the disk that was checked for the copy (D1)",
                     disk);
    }
    rc = rc == RC_OK && named ? check_or_zero_disk_ends(disk, size, false, e) : rc;
    *usable_part = (struct slice){0, size > needed_bytes ? needed_bytes : 0};
    return rc;
}

int target_delete_disk(const char *disk, const char *vm_uuid, struct err *e)
{
    const struct target_driver *driver = target_find_driver_for_disk(disk);

    return driver != NULL && driver->remove != NULL
               ? driver->remove(disk, vm_uuid, e)
               : err_set(e, RC_REFUSED, "the cluster does not delete disks on this type of storage");
}
