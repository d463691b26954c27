#include "vm/images.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/store_path.h"
#include "base/files.h"
#include "disk/image_set.h"
#include "domain/snapshot.h"
#include "vm/action.h"
#include "vm/image_marks.h"
#include "vm/left_images.h"
#include "vm/open_images.h"
#include "vm/ownership.h"
#include "vm/unmarked.h"

#define LIST_MAX    (16u << 20)
#define SKEW_NS     UINT64_C(5000000000) /* tolerance for file times, which each host sets by its own clock */
#define GUARD_MS    5000                 /* the longest that hung storage delays a stop */
#define REASON_SIZE 340

/* The state of one check of a VM's images. `given` is the cluster's record of them; `files` and `overlays`
 * are what is on the volumes now. */
struct images_scan {
    struct image_set given, files, overlays;
    struct buf record; /* the new record */
    struct err e;
};

static bool image_check_mode_is(const char *mode)
{
    return strcmp(ocf_get("image_check"), mode) == 0;
}

static int read_recorded_image_list(struct images_scan *c)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = *ocf_get("images") != '\0' ? files_read(ocf_get("images"), LIST_MAX, &b, &c->e) : RC_OK;

    return rc == RC_OK && b.len > 0 ? image_set_parse((const char *)b.data, &c->given, &c->e) : rc;
}

static int load_recorded_and_current_images(struct images_scan *c)
{
    int rc = read_recorded_image_list(c);

    return rc == RC_OK ? image_set_collect_from_domain(&vm.domain, ocf_get("volume_dir"), &c->files, &c->e)
                       : rc;
}

/* Tells clusterd which of the other VMs' disks have a backing file, unless they are too many. */
static void print_survey(const struct image_set *given, uint64_t index)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;

    for (size_t i = 0; i < given->n && list.len <= IMAGE_SURVEY_MAX; i++) {
        if (given->v[i].layered) {
            image_list_add_path(&list, IMAGE_OTHER, given->v[i].entry.path);
        }
    }
    if (list.failed || list.len > IMAGE_SURVEY_MAX) {
        return;
    }
    for (const char *at = image_list_text(&list); *at != '\0'; at += strcspn(at, ";") + 1) {
        ocf_say("layered: %.*s;", (int)strcspn(at, ";"), at);
    }
    ocf_say("surveyed: %" PRIu64, index);
}

static int find_overlays(struct images_scan *c, bool search_disk_dirs)
{
    CLEANUP(backing_cache_close) struct backing_cache cache;
    int rc;

    backing_cache_open(&cache, ocf_get("lock_dir"), ocf_get("images_time"));
    if (ocf_bool("images_survey")) {
        backing_cache_wait_for_other_agents(&cache);
    }
    rc = image_set_find_overlays(&c->files, &c->given, search_disk_dirs, &cache, &c->overlays, &c->e);
    if (rc == RC_OK && ocf_bool("images_survey")) {
        print_survey(&c->given, cache.oldest);
    }
    return rc;
}

/* Frees the scan, and returns the OCF code for rc. */
static int free_scan_and_return_ocf_code(struct images_scan *c, int rc)
{
    image_set_fini(&c->given);
    image_set_fini(&c->files);
    image_set_fini(&c->overlays);
    buf_fini(&c->record);
    return rc == RC_OK ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &c->e);
}

static const struct image_entry *find_recorded_entry(const struct images_scan *c, const char *path)
{
    return image_set_find(&c->given, path, IMAGE_DISK, IMAGE_LOST);
}

static bool is_image_older_than_recorded(const struct image_entry *current,
                                         const struct image_entry *recorded)
{
    return current->mtime_ns + SKEW_NS < recorded->mtime_ns;
}

/* ---- building the new record ---- */

static void add_image_to_record(struct images_scan *c, const struct image_entry *entry, enum image_kind kind)
{
    struct image_entry kept = *entry;

    kept.kind = kind;
    if (c->record.len + 8 * sizeof kept < IMAGE_RECORD_MAX) {
        image_list_add(&c->record, &kept);
    }
}

