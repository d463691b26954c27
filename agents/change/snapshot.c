/*
 * snapshot.c - adds, reverts to and removes internal snapshots of a VM's disks and firmware state.
 *
 * QEMU, qemu-img or rbd does the work, because libvirt refuses such snapshots for UEFI and does not know a
 * stopped VM. The metadata is edited in its file (vm/snapshots.h), and a running VM's libvirt then loads it
 * again. Snapshots with an RBD disk have their metadata in Ceph instead (vm/rbd_snapshots.h).
 *
 * The metadata is written first and deleted last. So what a crash leaves behind is listed, and can be
 * removed. A revert refuses a snapshot that one of its disks lacks, but skips disks that the VM no longer
 * has.
 */
#include "change/change.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/freeze.h"
#include "base/qmp.h"
#include "change/snapshot_driver.h"
#include "change/snapshot_tree.h"
#include "common/json_access.h"
#include "disk/rbd_image.h"
#include "domain/generation_id.h"
#include "domain/snapshot.h"
#include "vm/definition.h"
#include "vm/firmware.h"
#include "vm/firmware_dir.h"
#include "vm/image_marks.h"
#include "vm/rbd_snapshots.h"
#include "vm/snapshot_file.h"
#include "vm/snapshots.h"
#include "vm/tpm.h"

#define END_MS 30000 /* for QEMU to exit after libvirt has powered the VM off */

struct snapshot_change {
    struct change *c;
    char path[PATH_MAX];               /* of the metadata file; "" if the VM has no files */
    char firmware[FIRMWARE_PATH_SIZE]; /* the firmware directory; "" if the VM has no firmware state */
    struct snapshot_list list;         /* all snapshots and checkpoints */
    struct snapshot snapshot;          /* the named one; its tree is NULL if the list lacks it */
    const struct domain_disk *disk[DOMAIN_DISKS_MAX]; /* those that can hold snapshots */
    char id[DOMAIN_DISKS_MAX][SNAPSHOT_ID_SIZE];      /* of the snapshot in each of them; "" if it lacks it */
    size_t disks;
    bool with_ceph; /* the RBD disks are among them */
};

/* ---- reading the current state ---- */

static const struct snapshot_driver *driver_of(const struct domain_disk *disk)
{
    return disk_is_rbd(disk) ? &rbd_snapshot_driver : &qcow2_snapshot_driver;
}

static bool has_rbd_disk(const struct domain *d)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (disk_takes_rbd_snapshots(&d->disks[i])) {
            return true;
        }
    }
    return false;
}

static int find_snapshot_in_disks(struct snapshot_change *s)
{
    const struct domain *d = s->c->d;
    int rc = RC_OK;

    s->disks = 0;
    for (size_t i = 0; i < d->n_disks && s->disks < DOMAIN_DISKS_MAX && rc == RC_OK; i++) {
        const struct domain_disk *disk = &d->disks[i];

        if (disk_takes_qcow2_snapshots(disk) || (s->with_ceph && disk_takes_rbd_snapshots(disk))) {
            s->disk[s->disks] = disk;
            rc = driver_of(disk)->find(disk, s->c->name, s->id[s->disks++], s->c->e);
        }
    }
    return rc;
}

static bool any_disk_has_snapshot(const struct snapshot_change *s)
{
    for (size_t i = 0; i < s->disks; i++) {
        if (s->id[i][0] != '\0') {
            return true;
        }
    }
    return false;
}

static struct snapshot_list_item *find_item(const struct snapshot_change *s)
{
    return snapshot_list_find(&s->list, KIND_SNAPSHOT, s->c->name);
}

static int read_metadata_file(struct snapshot_change *s)
{
    struct err *e = s->c->e;
    int rc;

    if (snapshots_fetch_file(&vm.domain, ocf_get("volume_dir"), SEARCH_ALL_VOLUMES, e) != RC_OK) {
        return e->rc;
    }
    snapshots_refresh_file(s->path);
    rc = s->c->dom != NULL ? snapshots_save_and_unload(s->c->dom, e)
                           : snapshots_commit_moved_metadata(s->path, &vm.domain, e);
    return rc == RC_OK ? snapshots_read_metadata(s->path, &vm.domain, &s->list, e) : rc;
}

