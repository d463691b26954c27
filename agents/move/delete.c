/* delete.c - the action `delete`: removes a VM's old files, after checking that nothing uses them (D3). */
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/net_disk.h"
#include "common/rc.h"
#include "common/state_files.h"
#include "domain/firmware.h"
#include "domain/snapshot.h"
#include "base/files.h"
#include "base/ocf.h"
#include "volume/imagelock.h"
#include "volume/volume.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "move/reuse.h"
#include "move/target.h"
#include "vm/action.h"
#include "vm/definition.h"
#include "vm/firmware.h"
#include "vm/firmware_dir.h"
#include "vm/image_marks.h"
#include "vm/rbd_snapshots.h"
#include "vm/vm.h"

#define SILENT_MS 300000 /* limit for a child without output; deleting a large file is slow */
#define STATE_MS  1000

/* A file, directory or disk to delete. */
struct delete_candidate {
    const char *path;
    bool there;
    struct stat st;
    struct err why; /* the reason to keep it; deleted if why.rc is RC_OK */
};

static struct delete_candidate candidates[PATHS_MAX];
static size_t n_waste;
static struct base_image bases[PATHS_MAX];

static void exclude_candidate_from_deletion(struct delete_candidate *w, int rc, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Marks the file as not to be deleted. Only the first reason is recorded. */
static void exclude_candidate_from_deletion(struct delete_candidate *w, int rc, const char *fmt, ...)
{
    char why[PATH_MAX];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(why, sizeof why, fmt, ap);
    va_end(ap);
    if (w->why.rc == RC_OK) {
        (void)err_set(&w->why, rc, "%s", why);
    }
}

static bool vm_is_being_removed(void)
{
    return strcmp(ocf_get("change"), "delete") == 0;
}

/* ---- files that the VM still uses ---- */

static void keep_file_that_definition_uses(const char *path)
{
    struct stat st;

    for (size_t i = 0; i < n_waste; i++) {
        if (disk_is_device_or_network(path) && strcmp(candidates[i].path, path) == 0) {
            exclude_candidate_from_deletion(&candidates[i], RC_REFUSED,
                                            "the VM's definition still refers to this disk");
        }
    }
    for (size_t i = 0; *path == '/' && stat(path, &st) == 0 && i < n_waste; i++) {
        if (candidates[i].there && candidates[i].st.st_dev == st.st_dev &&
            candidates[i].st.st_ino == st.st_ino) {
            exclude_candidate_from_deletion(&candidates[i], RC_REFUSED,
                                            "the VM's definition still refers to the file as '%s'", path);
        }
    }
}

static void keep_disk_and_backing_chain(const struct domain_disk *k)
{
    char path[PATH_MAX], format[32];
    struct image_backing b;

    (void)snprintf(path, sizeof path, "%s", k->source);
    (void)snprintf(format, sizeof format, "%s", image_format(k));
    if (*path != '/') {
        keep_file_that_definition_uses(path);
    }
    for (int depth = 0; *path == '/' && depth < IMAGE_CHAIN_MAX; depth++) {
        keep_file_that_definition_uses(path);
        (void)image_read_backing_info(path, format, &b);
        keep_file_that_definition_uses(b.data);
        (void)snprintf(path, sizeof path, "%s", b.backing);
        (void)snprintf(format, sizeof format, "%s", b.format);
    }
}

/* Excludes a firmware directory from deletion if it contains `path`, a file that the VM's definition
 * names. */
static void keep_firmware_dir_containing_file(const char *path)
{
    for (size_t i = 0; i < n_waste; i++) {
        size_t len = strlen(candidates[i].path);

        if (strncmp(path, candidates[i].path, len) == 0 && path[len] == '/') {
            exclude_candidate_from_deletion(&candidates[i], RC_REFUSED,
                                            "the VM's definition still refers to '%s' in this directory",
                                            path);
        }
    }
}

/* True if `k` is the obsolete original of a disk: the VM has moved to an external host permanently, and
 * uses a copy there (H1), or it is being removed with its disks. Such a disk is deleted although the
 * definition names it. Disks that both hosts share are not listed for deletion, so they and their backing
 * files are kept. */
static bool is_obsolete_disk(const struct domain_disk *k)
{
    for (size_t i = 0; (ocf_bool("gone") || vm_is_being_removed()) && i < n_waste; i++) {
        if (strcmp(candidates[i].path, k->source) == 0) {
            return true;
        }
    }
    return false;
}

static void keep_files_in_definition(const struct domain *d)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);

    for (size_t i = 0; i < d->n_disks; i++) {
        if (!is_obsolete_disk(&d->disks[i])) {
            keep_disk_and_backing_chain(&d->disks[i]);
        }
    }
    keep_file_that_definition_uses(firmware_variables_path(d));
    keep_firmware_dir_containing_file(firmware_variables_path(d));
    keep_firmware_dir_containing_file(tpm != NULL ? tpm->source : "");
}

