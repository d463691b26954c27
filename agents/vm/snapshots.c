#include "vm/snapshots.h"

#include <errno.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "common/rc.h"
#include "domain/firmware.h"
#include "vm/definition.h"
#include "vm/snapshot_file.h"
#include "vm/vm.h"

#define TAKE_MS 5000 /* maximum wait for the lock; longer than a synchronisation takes */
#define LAST_MS 3000

/* ---- reading libvirt's metadata ---- */

/* Returns the number of snapshots and checkpoints in libvirt, or -1 on error. */
static int count_snapshots_and_checkpoints(virDomainPtr dom)
{
    int snapshots = virDomainListAllSnapshots(dom, NULL, 0);
    int checkpoints = snapshots < 0 ? -1 : virDomainListAllCheckpoints(dom, NULL, 0);

    return checkpoints < 0 ? -1 : snapshots + checkpoints;
}

/* Sets the error for a failed listing. Returns RC_BUSY if the domain is busy, because libvirt may not know
 * the name of a snapshot that is still being created. */
static int set_snapshot_listing_error(virDomainPtr dom, struct err *e)
{
    (void)err_set(e, RC_FAILED, "cannot list the VM's snapshots in libvirt: %s", virt_why());
    return virt_is_held(dom) ? RC_BUSY : RC_FAILED;
}

static int add_snapshot_or_checkpoint(struct snapshot_list *k, enum snapshot_kind kind, const char *name,
                                      char *xml, bool is_current, struct err *e)
{
    struct snapshot_list_item *item = snapshot_list_add(k, kind, name, xml);
    int rc = item ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");

    if (item) {
        item->current = is_current;
    }
    free(xml);
    return rc;
}

static int read_snapshots(virDomainPtr dom, struct snapshot_list *k, struct err *e)
{
    AUTO_FREE virDomainSnapshotPtr *list = NULL;
    int n = virDomainListAllSnapshots(dom, &list, VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL);
    int rc = n < 0 ? set_snapshot_listing_error(dom, e) : RC_OK;

    for (int i = 0; i < n; i++) {
        char *xml = rc == RC_OK ? virDomainSnapshotGetXMLDesc(list[i], VIR_DOMAIN_SNAPSHOT_XML_SECURE) : NULL;

        if (xml) {
            rc = add_snapshot_or_checkpoint(k, KIND_SNAPSHOT, virDomainSnapshotGetName(list[i]), xml,
                                            virDomainSnapshotIsCurrent(list[i], 0) == 1, e);
        } else if (rc == RC_OK) {
            rc = set_snapshot_listing_error(dom, e);
        }
        (void)virDomainSnapshotFree(list[i]);
    }
    return rc;
}

static int read_checkpoints(virDomainPtr dom, struct snapshot_list *k, struct err *e)
{
    AUTO_FREE virDomainCheckpointPtr *list = NULL;
    int n = virDomainListAllCheckpoints(dom, &list, VIR_DOMAIN_CHECKPOINT_LIST_TOPOLOGICAL);
    int rc = n < 0 ? set_snapshot_listing_error(dom, e) : RC_OK;

    for (int i = 0; i < n; i++) {
        char *xml =
            rc == RC_OK ? virDomainCheckpointGetXMLDesc(list[i], VIR_DOMAIN_CHECKPOINT_XML_SECURE) : NULL;

        if (xml) {
            rc = add_snapshot_or_checkpoint(k, KIND_CHECKPOINT, virDomainCheckpointGetName(list[i]), xml,
                                            false, e);
        } else if (rc == RC_OK) {
            rc = set_snapshot_listing_error(dom, e);
        }
        (void)virDomainCheckpointFree(list[i]);
    }
    return rc;
}

static int read_metadata_from_libvirt(virDomainPtr dom, struct snapshot_list *k, struct err *e)
{
    int rc;

    snapshot_list_init(k);
    rc = read_snapshots(dom, k, e);
    rc = rc == RC_OK ? read_checkpoints(dom, k, e) : rc;
    if (rc != RC_OK) {
        snapshot_list_fini(k);
    }
    return rc;
}

/* ---- the metadata file and libvirt's metadata of one VM ---- */

struct snapshot_sync {
    virDomainPtr dom;
    char path[PATH_MAX]; /* the metadata file */
    char life[64];       /* identifies the current QEMU process */
    int lock;            /* held during the synchronisation */
    struct buf text;     /* the file's current contents */
    struct snapshot_list file, libvirt;
};

