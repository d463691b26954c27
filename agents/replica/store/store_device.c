/*
 * store_device.c - replicas on LVM and Ceph.
 *
 * In such a replica, each image without a backing file is a *device*: a logical volume or RBD image in raw
 * format. Overlays and firmware state remain qcow2 files. The drivers of storage migration (move/target.h)
 * do everything that depends on the kind of storage.
 *
 * A device can be larger than its disk, and the excess holds arbitrary data. It is therefore always opened
 * with the disk's size, and a range is zeroed before it becomes part of the disk.
 *
 * The file DISK.N.device is written before its device is created, and deleted after its device, so no
 * crash leaves a device that the replica does not know.
 */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/disk_keeper.h"
#include "disk/qemu_img.h"
#include "disk/state.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "move/target.h"
#include "replica/delta/disk.h"
#include "common/clock.h"
#include "replica/store/definition.h"
#include "replica/store/firmware_disks.h"
#include "replica/store/store_impl.h"
#include "volume/lvm.h"

#define X(text)     ((const xmlChar *)(text))
#define UUID_LENGTH 36
#define ZERO_STEP   (UINT64_C(1) << 30)

/* ---- names ---- */

bool store_is_on_devices(const struct store *s)
{
    return s->has->storage[0] != '\0';
}

bool store_disk_needs_device(const struct store *s, const char *disk)
{
    return store_is_on_devices(s) && firmware_disk_state_file_name(disk) == NULL;
}

bool store_is_valid_storage(const char *storage)
{
    const struct target_driver *driver = target_find_driver_for_disk(storage);

    return driver != NULL && driver->create != NULL && strlen(storage) < STORE_STORAGE_SIZE &&
           (storage[0] != '/' || lvm_group_name(storage) != NULL);
}

int store_choose_storage(struct store *s, const char *storage, const char *secret, struct err *e)
{
    struct store_index *h = s->has;
    int rc;

    if (storage[0] == '\0' || store_is_on_devices(s) || h->layers > 0 || h->waitings > 0) {
        return RC_OK;
    }
    if (!store_is_valid_storage(storage)) {
        return err_set(e, RC_REFUSED, "cannot create disks for replicas on '%.200s'", storage);
    }
    (void)snprintf(h->storage, sizeof h->storage, "%s", storage);
    (void)snprintf(h->secret, sizeof h->secret, "%s", secret);
    h->created = (uint64_t)realtime_ms() / 1000;
    rc = store_save_index(s, e);
    if (rc != RC_OK) {
        store_reload_index(s);
    }
    return rc;
}

/* The name has the form that lets a storage migration delete the device after a failover. The creation time
 * keeps it apart from the devices of an earlier replica of this VM (D3). */
void store_device_name(const struct store *s, const struct layer_disk *d, char out[NET_DISK_SIZE])
{
    (void)snprintf(out, NET_DISK_SIZE, "%s/vm-%.16s-%s-%.36s.m%" PRIu64 "-%" PRIu32, s->has->storage,
                   s->first_name, d->name, s->uuid, s->has->created, d->image);
}

/* Returns the driver of the replica's storage, ready for use. */
static const struct target_driver *prepare_driver(const struct store *s)
{
    struct target_access access = {.hypervisor = "qemu:///system"};

    if (s->has->secret[0] != '\0') {
        (void)snprintf(access.secrets, sizeof access.secrets, "%s=%s", s->has->storage, s->has->secret);
    }
    store_volume_path(s, access.lvm_lock_volume);
    target_set_access(&access);
    return target_find_driver_for_disk(s->has->storage);
}

void store_device_qemu_filename(const struct store *s, const struct layer_disk *d, char out[STORE_PATH])
{
    char name[NET_DISK_SIZE];
    AUTO_FREE char *filename = NULL;

    (void)prepare_driver(s);
    store_device_name(s, d, name);
    filename = target_build_qemu_filename(name, (struct slice){0, d->size}, NULL);
    (void)snprintf(out, STORE_PATH, "%s", filename != NULL ? filename : "");
}