/* ---- checks of single files ---- */

static void keep_candidate_if_in_use(struct delete_candidate *w)
{
    int used = imagelock_is_used(w->path);

    if (used == 1) {
        exclude_candidate_from_deletion(w, RC_BUSY,
                                        "the file is open in a QEMU process or an unfinished copy");
    } else if (used < 0) {
        exclude_candidate_from_deletion(w, RC_IO, "cannot check whether the file is in use: %s",
                                        strerror(errno));
    }
}

static void keep_candidate_unless_deletable(struct delete_candidate *w)
{
    char volume[PATH_MAX];

    if (disk_is_device_or_network(w->path)) {
        return; /* target_delete_disk() checks the disk's owner and users */
    }
    if (!volume_root_of_path(w->path, volume)) {
        exclude_candidate_from_deletion(w, RC_REFUSED, "the file is not on a cluster volume");
    } else if (!volume_is_mounted(volume)) {
        exclude_candidate_from_deletion(w, RC_BUSY, "volume '%s' is not mounted on this host", volume);
    } else if (lstat(w->path, &w->st) < 0) {
        if (errno != ENOENT && errno != ENOTDIR) {
            exclude_candidate_from_deletion(w, RC_IO, "cannot access the file: %s", strerror(errno));
        }
    } else if (S_ISREG(w->st.st_mode)) {
        w->there = true;
        keep_candidate_if_in_use(w);
    } else if (S_ISDIR(w->st.st_mode) && firmware_is_dir_of_current_vm(w->path)) {
        w->there = true;
    } else {
        exclude_candidate_from_deletion(
            w, RC_REFUSED, "%s",
            S_ISLNK(w->st.st_mode) ? "the file is a symbolic link, and its target may be in use elsewhere"
                                   : "not a regular file");
    }
}

/* Keeps every file that is in the backing chain of an image that is not deleted. */
static void keep_backing_files_of_remaining_images(void)
{
    struct err e = ERR_INIT;
    int rc = image_scan_volumes_for_overlays(bases, n_waste, ocf_get("volume_dir"), &e);
    bool more = true;

    for (size_t i = 0; i < n_waste; i++) {
        if (candidates[i].there && S_ISREG(candidates[i].st.st_mode) && bases[i].above[0] != '\0') {
            exclude_candidate_from_deletion(&candidates[i], RC_REFUSED,
                                            "image '%s' uses the file as its backing file", bases[i].above);
        } else if (candidates[i].there && S_ISREG(candidates[i].st.st_mode) && rc != RC_OK) {
            exclude_candidate_from_deletion(
                &candidates[i], RC_IO,
                "cannot check whether another image uses the file as its backing file: %s", e.msg);
        }
    }
    while (more) {
        more = false;
        for (size_t i = 0; i < n_waste; i++) {
            size_t on = bases[i].on;

            if (candidates[i].why.rc == RC_OK && on > 0 && candidates[on - 1].why.rc != RC_OK) {
                exclude_candidate_from_deletion(
                    &candidates[i], candidates[on - 1].why.rc,
                    "image '%s' was not deleted and uses the file as its backing file",
                    candidates[on - 1].path);
                more = true;
            }
        }
    }
}

/* ---- the action ---- */