static void format_snapshot_lock_name(char out[QEMU_UUID_SIZE + 16])
{
    (void)snprintf(out, QEMU_UUID_SIZE + 16, "%s.snapshots", vm.uuid);
}

/* Returns true if the file's metadata was already loaded into libvirt for the current QEMU process. */
static bool is_metadata_loaded_into_libvirt(const struct snapshot_sync *s)
{
    char name[QEMU_UUID_SIZE + 16], note[128];

    format_snapshot_lock_name(name);
    return lock_last(ocf_get("lock_dir"), name, note, sizeof note, NULL) && strstr(note, s->life) != NULL;
}

static int take_snapshot_metadata_lock(struct snapshot_sync *s, long timeout_ms, struct err *e)
{
    char name[QEMU_UUID_SIZE + 16];

    format_snapshot_lock_name(name);
    s->lock = lock_take(ocf_get("lock_dir"), name, timeout_ms, e);
    return s->lock < 0 ? s->lock : RC_OK;
}

static bool redefine_snapshot(const struct snapshot_sync *s, const struct snapshot_list_item *item);

/* Redefines libvirt's snapshots with the new disk paths. Otherwise a revert would start QEMU with the old
 * paths. */
static int redefine_snapshots_with_new_paths(const struct snapshot_sync *s, const struct domain *d,
                                             struct err *e)
{
    CLEANUP(snapshot_list_fini) struct snapshot_list moved = {.n = 0};
    int rc = snapshots_read_metadata(s->path, d, &moved, e);

    for (size_t i = 0; rc == RC_OK && i < moved.n; i++) {
        const struct snapshot_list_item *item = &moved.item[i];
        virDomainSnapshotPtr known =
            item->kind == KIND_SNAPSHOT ? virDomainSnapshotLookupByName(s->dom, item->name, 0) : NULL;

        if (known != NULL) {
            (void)virDomainSnapshotFree(known);
            rc = redefine_snapshot(s, item)
                     ? RC_OK
                     : err_set(e, RC_FAILED, "cannot update the disk paths of snapshot '%s': %s", item->name,
                               virt_why());
        }
    }
    return rc == RC_CORRUPT ? RC_OK : rc; /* read_snapshot_metadata_file() reports that */
}

/* After a storage migration, makes the snapshot metadata use the new disk paths, both in libvirt and in
 * the metadata file. */
static int switch_snapshots_to_new_disk_paths(struct snapshot_sync *s, const struct domain *d, struct err *e)
{
    int rc = take_snapshot_metadata_lock(s, TAKE_MS, e);

    if (rc == RC_OK) {
        rc = is_metadata_loaded_into_libvirt(s) ? redefine_snapshots_with_new_paths(s, d, e) : RC_OK;
        rc = rc == RC_OK ? snapshots_commit_moved_metadata(s->path, d, e) : rc;
        (void)close(s->lock);
    }
    s->lock = -1;
    return rc;
}

static int find_metadata_file(struct snapshot_sync *s, struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    const struct domain *def = vm.domain.n_disks ? &vm.domain : &d;
    int rc = def == &d ? vm_definition(&d, e) : RC_OK;
    char folder[FIRMWARE_PATH_SIZE];

    if (rc == RC_OK && !firmware_choose_dir(def, def->name, def->uuid, ocf_get("volume_dir"), folder)) {
        rc = err_set(
            e, RC_NOT_FOUND,
            "cannot store the snapshot metadata, because none of the VM's disks is on a cluster volume");
    }
    if (rc == RC_OK) {
        (void)snprintf(s->path, sizeof s->path, "%s/snapshots", folder);
        rc = snapshots_fetch_file(def, ocf_get("volume_dir"), SEARCH_OWN_VOLUMES, e);
    }
    if (rc == RC_OK && snapshots_have_moved_metadata(s->path, def)) {
        rc = switch_snapshots_to_new_disk_paths(s, def, e);
    }
    return rc;
}

static int snapshot_sync_init(struct snapshot_sync *s, virDomainPtr dom, struct err *e)
{
    int rc;

    memset(s, 0, sizeof *s);
    s->dom = dom;
    s->lock = -1;
    (void)snprintf(s->life, sizeof s->life, "domain %u, QEMU %d;", virDomainGetID(dom), qemu_find(vm.uuid));
    rc = find_metadata_file(s, e);
    return rc == RC_NOT_FOUND && count_snapshots_and_checkpoints(dom) == 0
               ? RC_OK
               : rc; /* no snapshots, so no file is needed */
}