static int print_image_record(struct images_scan *c, const char *vm_state)
{
    const char *at = image_list_text(&c->record);

    if (c->record.failed) {
        return err_set(&c->e, RC_NO_MEMORY, "out of memory");
    }
    for (size_t n; *at != '\0'; at += n) {
        n = strcspn(at, ";") + 1;
        ocf_say("record: %.*s", (int)n, at);
    }
    ocf_say("recorded: %s", vm_state);
    return RC_OK;
}

/* ---- before a start (D10) ---- */

static const char *format_local_time(uint64_t ns, char out[32])
{
    time_t seconds = (time_t)(ns / 1000000000);
    struct tm tm;

    if (localtime_r(&seconds, &tm) == NULL || strftime(out, 32, "%Y-%m-%d %H:%M:%S", &tm) == 0) {
        (void)snprintf(out, 32, "?");
    }
    return out;
}

/* Returns the last 100 characters of a path for a message, because the end is the most informative part. */
static const char *path_tail(const char *path)
{
    size_t len = strlen(path);

    return len > 100 ? path + len - 100 : path;
}

/* Returns true if a marker file shows that a backup or replication has opened the stopped VM's image. Both
 * write dirty bitmaps to the image, which changes its modification time. */
static bool has_backup_marker(const char *path)
{
    char mark[PATH_MAX];
    int fd;

    (void)snprintf(mark, sizeof mark, "%s" IMAGE_OPEN_MARK, path);
    fd = files_open(mark, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && close(fd) == 0;
}

/* Returns true if the image's modification time changed unexpectedly. A backup changes that time
 * temporarily, and resets it before it removes its marker file. The time is therefore read again after
 * looking for the marker. */
static bool is_image_unexpectedly_modified(const struct image_file *file, const struct image_entry *recorded)
{
    struct image_file again = *file;

    /* If the record has the final time from the VM's last stop (images_sealed), any change counts.
     * Otherwise only an older time counts. The same goes for a shared disk, which other members of a guest
     * cluster write to while this VM is off. */
    return (ocf_bool("images_sealed") && !domain_shares(&vm.domain, file->entry.path)
                ? file->entry.mtime_ns != recorded->mtime_ns
                : is_image_older_than_recorded(&file->entry, recorded)) &&
           !has_backup_marker(file->entry.path) && image_read_inode_and_mtime(&again) == 0 &&
           again.entry.mtime_ns != recorded->mtime_ns;
}

/* Returns true if the file was replaced or modified since the VM last used it, and explains that in `why`. */
static bool image_differs_from_record(const struct images_scan *c, const struct image_file *file,
                                      char why[REASON_SIZE])
{
    const struct image_entry *now = &file->entry, *before = find_recorded_entry(c, now->path);
    char is[32], was[32];

    if (before == NULL || now->inode == 0) {
        return false;
    }
    if (before->kind == IMAGE_LOST || before->inode != now->inode) {
        (void)snprintf(why, REASON_SIZE,
                       "image '%.100s' (disk %s, modified %s) is not the file that the VM last used, and may "
                       "be an older copy",
                       path_tail(now->path), now->target, format_local_time(now->mtime_ns, is));
        return true;
    }
    if (is_image_unexpectedly_modified(file, before)) {
        (void)snprintf(why, REASON_SIZE,
                       "image '%.100s' (disk %s) was modified while the VM was off, and may be an older copy "
                       "(modified %s, expected %s)",
                       path_tail(now->path), now->target, format_local_time(now->mtime_ns, is),
                       format_local_time(before->mtime_ns, was));
        return true;
    }
    return false;
}

/* Returns true if the cluster's record lists the overlay as obsolete, which means that the VM has since
 * run on its backing file, as after a block commit. The modification time must match too, because the next
 * snapshot might get the same name and inode. */
static bool overlay_is_obsolete(const struct images_scan *c, const struct image_file *overlay)
{
    const struct image_entry *known =
        image_set_find(&c->given, overlay->entry.path, IMAGE_OVERLAY, IMAGE_KNOWN);

    return known != NULL && known->inode == overlay->entry.inode &&
           (known->mtime_ns == 0 || known->mtime_ns == overlay->entry.mtime_ns);
}

static bool overlay_blocks_start(const struct images_scan *c, const struct image_file *overlay,
                                 char why[REASON_SIZE])
{
    const struct image_entry *base = &c->files.v[overlay->base].entry;

    if (overlay_is_obsolete(c, overlay) || (!overlay->foreign && overlay->entry.mtime_ns < base->mtime_ns)) {
        return false;
    }
    (void)snprintf(why, REASON_SIZE,
                   overlay->foreign
                       ? "image '%.100s' (disk %s) is the backing file of another VM's disk "
                         "'%.100s'; a write by this VM would corrupt that disk"
                       : "image '%.100s' (disk %s) has a newer overlay, '%.100s'; if started, the VM would "
                         "not see the overlay's data, and its writes would corrupt the overlay",
                   path_tail(base->path), base->target, path_tail(overlay->entry.path));
    return true;
}

/* A link can hide from clusterd that a new disk is in a backup. A disk that the VM has used before stays
 * allowed. */
static bool is_new_disk_in_backup(const struct images_scan *c, const struct image_file *file,
                                  char why[REASON_SIZE])
{
    AUTO_FREE char *real = NULL;

    if (file->entry.kind != IMAGE_DISK || image_check_mode_is("first") ||
        find_recorded_entry(c, file->entry.path) != NULL) {
        return false;
    }
    real = realpath(file->entry.path, NULL);
    if (real == NULL || !store_path_is_forbidden(real, vm.uuid)) {
        return false;
    }
    (void)snprintf(why, REASON_SIZE,
                   "image '%.100s' (disk %s) belongs to a backup or replica, and a write would damage its "
                   "recovery points",
                   path_tail(real), file->entry.target);
    return true;
}

/* Judges entry `i` of the scan's files, followed by its overlays. */
static bool image_blocks_start(const struct images_scan *c, size_t i, char why[REASON_SIZE])
{
    if (i >= c->files.n) {
        return overlay_blocks_start(c, &c->overlays.v[i - c->files.n], why);
    }
    return image_differs_from_record(c, &c->files.v[i], why) || is_new_disk_in_backup(c, &c->files.v[i], why);
}

/* D19, for the left disks that the record lists because they have no marker. */
static int check_recorded_switches(const struct images_scan *c, struct err *e)
{
    for (size_t i = 0; i + 1 < c->given.n; i++) {
        const struct image_entry *left = &c->given.v[i].entry, *successor = &c->given.v[i + 1].entry;

        for (size_t k = 0; k < vm.domain.n_disks && left->kind == IMAGE_LEFT; k++) {
            const struct domain_disk *disk = &vm.domain.disks[k];

            if (disk_is_writable_image(disk) && left_image_is_same(disk->source, left->path)) {
                return left_image_refuse(disk->target, successor->path, successor->target, e);
            }
        }
    }
    return RC_OK;
}

/* D2, D15, D19. A change to the disks is how an unfinished revert is repeated or given up. */
static int check_markers(const struct images_scan *c, struct err *e)
{
    if (check_recorded_switches(c, e) != RC_OK || left_images_check(&vm.domain, e) != RC_OK ||
        image_marks_check_successors(&vm.domain, e) != RC_OK) {
        return e->rc;
    }
    return *ocf_get("change") == '\0' ? image_marks_check_revert(&vm.domain, e) : RC_OK;
}

/* Prints each reason not to start the VM, and returns their number. Copies the first reason to
 * `first_reason`. */
static unsigned print_image_problems_blocking_start(const struct images_scan *c, const struct err *marker,
                                                    char first_reason[REASON_SIZE])
{
    char why[REASON_SIZE];
    unsigned n = 0;

    if (marker->rc != RC_OK) {
        (void)snprintf(first_reason, REASON_SIZE, "%.*s", REASON_SIZE - 1, marker->msg);
        ocf_say("stale: %s", first_reason);
        n++;
    }
    for (size_t i = 0; i < c->files.n + c->overlays.n; i++) {
        if (image_blocks_start(c, i, why)) {
            ocf_say("stale: %s", why);
            if (n++ == 0) {
                memcpy(first_reason, why, REASON_SIZE);
            }
        }
    }
    return n;
}

/* Checks the images before a start. With image_check=first, does not search the disks' directories for
 * overlays: the cluster has no record of the harmless overlays that block commits leave behind. LEGACY: the
 * first two releases of 0.1.0 kept no record of any VM. */
static int check_images_before_start(struct images_scan *c)
{
    char first[REASON_SIZE], more[32] = "";
    struct err marker = ERR_INIT;
    int rc = load_recorded_and_current_images(c);
    unsigned n;

    rc = rc == RC_OK ? find_overlays(c, !image_check_mode_is("first")) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    marker.rc = check_markers(c, &marker);
    if (marker.rc == RC_TIMED_OUT) { /* the start is retried, and needs no confirmation */
        return err_set(&c->e, RC_IO, "%s", marker.msg);
    }
    n = print_image_problems_blocking_start(c, &marker, first);
    if (n > 0 && !image_check_mode_is("confirmed") && !image_check_mode_is("add")) {
        if (n > 1) {
            (void)snprintf(more, sizeof more, "; %u more like this", n - 1);
        }
        return err_set(&c->e, RC_REFUSED, "%s%s" IMAGE_RULE, first, more);
    }
    for (size_t i = 0; i < c->files.n && !image_check_mode_is("add"); i++) {
        add_image_to_record(c, &c->files.v[i].entry, c->files.v[i].entry.kind);
    }
    for (size_t i = 0; i < c->overlays.n; i++) {
        add_image_to_record(c, &c->overlays.v[i].entry, IMAGE_KNOWN);
    }
    return print_image_record(c, "running");
}

/* The images are about to change, so their markers no longer apply. */
static int check_and_accept_images(struct images_scan *c)
{
    if (check_images_before_start(c) != RC_OK || image_marks_remove(&vm.domain, MARK_MOVED, &c->e) != RC_OK) {
        return RC_FAILED;
    }
    if (image_check_mode_is("confirmed") && left_images_unmark(&vm.domain, &c->e) != RC_OK) {
        return RC_FAILED;
    }
    /* Only a confirmed start gets here despite the marker of a revert. */
    return *ocf_get("change") == '\0' && image_check_mode_is("confirmed")
               ? image_marks_remove_revert(&vm.domain, &c->e)
               : RC_OK;
}

int images_check_before_vm_start(void)
{
    struct images_scan c = {.e = ERR_INIT};

    return *ocf_get("image_check") == '\0' ? OCF_SUCCESS
                                           : free_scan_and_return_ocf_code(&c, check_and_accept_images(&c));
}

static int check_hotplugged_images(struct images_scan *c, const struct domain *added)
{
    char why[REASON_SIZE];

    if (read_recorded_image_list(c) != RC_OK ||
        image_set_collect_from_domain(added, ocf_get("volume_dir"), &c->files, &c->e) != RC_OK ||
        image_marks_check_successors(added, &c->e) != RC_OK ||
        left_images_check_hotplug(vm.uuid, added, &c->e) != RC_OK) {
        return RC_FAILED;
    }
    if (find_overlays(c, true) != RC_OK) {
        return RC_FAILED;
    }
    for (size_t i = 0; i < c->files.n + c->overlays.n; i++) {
        if (image_blocks_start(c, i, why)) {
            return err_set(&c->e, RC_REFUSED, "%s", why);
        }
    }
    return RC_OK;
}

int images_check_before_hotplug(const struct domain *added)
{
    struct images_scan c = {.e = ERR_INIT};

    return free_scan_and_return_ocf_code(&c, check_hotplugged_images(&c, added));
}

/* A quick first pass before many VMs are added to the cluster: prints the VMs whose disks might have an
 * overlay. Only those need the full check (image_check=add). */
static int print_vms_with_possible_overlays(struct images_scan *c)
{
    const char *name = NULL;
    int rc = read_recorded_image_list(c);

    rc = rc == RC_OK ? image_set_find_backing_files(&c->given, &c->files, &c->e) : rc;
    for (size_t i = 0; i < c->given.n && rc == RC_OK; i++) {
        const struct image_entry *entry = &c->given.v[i].entry;

        if (entry->kind == IMAGE_VM) {
            name = entry->path;
        } else if (name != NULL && entry->kind == IMAGE_DISK &&
                   image_set_contains_file(&c->files, entry->path)) {
            ocf_say("changed: %s", name);
            name = NULL;
        }
    }
    return rc == RC_OK ? print_image_record(c, "screened") : rc;
}

/* ---- while the VM runs (D11) ---- */

/* Copies the backing files of the disk `disk_target` from the old record to the new one. Its image was
 * deleted or replaced, so they cannot be read from its header. */
static void keep_recorded_backing_files(struct images_scan *c, const char *disk_target)
{
    for (size_t i = 0; i < c->given.n; i++) {
        const struct image_entry *entry = &c->given.v[i].entry;

        if (entry->kind == IMAGE_BACKING && strcmp(entry->target, disk_target) == 0 &&
            image_set_find(&c->files, entry->path, IMAGE_DISK, IMAGE_BACKING) == NULL) {
            add_image_to_record(c, entry, IMAGE_BACKING);
        }
    }
}

/* Removes the marker file which shows that a backup has the image open. Call this when the VM has the
 * image open for writing: the marker can then only be left over from a killed backup. */
static void remove_backup_marker(const char *path)
{
    char mark[PATH_MAX];

    (void)snprintf(mark, sizeof mark, "%s" IMAGE_OPEN_MARK, path);
    (void)unlink(mark);
}

/* Records the files that QEMU has open. *lost_image_path gets the path of one that was deleted or replaced,
 * or NULL. */
static int record_open_files(struct images_scan *c, int pid, const char **lost_image_path)
{
    int rc = RC_OK;

    *lost_image_path = NULL;
    for (size_t i = 0; i < c->files.n; i++) {
        struct image_entry now = c->files.v[i].entry;
        const struct image_entry *before = find_recorded_entry(c, now.path);
        /* Read first: a revert stops QEMU before it writes the marker. */
        bool was_reverting = image_mark_exists(now.path, MARK_REVERT);
        enum open_state held = image_open_state_in_qemu(pid, &c->files.v[i], before);

        if (held == OPEN_WRITING && was_reverting) { /* D15: an operator has started the VM with virsh */
            (void)image_mark_remove(now.path, MARK_REVERT, NULL);
        }
        if (held == OPEN_WRITING) {
            remove_backup_marker(now.path);
        }
        if (held == OPEN_UNNAMED) {
            *lost_image_path = c->files.v[i].entry.path;
            add_image_to_record(c, before != NULL ? before : &now, IMAGE_LOST);
            keep_recorded_backing_files(c, now.target);
        } else if (held != NOT_OPEN) {
            if (before != NULL && before->inode == now.inode && before->mtime_ns < now.mtime_ns) {
                now.mtime_ns = before->mtime_ns; /* keep the old time; the guest's writes are expected */
            }
            add_image_to_record(c, &now, now.kind);
        } else if (now.kind == IMAGE_DISK) {
            rc = err_set(&c->e, RC_BUSY, "disk image '%s' is not open in the VM's QEMU process", now.path);
        }
    }
    return *lost_image_path != NULL ? RC_OK : rc;
}

/* Records the overlays that are obsolete, and so do not block a start (D10). An overlay is obsolete only
 * if QEMU writes to its backing file; otherwise it is a new snapshot that the definition does not name
 * yet. An overlay that is another VM's disk is not added, so the next start still needs the operator's
 * confirmation. */
static void record_obsolete_overlays(struct images_scan *c, int pid)
{
    for (size_t i = 0; i < c->overlays.n; i++) {
        const struct image_file *overlay = &c->overlays.v[i], *base = &c->files.v[overlay->base];

        if (overlay_is_obsolete(c, overlay) ||
            (!overlay->foreign &&
             image_open_state_in_qemu(pid, base, find_recorded_entry(c, base->entry.path)) == OPEN_WRITING)) {
            struct image_entry entry = overlay->entry;
            /* A backup job's scratch file. */
            bool scratch = image_open_state_in_qemu(pid, overlay, NULL) != NOT_OPEN;

            entry.mtime_ns = scratch ? 0 : entry.mtime_ns;
            add_image_to_record(c, &entry, scratch ? IMAGE_KNOWN : IMAGE_OVERLAY);
        }
    }
}

/* Keeps the recorded switches (D19) for as long as this host lists any. The inventory updates them. */
static void keep_recorded_switches(struct images_scan *c)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    bool has_unmarked_disks = *unmarked_read(vm.domain.name, &list) != '\0';

    for (size_t i = 0; i < c->given.n && has_unmarked_disks; i++) {
        if (image_is_of_switch(&c->given.v[i].entry)) {
            add_image_to_record(c, &c->given.v[i].entry, c->given.v[i].entry.kind);
        }
    }
}