static int read_metadata_in_ceph(struct snapshot_change *s)
{
    bool is_in_file = find_item(s) != NULL;
    int rc = rbd_snapshots_read_metadata(s->c->d, &s->list, s->c->e);

    if (is_in_file && rbd_host_lacks_access(rc)) { /* that snapshot has no RBD disk */
        s->with_ceph = false;
        *s->c->e = (struct err)ERR_INIT;
        return RC_OK;
    }
    return rc;
}

static int read_state(struct snapshot_change *s)
{
    struct err *e = s->c->e;

    s->with_ceph = has_rbd_disk(s->c->d);
    if (!snapshots_file_path(&vm.domain, ocf_get("volume_dir"), s->path)) {
        s->path[0] = '\0';
    }
    if (s->path[0] == '\0' && !s->with_ceph) {
        return err_set(e, RC_REFUSED, "none of the VM's disks is a file on a cluster volume");
    }
    if (!firmware_dir_of(&vm.domain, s->firmware) || strchr(s->c->name, '/') != NULL) {
        s->firmware[0] = '\0';
    }
    if ((s->path[0] != '\0' && read_metadata_file(s) != RC_OK) ||
        (s->with_ceph && read_metadata_in_ceph(s) != RC_OK) ||
        (find_item(s) != NULL && snapshot_parse(find_item(s)->xml, &s->snapshot, e) != RC_OK)) {
        return e->rc;
    }
    return find_snapshot_in_disks(s);
}

static int with_snapshots(struct change *c, int (*run)(struct snapshot_change *s))
{
    static struct snapshot_change s;
    int rc;

    s.c = c;
    rc = read_state(&s);
    rc = rc == RC_OK ? run(&s) : rc;
    if (c->dom != NULL) {
        snapshots_reload_into_libvirt(c->dom);
        snapshots_sync_and_report(c->dom);
    }
    snapshot_list_fini(&s.list);
    snapshot_fini(&s.snapshot);
    return rc;
}

static int refuse_unknown_snapshot(const struct change *c)
{
    (void)err_set(c->e, RC_NOT_FOUND, "the VM has no snapshot '%s'", c->name);
    err_hint(c->e, "list the snapshots: clusterctl vm snapshot list %s", vm.name);
    return RC_NOT_FOUND;
}

static int refuse_external_snapshot(const struct change *c)
{
    (void)err_set(c->e, RC_REFUSED, "snapshot '%s' is an external snapshot, which only libvirt manages",
                  c->name);
    err_hint(c->e, "use virsh blockcommit and virsh snapshot-delete on the VM's node");
    return RC_REFUSED;
}

/* ---- the metadata ---- */

static int write_metadata_file(const struct snapshot_change *s, struct err *e)
{
    struct snapshot_list in_file = {.item =
                                        calloc(s->list.n + 1, sizeof *in_file.item)}; /* borrows the texts */
    int rc;

    if (in_file.item == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < s->list.n; i++) {
        if (!s->list.item[i].in_ceph) {
            in_file.item[in_file.n++] = s->list.item[i];
        }
    }
    rc = s->path[0] != '\0' ? snapshots_write_metadata(s->path, &in_file, e) : RC_OK;
    free(in_file.item);
    return rc;
}

static int write_metadata(const struct snapshot_change *s, struct err *e)
{
    if (s->with_ceph && rbd_snapshots_write_metadata(s->c->d, &s->list, e) != RC_OK) {
        return e->rc;
    }
    return write_metadata_file(s, e);
}

static int add_to_metadata(struct snapshot_change *s)
{
    const struct change *c = s->c;
    /* The definition may have secrets, which other users of the pool must not see. */
    AUTO_FREE char *xml =
        snapshot_build_xml(c->d, s->with_ceph ? NULL : &vm.domain, c->name, ocf_get("description"),
                           snapshot_tree_current(&s->list), (int64_t)time(NULL) * 1000);
    struct snapshot_list_item *item =
        xml != NULL ? snapshot_list_add(&s->list, KIND_SNAPSHOT, c->name, xml) : NULL;

    if (item == NULL) {
        return err_set(c->e, RC_NO_MEMORY, "out of memory, or the VM has too many snapshots");
    }
    item->in_ceph = s->with_ceph;
    snapshot_tree_set_current(&s->list, c->name);
    return snapshot_parse(xml, &s->snapshot, c->e) == RC_OK ? write_metadata(s, c->e) : c->e->rc;
}