static void snapshot_sync_fini(struct snapshot_sync *s)
{
    if (s->lock >= 0) {
        (void)close(s->lock);
    }
    buf_fini(&s->text);
    snapshot_list_fini(&s->file);
    snapshot_list_fini(&s->libvirt);
}

/* Returns true if there is no metadata file and libvirt has no snapshots or checkpoints, as for most VMs. */
static bool has_no_metadata(const struct snapshot_sync *s)
{
    return access(s->path, F_OK) < 0 && errno == ENOENT && count_snapshots_and_checkpoints(s->dom) == 0;
}

/* Reads the metadata file. A damaged file is renamed, and libvirt's current metadata is used instead. */
static int read_snapshot_metadata_file(struct snapshot_sync *s, struct err *e)
{
    char aside[PATH_MAX + 8];
    int rc = files_read(s->path, SNAPSHOT_FILE_MAX, &s->text, e);

    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? RC_OK : rc;
    }
    rc = snapshot_list_parse(s->text.data, s->text.len, &s->file, e);
    if (rc == RC_CORRUPT) {
        (void)snprintf(aside, sizeof aside, "%s.damaged", s->path);
        ocf_say("event: cannot read the snapshot metadata in '%s' (%s); the file was renamed to '%s'",
                s->path, e->msg, aside);
        buf_reset(&s->text);
        rc = rename(s->path, aside) < 0 ? err_set(e, RC_IO, "'%s': %s", s->path, strerror(errno)) : RC_OK;
    }
    return rc;
}

/* Writes libvirt's snapshot metadata to the file. Also keeps the file's snapshots that libvirt refused to
 * redefine. Deletes the file if there is nothing to store. */
static int write_snapshot_metadata_file(struct snapshot_sync *s, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = RC_OK;

    for (size_t i = 0; i < s->file.n && rc == RC_OK; i++) {
        const struct snapshot_list_item *old = &s->file.item[i];

        if (old->refused && !snapshot_list_find(&s->libvirt, old->kind, old->name)) {
            struct snapshot_list_item *item = snapshot_list_add(&s->libvirt, old->kind, old->name, old->xml);

            rc = item ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
            if (item) {
                item->refused = true;
                item->current = old->current;
            }
        }
    }
    snapshot_list_serialize(&s->libvirt, &b);
    rc = rc == RC_OK && b.failed ? err_set(e, RC_NO_MEMORY, "out of memory") : rc;
    if (rc == RC_OK &&
        (s->libvirt.n == 0 || b.len != s->text.len || memcmp(b.data, s->text.data, b.len) != 0)) {
        rc = snapshots_write_metadata(s->path, &s->libvirt, e);
    }
    return rc;
}

/* ---- loading the metadata into libvirt ---- */

static bool redefine_snapshot(const struct snapshot_sync *s, const struct snapshot_list_item *item)
{
    bool current = item->current && virDomainHasCurrentSnapshot(s->dom, 0) == 0;
    virDomainSnapshotPtr snapshot = virDomainSnapshotCreateXML(
        s->dom, item->xml,
        VIR_DOMAIN_SNAPSHOT_CREATE_REDEFINE | (current ? VIR_DOMAIN_SNAPSHOT_CREATE_CURRENT : 0));

    if (snapshot) {
        (void)virDomainSnapshotFree(snapshot);
    }
    return snapshot != NULL;
}

static bool redefine_checkpoint(const struct snapshot_sync *s, const struct snapshot_list_item *item)
{
    virDomainCheckpointPtr checkpoint = virDomainCheckpointCreateXML(
        s->dom, item->xml,
        VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE | VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE_VALIDATE);

    if (checkpoint) {
        (void)virDomainCheckpointFree(checkpoint);
    }
    return checkpoint != NULL;
}

/* Deletes the leftover bitmaps of a dropped checkpoint. They would block a new checkpoint with that name,
 * and every revert. */