/* The other overlays are recorded as obsolete, or belong to a snapshot that is being taken. */
static void print_overlay_that_blocks_next_start(const struct images_scan *c)
{
    char why[REASON_SIZE];

    for (size_t i = 0; i < c->overlays.n; i++) {
        if (c->overlays.v[i].foreign && overlay_blocks_start(c, &c->overlays.v[i], why)) {
            ocf_say("next_refusal: %s" IMAGE_RULE, why);
            return;
        }
    }
}

/* Prints the record of a running VM's images. With `only_if_image_lost` (the check before a stop), does so
 * only if an open image was deleted or replaced, and then returns RC_REFUSED. */
static int report_running_vm_images(struct images_scan *c, bool only_if_image_lost)
{
    int pid = qemu_find(vm.uuid), rc = pid > 0 ? load_recorded_and_current_images(c)
                                               : err_set(&c->e, RC_NOT_FOUND, "the VM is not running");
    const char *lost = NULL;

    rc = rc == RC_OK ? record_open_files(c, pid, &lost) : rc;
    if (only_if_image_lost && lost == NULL) {
        return RC_OK;
    }
    rc = rc == RC_OK ? find_overlays(c, true) : rc;
    if (rc == RC_OK) {
        ownership_repair(&vm.domain, ownership_get_user(pid));
        record_obsolete_overlays(c, pid);
        keep_recorded_switches(c);
        print_overlay_that_blocks_next_start(c);
        rc = print_image_record(c, "running");
    }
    return only_if_image_lost ? RC_REFUSED : rc;
}