static int remove_from_metadata(struct snapshot_change *s, struct err *e)
{
    struct snapshot_list_item *item = find_item(s);
    int rc;

    if (item == NULL || s->snapshot.tree == NULL) {
        return RC_OK;
    }
    rc = snapshot_tree_remove(&s->list, item, &s->snapshot, e);
    return rc == RC_OK ? write_metadata(s, e) : rc;
}

/* ---- the disks of a running VM ---- */

/* Builds the arguments that name the snapshot of one disk. Returns NULL after an error. */
static struct json_object *build_qmp_arguments(const struct qmp *q, const struct domain_disk *disk,
                                               const char *name, struct err *e)
{
    AUTO_JSON struct json_object *image = change_query_image(q, disk, e);

    if (image == NULL) {
        return NULL;
    }
    return qmp_build_object("device:s name:s", qmp_get_member_text(image, "node-name"), name);
}

static bool guest_agent_is_usable(const struct change *c)
{
    return virt_state(c->dom) == VIRT_RUNNING && strstr(c->d->xml, GUEST_AGENT_CONNECTED) != NULL;
}

/* One transaction takes the snapshot of all disks at the same instant, or of none. */
static int snapshot_running_disks(const struct snapshot_change *s, bool *quiesced)
{
    const struct change *c = s->c;
    AUTO_JSON struct json_object *actions = json_object_new_array();
    struct freeze freeze = {.uuid = vm.uuid, .includes_windows = ocf_bool("freeze_windows"), .pid = -1};
    struct qmp q;
    int rc;

    qmp_init_for_domain(&q, c->dom);
    for (size_t i = 0; i < s->disks; i++) {
        struct json_object *args = build_qmp_arguments(&q, s->disk[i], c->name, c->e);

        if (args == NULL) {
            return c->e->rc;
        }
        append_json(actions, qmp_build_transaction_action("blockdev-snapshot-internal-sync", args));
    }
    if (ocf_bool("freeze") && guest_agent_is_usable(c)) {
        freeze_or_thaw_guest(&freeze, true);
    }
    rc = qmp_call(&q, "transaction", qmp_build_object("actions:o", json_object_get(actions)), NULL, c->e);
    freeze_or_thaw_guest(&freeze, false);
    *quiesced = freeze.held;
    return rc;
}

static int delete_from_running_disk(const struct change *c, const struct domain_disk *disk, struct err *e)
{
    struct json_object *args;
    struct qmp q;

    qmp_init_for_domain(&q, c->dom);
    args = build_qmp_arguments(&q, disk, c->name, e);
    return args != NULL ? qmp_call(&q, "blockdev-snapshot-delete-internal-sync", args, NULL, e) : e->rc;
}

/* ---- remove ---- */

static int delete_from_disk(const struct change *c, const struct domain_disk *disk, struct err *e)
{
    return c->dom == NULL || driver_of(disk)->removes_while_running
               ? driver_of(disk)->remove(disk, c->name, e)
               : delete_from_running_disk(c, disk, e);
}

static int delete_snapshot(struct snapshot_change *s, struct err *e)
{
    const struct change *c = s->c;
    int rc = RC_OK;

    for (size_t i = 0; i < s->disks && rc == RC_OK; i++) {
        rc = image_unmark_revert(s->disk[i], c->name, e); /* the operator gives up the revert */
        if (rc == RC_OK && s->id[i][0] != '\0') {
            rc = delete_from_disk(c, s->disk[i], e);
        }
    }
    if (rc == RC_OK && s->firmware[0] != '\0') {
        firmware_snapshot_remove(s->firmware, c->name);
    }
    return rc == RC_OK ? remove_from_metadata(s, e) : rc;
}