/* Ceph refuses to delete an image with snapshots. Only `vm remove --disks` may delete them (D3). */
static int delete_device_or_network_disk(const char *path, struct err *e)
{
    for (size_t i = 0; i < vm.domain.n_disks && vm_is_being_removed(); i++) {
        const struct domain_disk *k = &vm.domain.disks[i];

        if (strcmp(k->source, path) == 0 && disk_takes_rbd_snapshots(k) &&
            target_rbd_image_belongs_to_vm(path, vm.uuid) &&
            rbd_snapshots_remove_from_disk(&vm.domain, k, e) != RC_OK) {
            return e->rc;
        }
    }
    return target_delete_disk(path, vm.uuid, e);
}

static void delete_candidate_file(struct delete_candidate *w)
{
    int rc = RC_OK;

    if (disk_is_device_or_network(w->path)) {
        rc = delete_device_or_network_disk(w->path, &w->why);
    } else if (w->there && S_ISDIR(w->st.st_mode)) {
        rc = firmware_dir_delete(w->path, false, &w->why);
    } else if (w->there) {
        rc = unlink(w->path) == 0 || errno == ENOENT
                 ? files_sync_folder(w->path, &w->why)
                 : err_set(&w->why, RC_IO, "cannot delete the file: %s", strerror(errno));
    }
    if (rc == RC_OK && !disk_is_device_or_network(w->path)) {
        (void)state_files_delete_companions(w->path);
        reuse_delete_kept_file_record(w->path);
        (void)image_mark_remove(w->path, MARK_MOVED, NULL);
        (void)image_mark_remove(w->path, MARK_REVERT, NULL);
    }
    if (rc == RC_OK) {
        w->why.rc = RC_OK;
        volume_remove_empty_dirs(w->path);
        ocf_say("deleted: %s", w->path);
    }
}

static int check_vm_is_running(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    struct err e = ERR_INIT;

    return virt_open(ocf_get("hypervisor"), true, &conn, &e) == RC_OK && virt_find(conn, vm.uuid, &dom) > 0 &&
                   virt_state(dom) == VIRT_RUNNING
               ? OCF_SUCCESS
               : OCF_NOT_RUNNING;
}

/* Prints the state of a running VM. Otherwise clusterd would run a second agent to get the state, which
 * delays the storage migration. */
static void print_state_if_running(void)
{
    CLEANUP(buf_fini) struct buf ignored = BUF_INIT;

    if (qemu_find(vm.uuid) > 0 && bounded_ask(check_vm_is_running, STATE_MS, &ignored) == OCF_SUCCESS) {
        ocf_say("state: %s", virt_state_word(VIRT_RUNNING));
    }
}

/* Fills `candidates` from `paths`. Also adds each temporary overlay (PATH + SWITCH_SUFFIX) that remains if
 * the host crashed while switching the VM to a disk's copy. */
static void list_deletion_candidates(const struct paths *paths)
{
    static char *overlays[PATHS_MAX];

    for (n_waste = 0; n_waste < paths->n; n_waste++) {
        candidates[n_waste].path = paths->v[n_waste];
    }
    for (size_t i = 0; i < paths->n && n_waste < PATHS_MAX; i++) {
        if (!disk_is_device_or_network(paths->v[i]) &&
            asprintf(&overlays[i], "%s" SWITCH_SUFFIX, paths->v[i]) > 0 && access(overlays[i], F_OK) == 0) {
            candidates[n_waste++].path = overlays[i];
        }
    }
}

/* ---- `vm remove --disks` ---- */

static bool was_deleted(const char *path)
{
    for (size_t i = 0; i < n_waste; i++) {
        if (strcmp(candidates[i].path, path) == 0) {
            return candidates[i].why.rc == RC_OK;
        }
    }
    return false;
}

static int delete_firmware_dir(const char *path, struct err *e)
{
    int rc = firmware_is_dir_of_current_vm(path) ? firmware_dir_delete(path, true, e) : RC_OK;

    if (rc == RC_OK) {
        volume_remove_empty_dirs(path);
    }
    return rc;
}