static bool image_might_have_changed(const struct image_file *recorded)
{
    const struct image_entry *before = &recorded->entry;
    struct image_file now = *recorded;

    if (before->kind == IMAGE_LOST || before->kind == IMAGE_KNOWN || image_read_inode_and_mtime(&now) != 0) {
        return true;
    }
    if (now.entry.inode != before->inode || now.entry.mtime_ns < before->mtime_ns) {
        return true;
    }
    return before->kind == IMAGE_OVERLAY && now.entry.mtime_ns != before->mtime_ns;
}

/* Prints the VMs whose images might have changed. Uses neither libvirt nor /proc, so that it is cheap for
 * many VMs. */
static int report_vms_with_changed_images(struct images_scan *c)
{
    const char *uuid = NULL;
    int rc = read_recorded_image_list(c);

    for (size_t i = 0; i < c->given.n && rc == RC_OK; i++) {
        const struct image_entry *before = &c->given.v[i].entry;

        if (before->kind == IMAGE_VM) {
            uuid = before->path;
        } else if (uuid != NULL && image_might_have_changed(&c->given.v[i])) {
            ocf_say("changed: %s", uuid);
            uuid = NULL;
        }
    }
    return rc;
}

/* ---- after the VM has stopped ---- */

/* Prints the record with the files' final modification times. A file that was replaced keeps its old
 * entry, so that the next start detects it. */