const struct layer_disk *store_find_device_below(const struct store *s, const struct layer *l,
                                                 const char *disk)
{
    const struct layer_disk *bottom = NULL;

    for (unsigned i = 0; i < s->has->layers; i++) {
        const struct layer_disk *d = layer_find_disk(s->has->layer[i], disk);

        bottom = d != NULL && !d->below ? d : bottom;
        if (s->has->layer[i] == l) {
            break;
        }
    }
    return bottom != NULL && bottom->device ? bottom : NULL;
}

/* ---- activating logical volumes (D6) ---- */

static int activate_device(struct store *s, const struct layer_disk *d, struct err *e)
{
    struct store_index *h = s->has;
    struct active_device *a = h->active;
    char name[NET_DISK_SIZE];
    bool was_active;

    store_device_name(s, d, name);
    while (a < h->active + h->actives && strcmp(a->name, name) != 0) {
        a++;
    }
    if (!lvm_is_volume_path(name) || a < h->active + h->actives) {
        return RC_OK;
    }
    if (h->actives == STORE_ACTIVE_MAX) {
        return err_set(e, RC_NO_MEMORY, "the replica has too many logical volumes");
    }
    /* An active volume is in use by a test copy, or else was left by a process that was killed. */
    was_active = access(name, F_OK) == 0;
    memcpy(a->name, name, sizeof name);
    a->stays = was_active && s->tests > 0;
    h->actives++;
    return was_active ? lvm_volume_refresh(name, e) : lvm_volume_activate(name, true, e);
}

int store_activate_devices(struct store *s, struct err *e)
{
    int rc = RC_OK;

    for (unsigned i = 0; i < s->has->layers; i++) {
        const struct layer *l = s->has->layer[i];

        for (unsigned k = 0; k < l->disks && rc == RC_OK; k++) {
            rc = l->disk[k].device ? activate_device(s, &l->disk[k], e) : RC_OK;
        }
    }
    if (rc != RC_OK) {
        store_deactivate_devices(s);
    }
    return rc;
}

void store_deactivate_devices(struct store *s)
{
    for (; s->has->actives > 0; s->has->actives--) {
        const struct active_device *a = &s->has->active[s->has->actives - 1];

        if (!a->stays) { /* after a failure, store_deactivate_leftovers() tries again */
            (void)lvm_volume_activate(a->name, false, NULL);
        }
    }
}

/* True if the logical volume belongs to this replica, and no VM can be using it. */
static bool is_idle_device_of_replica(const struct store *s, const char *path)
{
    char tag[64];

    (void)snprintf(tag, sizeof tag, "%.36s.m%" PRIu64 "-", s->uuid, s->has->created);
    return s->state == STORE_RECEIVING && s->tests == 0 && strstr(path, tag) != NULL;
}

static void deactivate_if_leftover(const char *volume_path, const char *site, const char *path)
{
    const char *dot = strrchr(path, '.');
    CLEANUP(store_close) struct store s = STORE_INIT;
    char uuid[UUID_LENGTH + 1], folder[STORE_PATH];

    if (!disk_name_is_cluster_generated(path) || dot - path < UUID_LENGTH) {
        return;
    }
    (void)snprintf(uuid, sizeof uuid, "%.*s", UUID_LENGTH, dot - UUID_LENGTH);
    /* Most active volumes are the disks of running VMs, so check before taking the lock. */
    if (store_find_replica_dir(volume_path, site, "none", uuid, folder, NULL) != RC_OK ||
        store_open_readonly(&s, folder, NULL) != RC_OK || !is_idle_device_of_replica(&s, path)) {
        return;
    }
    store_close(&s);
    if (store_open(&s, folder, false, NULL) == RC_OK && is_idle_device_of_replica(&s, path)) {
        (void)lvm_volume_activate(path, false, NULL);
    }
}

void store_deactivate_leftovers(const char *volume_path, const char *site, const char *storage)
{
    AUTO_CLOSEDIR DIR *d = lvm_group_name(storage) != NULL ? opendir(storage) : NULL;
    const struct dirent *f;
    char path[STORE_PATH];

    while (d != NULL && (f = readdir(d)) != NULL) {
        (void)snprintf(path, sizeof path, "%s/%s", storage, f->d_name);
        deactivate_if_leftover(volume_path, site, path);
    }
}