static int remove_snapshot(struct snapshot_change *s)
{
    int rc;

    if (s->snapshot.tree == NULL && !any_disk_has_snapshot(s)) {
        return refuse_unknown_snapshot(s->c);
    }
    rc = s->snapshot.is_external ? refuse_external_snapshot(s->c) : change_begin(s->c);
    rc = rc == RC_OK ? delete_snapshot(s, s->c->e) : rc;
    if (rc == RC_OK) {
        ocf_say("summary: removed snapshot '%s'", s->c->name);
    }
    return rc;
}

int change_remove_snapshot(struct change *c)
{
    return with_snapshots(c, remove_snapshot);
}

/* ---- add ---- */

static int check_firmware_is_on_volume(const struct change *c)
{
    if (!firmware_is_host_local(&vm.domain)) {
        return RC_OK;
    }
    (void)err_set(c->e, RC_REFUSED, "the VM's UEFI variables or TPM state are still on this host's own disk");
    err_hint(c->e,
             "a restart moves them to the VM's volume: clusterctl vm stop %s; then: clusterctl vm start %s",
             vm.name, vm.name);
    return RC_REFUSED;
}

static int check_snapshot_can_be_added(const struct snapshot_change *s)
{
    const struct change *c = s->c;
    int rc = snapshot_check_domain(c->d, c->e);

    if (rc == RC_OK && c->dom == NULL) {
        rc = image_marks_check_revert(c->d, c->e);
    }
    if (rc == RC_OK && (s->snapshot.tree != NULL || any_disk_has_snapshot(s))) {
        (void)err_set(c->e, RC_REFUSED, "snapshot '%s' already exists", c->name);
        err_hint(c->e, "choose another name, or remove it: clusterctl vm snapshot remove %s %s", vm.name,
                 c->name);
        return RC_REFUSED;
    }
    for (size_t i = 0; i < s->disks && rc == RC_OK; i++) {
        rc = driver_of(s->disk[i])->check(s->disk[i], c->e);
    }
    return rc == RC_OK ? check_firmware_is_on_volume(c) : rc;
}

static int take_snapshot(struct snapshot_change *s, bool *quiesced)
{
    const struct change *c = s->c;
    int rc = add_to_metadata(s);

    rc = rc == RC_OK && s->firmware[0] != '\0' ? firmware_snapshot_add(s->firmware, c->name, c->e) : rc;
    if (rc == RC_OK && c->dom != NULL) {
        return snapshot_running_disks(s, quiesced);
    }
    for (size_t i = 0; i < s->disks && rc == RC_OK; i++) {
        rc = driver_of(s->disk[i])->create(s->disk[i], c->name, c->e);
    }
    return rc;
}

static void undo_failed_snapshot(struct snapshot_change *s)
{
    struct err cause = *s->c->e, e = ERR_INIT;
    bool undone = find_snapshot_in_disks(s) == RC_OK && delete_snapshot(s, &e) == RC_OK;

    *s->c->e = cause;
    if (!undone) {
        err_hint(s->c->e, "remove the incomplete snapshot: clusterctl vm snapshot remove %s %s", vm.name,
                 s->c->name);
    }
}

static int add_snapshot(struct snapshot_change *s)
{
    bool quiesced = false;
    int rc = check_snapshot_can_be_added(s);

    rc = rc == RC_OK ? change_begin(s->c) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    rc = take_snapshot(s, &quiesced);
    if (rc != RC_OK) {
        undo_failed_snapshot(s);
        return rc;
    }
    ocf_say("summary: added snapshot '%s' of %zu disk%s%s%s", s->c->name, s->disks, s->disks == 1 ? "" : "s",
            s->firmware[0] != '\0' ? " and the firmware state" : "",
            s->c->dom == NULL ? ""
            : quiesced        ? " (file systems quiesced)"
                              : " (crash-consistent)");
    return RC_OK;
}

int change_add_snapshot(struct change *c)
{
    return with_snapshots(c, add_snapshot);
}

/* ---- revert ---- */

static bool snapshot_contains(const struct snapshot_change *s, size_t disk)
{
    return s->id[disk][0] != '\0' && snapshot_has_disk(&s->snapshot, s->disk[disk]->target);
}