/* Deletes the firmware state and snapshot metadata, unless a disk stays: its keys may be in the TPM. */
static int finish_vm_removal(const struct delete_candidate *first_kept, struct err *e)
{
    const struct domain *d = &vm.domain;
    char folder[FIRMWARE_PATH_SIZE];
    unsigned disks = 0, deleted = 0;
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks; i++) {
        disks += disk_is_writable_image(&d->disks[i]);
        deleted += disk_is_writable_image(&d->disks[i]) && was_deleted(d->disks[i].source);
    }
    if (deleted == disks && firmware_dir_of(d, folder)) {
        rc = delete_firmware_dir(folder, e);
    }
    if (rc == RC_OK && deleted == disks &&
        firmware_choose_dir(d, d->name, d->uuid, ocf_get("volume_dir"), folder)) {
        rc = delete_firmware_dir(folder, e);
    }
    if (first_kept != NULL) {
        ocf_say("summary: deleted %u of %u disks; kept '%.120s': %.140s", deleted, disks, first_kept->path,
                first_kept->why.msg);
    } else {
        ocf_say("summary: deleted %u of %u disk%s", deleted, disks, disks == 1 ? "" : "s");
    }
    return rc;
}

/* Deletes none of the disks while one is open, as it is for a moment by a backup that is being cancelled. */
static int wait_until_disks_are_closed(struct action *a)
{
    action_pass_lock_to_programs();
    for (size_t i = 0; i < a->paths.n; i++) {
        if (imagelock_wait_until_unused(a->paths.v[i], &a->error) != RC_OK) {
            ocf_say("begun: no");
            return a->error.rc;
        }
    }
    return RC_OK;
}

/* D2, D3: the copy that an interrupted migration has left may be the only one with the latest writes. If the
 * VM runs here, the cluster has verified that it uses the images of its definition. */
static int release_abandoned_copies(struct err *e)
{
    if (qemu_find(vm.uuid) <= 0 && image_marks_check_successors(&vm.domain, e) != RC_OK) {
        return e->rc;
    }
    return image_marks_remove(&vm.domain, MARK_MOVED, e);
}

static int delete_files(struct action *a)
{
    const struct delete_candidate *first = NULL;
    bool has_files = false;
    size_t n = 0;

    if (vm_is_being_removed() && wait_until_disks_are_closed(a) != RC_OK) {
        return a->error.rc;
    }
    if (!vm_is_being_removed() && release_abandoned_copies(&a->error) != RC_OK) {
        return a->error.rc;
    }
    list_deletion_candidates(&a->paths);
    for (size_t i = 0; i < n_waste; i++) {
        keep_candidate_unless_deletable(&candidates[i]);
        has_files = has_files || (candidates[i].there && S_ISREG(candidates[i].st.st_mode));
        bases[i] = (struct base_image){.dev = candidates[i].st.st_dev, .ino = candidates[i].st.st_ino};
    }
    keep_files_in_definition(&vm.domain);
    if (has_files) { /* skip it if possible: it reads the header of every file on every volume */
        keep_backing_files_of_remaining_images();
    }
    for (size_t i = 0; i < n_waste; i++) {
        struct delete_candidate *w = &candidates[i];

        if (w->why.rc == RC_OK) {
            delete_candidate_file(w);
        }
        if (w->why.rc != RC_OK) {
            ocf_say("stays: %s: %s", w->path, w->why.msg);
            first = first == NULL || first->why.rc == RC_REFUSED ? w : first;
            n++;
        }
    }
    if ((first == NULL || first->why.rc == RC_REFUSED) && vm_is_being_removed()) {
        return finish_vm_removal(first, &a->error);
    }
    if (first == NULL || first->why.rc == RC_REFUSED) {
        print_state_if_running();
        return OCF_SUCCESS; /* all deleted, or kept for a reason that a retry cannot change */
    }
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s': %zu old file%s could not be deleted: '%s': %s", vm.name, n,
                    n == 1 ? "" : "s", first->path, first->why.msg);
}

static int set_delete_stall_timeout(struct action *a)
{
    (void)a;
    bounded_by_silence(SILENT_MS, "the VM's storage");
    return OCF_SUCCESS;
}

const struct action_row action_delete = {
    .name = "delete",
    .timeout_s = 600,
    .description = "deletes the files listed in `paths` that are no longer needed, and prints the reason for "
                   "each file that is kept.",
    .needs = NEEDS_DEFINITION | NEEDS_PATHS | NEEDS_LOCK,
    .prepare = set_delete_stall_timeout,
    .run = delete_files,
};