/* ---- creating, enlarging and deleting devices ---- */

static void record_path(const struct store *s, const struct layer_disk *d, char out[STORE_PATH])
{
    store_format_file_path(s, out, "%s.%" PRIu32 STORE_DEVICE_SUFFIX, d->name, d->image);
}

int store_get_device_size(const struct store *s, const struct layer_disk *d, uint64_t *bytes, struct err *e)
{
    char name[NET_DISK_SIZE];

    store_device_name(s, d, name);
    return prepare_driver(s)->get_size(name, bytes, e);
}

int store_reserve_device(struct store *s, const struct layer_disk *d, uint64_t bytes, struct err *e)
{
    const struct target_driver *driver = prepare_driver(s);
    char name[NET_DISK_SIZE], path[STORE_PATH], record[NET_DISK_SIZE + 32];
    uint64_t has;
    int rc = store_get_device_size(s, d, &has, e);

    store_device_name(s, d, name);
    record_path(s, d, path);
    if (rc == RC_OK && has < bytes) {
        (void)snprintf(record, sizeof record, "%" PRIu64 " %s\n", bytes, name);
        rc = files_replace(path, record, strlen(record), 0600, e);
    }
    if (rc == RC_OK && has < bytes) {
        rc = has == 0 ? driver->create(name, s->uuid, bytes, 0, e) : driver->grow(name, bytes, e);
    }
    return rc == RC_OK ? activate_device(s, d, e) : rc;
}

int store_extend_device(struct store *s, const struct layer_disk *d, uint64_t old_size, struct err *e)
{
    char filename[STORE_PATH];
    struct disk *disk = NULL;
    int rc, closed;

    if (d->size <= old_size) {
        return RC_OK;
    }
    store_device_qemu_filename(s, d, filename);
    rc = store_reserve_device(s, d, d->size, e);
    rc = rc == RC_OK ? disk_open(&disk, filename, true, e) : rc;
    for (uint64_t at = old_size; at < d->size && rc == RC_OK; at += ZERO_STEP) {
        rc = disk_write_zeros(disk, at, d->size - at < ZERO_STEP ? d->size - at : ZERO_STEP, e);
        if (s->on_progress != NULL) {
            s->on_progress();
        }
    }
    closed = disk_close(disk, rc == RC_OK ? e : NULL);
    return rc == RC_OK ? closed : rc;
}

int store_copy_to_device(struct store *s, const struct layer_disk *d, const char *source, const char *format,
                         struct err *e)
{
    char filename[STORE_PATH];
    const struct qemu_img_convert convert = {.source = source,
                                             .source_format = format,
                                             .target = filename,
                                             .target_format = "raw",
                                             .target_cache = "none",
                                             .target_exists = true};
    int rc = store_check_quota(s, d->size, e);

    store_device_qemu_filename(s, d, filename);
    rc = rc == RC_OK ? store_check_device_space(s, d->size, d->size, e) : rc;
    rc = rc == RC_OK ? store_reserve_device(s, d, d->size, e) : rc;
    return rc == RC_OK ? qemu_img_convert(&convert, e) : rc;
}

int store_delete_device(struct store *s, const struct layer_disk *d, struct err *e)
{
    char name[NET_DISK_SIZE], path[STORE_PATH];
    int rc;

    store_device_name(s, d, name);
    record_path(s, d, path);
    store_deactivate_devices(s);
    rc = prepare_driver(s)->remove(name, s->uuid, e);
    if (rc != RC_OK) {
        err_wrap(e, "cannot delete '%s'", name);
        return rc;
    }
    return unlink(path) == 0 ? RC_OK : err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
}

/* ---- checks ---- */

int store_check_device_space(const struct store *s, uint64_t added_bytes, uint64_t data_bytes, struct err *e)
{
    char name[NET_DISK_SIZE];

    (void)snprintf(name, sizeof name, "%s/any", s->has->storage);
    return prepare_driver(s)->check_space(name, added_bytes, data_bytes, e);
}

int store_check_device_unused(const struct store *s, const struct layer_disk *d, struct err *e)
{
    char name[NET_DISK_SIZE];

    store_device_name(s, d, name);
    return disk_keeper_check_disk_unlocked(name, e);
}