static void delete_checkpoint_bitmaps(const struct snapshot_sync *s, const struct snapshot_list_item *item)
{
    virDomainCheckpointPtr checkpoint =
        virDomainCheckpointCreateXML(s->dom, item->xml, VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE);

    if (checkpoint) {
        if (virDomainCheckpointDelete(checkpoint, 0) < 0) {
            ocf_say("note: cannot remove the leftover bitmaps of checkpoint '%s' from the disk images: %s",
                    item->name, virt_why());
            (void)virDomainCheckpointDelete(checkpoint, VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY);
        }
        (void)virDomainCheckpointFree(checkpoint);
    }
}

/*
 * Redefines the file's items in libvirt. A checkpoint with a damaged bitmap is useless and is dropped, so
 * the next backup must be full. A rejected snapshot still has its data, so its metadata is kept for a
 * later attempt.
 */
static void load_metadata_into_libvirt(struct snapshot_sync *s)
{
    for (size_t i = 0; i < s->file.n; i++) {
        struct snapshot_list_item *item = &s->file.item[i];

        item->refused = false;
        if (snapshot_list_find(&s->libvirt, item->kind, item->name)) {
            continue;
        }
        if (item->kind == KIND_SNAPSHOT && !redefine_snapshot(s, item)) {
            item->refused = true;
            ocf_say("event: cannot redefine snapshot '%.80s' in libvirt: %.200s; its data remains in the "
                    "disk images, and clusterd retries when the VM next starts",
                    item->name, virt_why());
        } else if (item->kind == KIND_CHECKPOINT && !redefine_checkpoint(s, item)) {
            ocf_say("event: checkpoint '%.80s' was dropped, so the next backup must be a full backup: %.200s",
                    item->name, virt_why());
            delete_checkpoint_bitmaps(s, item);
        }
    }
}

/* Loads the file into libvirt once per QEMU process, and then saves libvirt's metadata to the file. The
 * caller holds the lock. */
static int sync_file_and_libvirt(struct snapshot_sync *s, struct err *e)
{
    bool known = is_metadata_loaded_into_libvirt(s);
    int rc = read_snapshot_metadata_file(s, e);

    rc = rc == RC_OK ? read_metadata_from_libvirt(s->dom, &s->libvirt, e) : rc;
    if (rc == RC_OK && !known && s->file.n > 0) {
        load_metadata_into_libvirt(s);
        snapshot_list_fini(&s->libvirt);
        rc = read_metadata_from_libvirt(s->dom, &s->libvirt, e);
    }
    rc = rc == RC_OK ? write_snapshot_metadata_file(s, e) : rc;
    if (rc == RC_OK && !known) {
        lock_note(s->lock, s->life);
    }
    return rc;
}