static bool disk_has_snapshot(const struct snapshot_change *s, const struct domain_disk *disk)
{
    for (size_t i = 0; i < s->disks; i++) {
        if (s->disk[i] == disk) {
            return s->id[i][0] != '\0';
        }
    }
    return false;
}

static bool lacks_disk_of_snapshot(const struct snapshot_change *s)
{
    size_t found = 0;

    for (size_t i = 0; i < s->disks; i++) {
        found += snapshot_contains(s, i);
    }
    return found < snapshot_count_disks(&s->snapshot);
}

/* D15: each disk of the snapshot that the VM still has must go back with the others. */
static int check_disk_can_be_reverted(const struct snapshot_change *s, const struct domain_disk *disk)
{
    const struct change *c = s->c;
    bool is_listed = snapshot_has_disk(&s->snapshot, disk->target);

    /* A new disk may reuse a target name, but has its own serial number. */
    if (is_listed && !disk_has_snapshot(s, disk) && snapshot_has_same_serial(&s->snapshot, disk)) {
        (void)err_set(c->e, RC_REFUSED,
                      "the image of disk %s does not contain snapshot '%s': the snapshot is incomplete, "
                      "or the image was replaced or has got an overlay",
                      disk->target, c->name);
        err_hint(c->e,
                 "to revert only the other disks, detach this one first: clusterctl vm disk remove %s %s",
                 vm.name, disk->target);
        return RC_REFUSED;
    }
    if (!is_listed && disk_has_snapshot(s, disk) && lacks_disk_of_snapshot(s)) {
        (void)err_set(c->e, RC_REFUSED, "disk %s had another target name when snapshot '%s' was taken",
                      disk->target, c->name);
        err_hint(c->e, "give the disk its former name: clusterctl vm edit %s", vm.name);
        return RC_REFUSED;
    }
    return RC_OK;
}

static int check_snapshot_is_complete(const struct snapshot_change *s)
{
    const struct change *c = s->c;

    for (size_t i = 0; i < c->d->n_disks; i++) {
        if (c->d->disks[i].below == 0 && check_disk_can_be_reverted(s, &c->d->disks[i]) != RC_OK) {
            return RC_REFUSED;
        }
    }
    if (!any_disk_has_snapshot(s)) {
        (void)err_set(c->e, RC_REFUSED, "the VM no longer has any disk of snapshot '%s'", c->name);
        err_hint(c->e, "attach their images again: clusterctl vm edit %s", vm.name);
        return RC_REFUSED;
    }
    return RC_OK;
}

/* Runs before the VM is powered off, so its QEMU may still have the disk open. */
static int check_image_can_be_reverted(const struct change *c, const struct domain_disk *disk)
{
    const struct snapshot_driver *driver = driver_of(disk);

    if (driver->check(disk, c->e) != RC_OK) {
        return c->e->rc;
    }
    return driver->wait_for_users != NULL ? driver->wait_for_users(disk, c->dom != NULL, c->e) : RC_OK;
}

static int check_snapshot_can_be_reverted(const struct snapshot_change *s)
{
    int rc;

    if (s->snapshot.tree == NULL) {
        return refuse_unknown_snapshot(s->c);
    }
    rc = s->snapshot.is_external ? refuse_external_snapshot(s->c) : check_snapshot_is_complete(s);
    for (size_t i = 0; i < s->disks && rc == RC_OK; i++) {
        rc = snapshot_contains(s, i) ? check_image_can_be_reverted(s->c, s->disk[i]) : RC_OK;
    }
    return rc == RC_OK ? check_firmware_is_on_volume(s->c) : rc;
}

/* Reports the definition for the start after the revert, before any disk changes. */
static int report_definition(const struct change *c)
{
    if (generation_id_find(c->d->tree) != NULL) {
        return vm_report_new_generation_id(c->dom, c->e);
    }
    if (c->dom != NULL) {
        vm_report_final_changes(c->dom);
    }
    return RC_OK;
}