int store_check_devices_allow_saved_state(const struct store *s, struct err *e)
{
    const struct layer *l = store_find_layer_for_point(s, 0);

    for (unsigned i = 0; l != NULL && i < l->disks; i++) {
        const struct layer_disk *d = store_find_device_below(s, l, l->disk[i].name);
        char name[NET_DISK_SIZE];
        uint64_t bytes, mark;

        if (d == NULL) {
            continue;
        }
        store_device_name(s, d, name);
        if (name[0] != '/' && disk_mark_served(name, &bytes, &mark, e) != RC_OK) {
            err_hint(e,
                     "copy Ceph's client.admin keyring to /etc/ceph on each host of the replica site, or "
                     "fail over with a reboot: clusterctl replica failover %s",
                     s->name);
            return RC_REFUSED;
        }
    }
    return RC_OK;
}

/* ---- devices in the VM's definition ---- */

/* Gives `element`, a <disk> or <backingStore>, the type and <source> of the device. */
static int describe_device(const struct store *s, const struct layer_disk *d, xmlNode *element, struct err *e)
{
    char name[NET_DISK_SIZE];
    uint64_t bytes;
    xmlNode *described;
    int rc = store_get_device_size(s, d, &bytes, e);

    store_device_name(s, d, name);
    if (rc == RC_OK && bytes < d->size) {
        rc = err_set(e, RC_NOT_FOUND, "the replica's disk '%s' is missing or too small", name);
    }
    if (rc != RC_OK) {
        return rc;
    }
    described = target_build_disk_xml(name, (struct slice){0, bytes > d->size ? d->size : 0}, e);
    if (described == NULL) {
        return e->rc;
    }
    xml_remove_first_child_named(element, "source");
    (void)xmlAddChild(element, xmlDocCopyNode(xml_child(described, "source", false), element->doc, 1));
    (void)xmlSetProp(element, X("type"), X(prepare_driver(s)->xml_type));
    xmlFreeNode(described);
    return RC_OK;
}

static int put_device_in_disk(const struct store *s, const struct layer_disk *d, bool as_backing,
                              xmlNode *disk, struct err *e)
{
    xmlNode *driver = xml_child(disk, "driver", true), *backing;
    int rc;

    if (!as_backing) {
        (void)xmlSetProp(driver, X("type"), X("raw"));
        xml_remove_first_child_named(driver, "metadata_cache"); /* only for qcow2 */
        return describe_device(s, d, disk, e);
    }
    /* The definition must name the device, so that libvirt's hook activates it, or QEMU gets its secret. */
    backing = xmlNewChild(disk, NULL, X("backingStore"), NULL);
    (void)xmlSetProp(xmlNewChild(backing, NULL, X("format"), NULL), X("type"), X("raw"));
    rc = describe_device(s, d, backing, e);
    (void)xmlNewChild(backing, NULL, X("backingStore"), NULL);
    return rc;
}

int store_put_devices_in_definition(const struct store *s, const struct layer *l, bool as_backing, char **xml,
                                    struct err *e)
{
    xmlDoc *doc = xml_read(*xml, strlen(*xml), "the VM's definition", e);
    xmlNode *devices = doc != NULL ? xml_child(xmlDocGetRootElement(doc), "devices", true) : NULL;
    int rc = doc != NULL ? RC_OK : RC_BAD_INPUT;

    for (xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL && rc == RC_OK; n = n->next) {
        bool is_disk = xmlStrEqual(n->name, X("disk")) && xml_child(n, "source", true) != NULL;
        AUTO_XML_TEXT xmlChar *target =
            is_disk ? xmlGetNoNsProp(xml_child(n, "target", true), X("dev")) : NULL;
        const struct layer_disk *d =
            target != NULL ? store_find_device_below(s, l, (const char *)target) : NULL;

        rc = d != NULL ? put_device_in_disk(s, d, as_backing, n, e) : RC_OK;
    }
    free(*xml);
    *xml = rc == RC_OK ? serialize_domain_xml(doc, e) : NULL;
    xmlFreeDoc(doc);
    return rc == RC_OK && *xml == NULL ? RC_NO_MEMORY : rc;
}