static int record_images_of_stopped_vm(struct images_scan *c)
{
    int rc = read_recorded_image_list(c);

    for (size_t i = 0; i < c->given.n && rc == RC_OK; i++) {
        const struct image_entry *before = &c->given.v[i].entry;
        struct image_file now = c->given.v[i];
        bool has_new_time =
            image_was_used_by_vm(before) || (before->mtime_ns == 0 && !image_is_of_switch(before));
        int error = has_new_time ? image_read_inode_and_mtime(&now) : 0;

        if (error != 0 && error != ENOENT) {
            rc = err_set(&c->e, RC_IO, "cannot read image '%s': %s", before->path, strerror(error));
        }
        add_image_to_record(
            c,
            now.entry.inode == before->inode && !is_image_older_than_recorded(&now.entry, before) ? &now.entry
                                                                                                  : before,
            before->kind);
    }
    return rc == RC_OK ? print_image_record(c, "stopped") : rc;
}

/* ---- the actions ---- */

static int run_image_check_action(struct action *a)
{
    struct images_scan c = {.e = ERR_INIT};

    (void)a;
    return free_scan_and_return_ocf_code(
        &c, image_check_mode_is("watch")     ? report_vms_with_changed_images(&c)
            : image_check_mode_is("screen")  ? print_vms_with_possible_overlays(&c)
            : image_check_mode_is("running") ? report_running_vm_images(&c, false)
            : image_check_mode_is("stopped") ? record_images_of_stopped_vm(&c)
                                             : check_images_before_start(&c));
}