int snapshots_sync_metadata(virDomainPtr dom, struct err *e)
{
    CLEANUP(snapshot_sync_fini) struct snapshot_sync s = {.lock = -1};
    int rc = snapshot_sync_init(&s, dom, e);

    if (rc == RC_OK && !has_no_metadata(&s)) {
        rc = take_snapshot_metadata_lock(&s, 0, e);
        rc = rc == RC_OK ? sync_file_and_libvirt(&s, e) : rc;
    }
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

void snapshots_sync_and_report(virDomainPtr dom)
{
    struct err e = ERR_INIT;

    int rc = snapshots_sync_metadata(dom, &e);

    if (rc != RC_OK && rc != RC_BUSY) {
        ocf_say("note: the VM's snapshot metadata is not saved to its volume yet, so other nodes would not "
                "see the snapshots: %s",
                e.msg);
    }
    if (rc != RC_OK) {
        ocf_say("again: %s", e.msg);
    }
}

/* Returns true if libvirt's snapshot metadata might be newer than the file on the volume. That is
 * impossible if the file was not loaded into libvirt yet and libvirt has none. Does not access the volume,
 * because that might hang. */
static bool metadata_might_have_changed(const struct snapshot_sync *s)
{
    return is_metadata_loaded_into_libvirt(s) || count_snapshots_and_checkpoints(s->dom) != 0;
}

int snapshots_save_metadata(virDomainPtr dom, struct err *e)
{
    CLEANUP(snapshot_sync_fini) struct snapshot_sync s = {.lock = -1};
    int rc = snapshot_sync_init(&s, dom, e);

    if (rc == RC_OK && metadata_might_have_changed(&s)) {
        rc = take_snapshot_metadata_lock(&s, TAKE_MS, e);
        rc = rc == RC_OK ? sync_file_and_libvirt(&s, e) : rc;
    }
    return rc;
}

int snapshots_save_and_rename_paths(virDomainPtr dom, const char *const *from_to_paths, size_t n,
                                    struct err *e)
{
    int rc = snapshots_save_metadata(dom, e);

    return rc == RC_OK || rc == RC_NOT_FOUND ? snapshots_rename_disk_paths(from_to_paths, n, e) : rc;
}

static int save_metadata_in_child(void)
{
    struct err e = ERR_INIT;
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    int rc = vm_open(&conn);

    if (rc == OCF_SUCCESS && virt_find(conn, vm.uuid, &dom) > 0) {
        rc = snapshots_save_metadata(dom, &e) == RC_OK ? OCF_SUCCESS : OCF_ERR_GENERIC;
    }
    return rc;
}

void snapshots_save_before_stop(virDomainPtr dom)
{
    static bool tried;
    struct err e = ERR_INIT;
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    struct snapshot_sync s;

    if (!tried && snapshot_sync_init(&s, dom, &e) == RC_OK && metadata_might_have_changed(&s) &&
        bounded_ask(save_metadata_in_child, LAST_MS, &said) != OCF_SUCCESS) {
        ocf_say("note: cannot save the VM's latest snapshot metadata; a snapshot taken just before the stop "
                "will be unknown to libvirt at the next start");
    }
    tried = true;
}

/* ---- live migration ---- */

/* The snapshot state of the VM that is migrating. Its lock is held until this process exits or the
 * migration fails, so that no other agent loads the metadata back into libvirt meanwhile. */
static struct snapshot_sync moving = {.lock = -1};
static bool taken;

/* Deletes libvirt's snapshot metadata. Deletes children first, because libvirt would otherwise rewrite
 * each child when its parent is deleted. */
static int delete_snapshot_metadata(virDomainPtr dom)
{
    AUTO_FREE virDomainSnapshotPtr *list = NULL;
    int n = virDomainListAllSnapshots(dom, &list, VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL), rc = n < 0 ? -1 : 0;

    for (int i = n - 1; i >= 0; i--) {
        rc = rc == 0 ? virDomainSnapshotDelete(list[i], VIR_DOMAIN_SNAPSHOT_DELETE_METADATA_ONLY) : rc;
        (void)virDomainSnapshotFree(list[i]);
    }
    return rc;
}

static int delete_checkpoint_metadata(virDomainPtr dom)
{
    AUTO_FREE virDomainCheckpointPtr *list = NULL;
    int n = virDomainListAllCheckpoints(dom, &list, VIR_DOMAIN_CHECKPOINT_LIST_TOPOLOGICAL);
    int rc = n < 0 ? -1 : 0;

    for (int i = n - 1; i >= 0; i--) {
        rc = rc == 0 ? virDomainCheckpointDelete(list[i], VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY) : rc;
        (void)virDomainCheckpointFree(list[i]);
    }
    return rc;
}

int snapshots_save_and_unload(virDomainPtr dom, struct err *e)
{
    int rc = snapshot_sync_init(&moving, dom, e);

    rc = rc == RC_OK ? take_snapshot_metadata_lock(&moving, TAKE_MS, e) : rc;
    if (rc == RC_OK && metadata_might_have_changed(&moving)) {
        rc = sync_file_and_libvirt(&moving, e);
        taken = rc == RC_OK;
        if (taken) {
            lock_note(moving.lock, "they are in the file"); /* clears the "loaded into libvirt" note */
        }
        if (taken && (delete_snapshot_metadata(dom) < 0 || delete_checkpoint_metadata(dom) < 0)) {
            rc = err_set(e, RC_FAILED, "cannot remove the VM's snapshot metadata from libvirt: %s",
                         virt_why());
            snapshots_reload_into_libvirt(dom);
        }
    }
    return rc == RC_NOT_FOUND && count_snapshots_and_checkpoints(dom) == 0 ? RC_OK : rc;
}

void snapshots_reload_into_libvirt(virDomainPtr dom)
{
    struct err e = ERR_INIT;

    moving.dom = dom;
    if (taken) {
        snapshot_list_fini(&moving.file);
        snapshot_list_fini(&moving.libvirt);
        if (sync_file_and_libvirt(&moving, &e) != RC_OK) {
            ocf_say("note: the VM stays on this host, but its snapshots cannot be registered with libvirt "
                    "again yet: %s",
                    e.msg);
        }
    }
    snapshot_sync_fini(&moving);
    moving.lock = -1;
    taken = false;
}