/* A guest shutdown would be pointless for the reverted disks, and a guest that needs a revert often hangs. */
static int power_off(struct change *c)
{
    action_record_stop_in_lock_file();
    if (virDomainDestroy(c->dom) < 0 || qemu_wait_end(vm.uuid, END_MS) != 0) {
        return err_set(c->e, RC_FAILED, "cannot power the VM off: %s", virt_why());
    }
    c->dom = NULL;
    tpm_stop_if_unused(vm.uuid);
    return RC_OK;
}

/* QEMU would not record the revert in the dirty bitmaps, so the next incremental backup would miss it. They
 * go first: without them, backups and replicas compare the whole disks. */
static int forget_tracked_changes(struct snapshot_change *s, unsigned *checkpoints)
{
    int rc;

    *checkpoints = snapshot_tree_drop_checkpoints(&s->list);
    rc = write_metadata_file(s, s->c->e);
    for (size_t i = 0; i < s->disks && rc == RC_OK; i++) {
        const struct snapshot_driver *driver = driver_of(s->disk[i]);

        rc = driver->remove_bitmaps != NULL ? driver->remove_bitmaps(s->disk[i], s->c->e) : RC_OK;
    }
    return rc;
}

static int apply_snapshot(struct snapshot_change *s, bool with_firmware)
{
    const struct change *c = s->c;
    int rc = RC_OK;

    for (size_t i = 0; i < s->disks && rc == RC_OK; i++) {
        if (snapshot_contains(s, i)) {
            rc = driver_of(s->disk[i])->revert(s->disk[i], c->name, s->id[i], c->e);
        }
    }
    rc = rc == RC_OK && with_firmware ? firmware_snapshot_revert(s->firmware, c->name, c->e) : rc;
    snapshot_tree_set_current(&s->list, c->name);
    return rc == RC_OK ? write_metadata(s, c->e) : rc;
}

/* D15: all disks are marked before the first one changes, and until the last one has. */
static int mark_disks_and_apply_snapshot(struct snapshot_change *s, bool with_firmware)
{
    const struct change *c = s->c;
    int rc;

    for (size_t i = 0; i < s->disks && ocf_bool("image_marks"); i++) {
        if (snapshot_contains(s, i) && image_mark_revert(s->disk[i], c->name, c->e) != RC_OK) {
            return c->e->rc;
        }
    }
    rc = apply_snapshot(s, with_firmware);
    return rc == RC_OK ? image_marks_remove_revert(c->d, c->e) : rc;
}

static bool has_disk_outside_snapshot(const struct snapshot_change *s)
{
    for (size_t i = 0; i < s->c->d->n_disks; i++) {
        const struct domain_disk *disk = &s->c->d->disks[i];

        if (disk_is_writable_image(disk) &&
            !(snapshot_has_disk(&s->snapshot, disk->target) && disk_has_snapshot(s, disk))) {
            return true;
        }
    }
    return false;
}

static int revert_to_snapshot(struct snapshot_change *s)
{
    bool with_firmware = s->firmware[0] != '\0' && firmware_has_snapshot(s->firmware, s->c->name);
    unsigned checkpoints = 0;
    int rc = check_snapshot_can_be_reverted(s);

    rc = rc == RC_OK ? change_begin(s->c) : rc;
    if (rc == RC_OK) {
        rc = report_definition(s->c);
    }
    rc = rc == RC_OK && s->c->dom != NULL ? power_off(s->c) : rc;
    rc = rc == RC_OK ? forget_tracked_changes(s, &checkpoints) : rc;
    rc = rc == RC_OK ? mark_disks_and_apply_snapshot(s, with_firmware) : rc;
    if (rc == RC_OK) {
        ocf_say("summary: reverted to snapshot '%s'%s%s%s%s%s", s->c->name,
                s->snapshot.has_memory ? ", without its memory" : "",
                lacks_disk_of_snapshot(s) ? "; disks that were removed since then are not reverted" : "",
                has_disk_outside_snapshot(s) ? "; disks that are not in the snapshot are unchanged" : "",
                s->firmware[0] != '\0' && !with_firmware ? "; the firmware state is unchanged" : "",
                checkpoints > 0 ? "; libvirt's checkpoints were dropped" : "");
    }
    return rc;
}

int change_revert_to_snapshot(struct change *c)
{
    return with_snapshots(c, revert_to_snapshot);
}