static int prepare_image_check_action(struct action *a)
{
    (void)a;
    return image_check_mode_is("watch") || image_check_mode_is("screen") ? OCF_SUCCESS : vm_configure();
}

const struct action_row action_images = {
    .name = "images",
    .timeout_s = 20,
    .description = "detects replaced or outdated disk images: compares the VM's image files with their last "
                   "known state in parameter 'images', and prints their current state.",
    .hangs = "the VM's storage",
    .prepare = prepare_image_check_action,
    .run = run_image_check_action,
};

bool images_are_guarded(void)
{
    return image_check_mode_is("guard");
}

bool images_report_if_lost(struct image_set *checked)
{
    struct images_scan c = {.e = ERR_INIT};
    bool lost = vm_definition(&vm.domain, &c.e) == RC_OK && qemu_uuid(vm.domain.uuid, vm.uuid) &&
                report_running_vm_images(&c, true) == RC_REFUSED;

    *checked = c.files;
    c.files = (struct image_set){};
    (void)free_scan_and_return_ocf_code(&c, RC_OK);
    domain_fini(&vm.domain);
    return lost;
}

static int detect_lost_images_in_child(void)
{
    CLEANUP(image_set_fini) struct image_set checked = {};

    return images_report_if_lost(&checked) ? OCF_ERR_GENERIC : OCF_SUCCESS;
}

static int record_stopped_vm_images_in_child(void)
{
    struct images_scan c = {.e = ERR_INIT};

    (void)record_images_of_stopped_vm(&c); /* on failure, the cluster retries later */
    return free_scan_and_return_ocf_code(&c, RC_OK);
}

static int record_running_vm_images_in_child(void)
{
    struct images_scan c = {.e = ERR_INIT};

    (void)report_running_vm_images(&c, false); /* on failure, the cluster runs the action `images` */
    return free_scan_and_return_ocf_code(&c, RC_OK);
}

/* Runs fn in a child and passes on its output. Returns -1 if the storage hangs, which must not prevent a
 * stop or a comparison. */
static int run_in_child_with_timeout(int (*fn)(void))
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    long ms = ocf_left_ms() / 8;
    int rc = bounded_ask(fn, ms < GUARD_MS ? ms : GUARD_MS, &b);

    if (rc >= 0) {
        ocf_pass_on(&b);
    }
    return rc;
}

/* The cluster also checks for deleted images before it orders a stop, but might not know of a very recent
 * deletion yet (D11). */
int images_refuse_stop_if_image_deleted(void)
{
    return images_are_guarded() && run_in_child_with_timeout(detect_lost_images_in_child) == OCF_ERR_GENERIC
               ? ocf_fail(OCF_ERR_GENERIC, IMAGE_LOST_REASON)
               : OCF_SUCCESS;
}

void images_record_running_vm(void)
{
    if (image_check_mode_is("running")) {
        (void)run_in_child_with_timeout(record_running_vm_images_in_child);
    }
}

void images_record_after_vm_stop(void)
{
    if (*ocf_get("images") != '\0') {
        (void)run_in_child_with_timeout(record_stopped_vm_images_in_child);
    }
}
