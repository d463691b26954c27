/*
 * copy.c - the action `copy`, which copies a stopped VM's files to other volumes and reports the updated
 * definition (D2).
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/err.h"
#include "common/image_list.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "common/units.h"
#include "disk/qemu_img.h"
#include "domain/domain.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "volume/imagelock.h"
#include "volume/volume.h"
#include "disk/copy_data.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "disk/state.h"
#include "move/reuse.h"
#include "move/target.h"
#include "vm/action.h"
#include "vm/definition.h"
#include "vm/firmware_dir.h"
#include "vm/image_marks.h"
#include "vm/left_images.h"
#include "vm/rbd_snapshots.h"
#include "vm/vm.h"

/* ---- disks that are not files ---- */

/*
 * A disk is copied with `qemu-img convert` if its source or target is a block device, logical volume or
 * network disk. The copy is always raw. A stopped VM's logical volumes are inactive, so they are activated
 * for the duration of the copy.
 *
 * This struct holds the state for the progress callback of that program.
 */

static struct {
    struct copy_pace *pace;
    uint64_t bytes; /* size of the disk being copied */
} now;

/* Returns true if the source or the target is a block device or network disk. */
static bool copy_needs_qemu_img_convert(const char *from, const char *to)
{
    return disk_is_device_or_network(from) || disk_is_device_or_network(to);
}

/* Any output restarts the timeout `stall_ms`. The steps around a copy can together take longer than that. */
static void restart_stall_timeout(const struct copy_pace *p)
{
    copy_print_progress(p, p->done);
}

/* Returns false if the action is cancelled. */
static bool report_convert_progress(double fraction)
{
    if (fraction >= 0) {
        copy_print_progress(now.pace, now.pace->done + (uint64_t)(fraction * (double)now.bytes));
    }
    return !bounded_cancelled();
}

/* Requires free space for the disk's full size, because a full volume pauses the VMs that write to it. */
static int check_free_space(const char *to, uint64_t bytes, struct err *e)
{
    unsigned long long room;

    if (disk_is_device_or_network(to) || volume_check_space(to, bytes, &room) != RC_REFUSED) {
        return RC_OK;
    }
    return err_set(e, RC_REFUSED,
                   "not enough free space for '%s': the disk needs %s, but the volume has %s free, including "
                   "%s reserved for running VMs; free some space first",
                   to, size_text(bytes).text, size_text(room).text, size_text(VOLUME_RESERVE).text);
}

static int run_qemu_img_convert(const struct domain_disk *k, const char *to, struct err *e)
{
    AUTO_FREE char *source = target_build_qemu_filename(k->source, disk_slice_range(k), e);
    AUTO_FREE char *target = target_build_qemu_filename(to, (struct slice){0, 0}, e);
    const struct qemu_img_convert convert = {.source = source,
                                             .source_format = image_format(k),
                                             .source_cache = "none",
                                             .target = target,
                                             .target_format = "raw",
                                             .target_cache = "none",
                                             .target_exists = disk_is_device_or_network(to),
                                             .bytes_per_second = now.pace->limit,
                                             .on_progress = report_convert_progress};
    int rc;

    if (source == NULL || target == NULL) {
        return e->rc;
    }
    rc = qemu_img_convert(&convert, e);
    return bounded_cancelled() ? err_set(e, RC_FAILED, "the operation was cancelled") : rc;
}

/*
 * Copies a whole disk with qemu-img, which takes QEMU's image locks itself. `to` is a device or network disk
 * that the action `make_disks` has prepared, or a new, empty file. *disk_xml_out gets the copy's <disk>
 * element, which the caller owns. Returns RC_REFUSED if `to` is not suitable.
 */
static int copy_disk_with_qemu_img(struct copy_pace *p, const struct domain_disk *k, const char *to,
                                   xmlNode **disk_xml_out, struct err *e)
{
    bool from_activated = false, to_activated = false;
    struct slice part = {0, 0};
    int rc = target_activate_logical_volume(k->source, &from_activated, e);

    now.pace = p;
    rc = rc == RC_OK ? target_activate_logical_volume(to, &to_activated, e) : rc;
    /* Only qemu-img locks this source, so it can have changed while earlier disks were copied. */
    rc = rc == RC_OK ? target_measure_offline_source(k, &now.bytes, e) : rc;
    if (rc == RC_OK) {
        restart_stall_timeout(p);
        rc = disk_is_device_or_network(to) ? target_verify_disk_before_copy(to, now.bytes, &part, e)
                                           : check_free_space(to, now.bytes, e);
    }
    if (rc == RC_OK) {
        restart_stall_timeout(p);
        /* Only a target that the operator named gets a <slice> that hides its excess size. A logical
         * volume that the cluster created is larger than the disk only through rounding, and without a
         * slice, lvextend is enough to enlarge the disk. */
        *disk_xml_out = target_build_disk_xml(
            to, disk_is_user_named_device_or_network(to) ? part : (struct slice){0, 0}, e);
        rc = *disk_xml_out != NULL ? run_qemu_img_convert(k, to, e) : e->rc;
    }
    if (rc == RC_OK) {
        p->done += now.bytes;
        p->copied += now.bytes;
        restart_stall_timeout(p);
    }
    target_deactivate_logical_volume(k->source, from_activated);
    target_deactivate_logical_volume(to, to_activated);
    return rc;
}

/* ---- files ---- */

/*
 * One file of a stopped VM, and its copy.
 *
 * During the copy, the original is locked like a QEMU image, so that no VM can start from it unnoticed.
 * Other VMs are still allowed to read a backing file. The copy is locked too, so that nothing deletes or
 * opens it while it is incomplete. These locks are only an extra safeguard (C7), because the VM has no
 * claim on any node.
 */

struct copy_file {
    const char *from, *to; /* borrowed */
    int in, out;           /* descriptors; -1 if not open */
    struct stat st;        /* of the original */
    bool folder;           /* this entry is the VM's firmware directory, not a file */
    bool image;            /* a disk image or backing file, but not a removable medium */
    bool below;            /* a backing file, which other VMs are allowed to read */
    bool written;          /* the VM writes to it */
    bool made;             /* this process created the copy */
    bool bare; /* the source or target is a block device or network disk: see copy_disk_with_qemu_img() */
    const struct domain_disk *disk; /* if `bare`: the disk to copy; NULL for a backing file (merged) */
    char leads_to[4096];            /* qcow2: the copy's backing file; "" if none */
};

struct copy_files {
    struct copy_file *v; /* owned */
    xmlNode **described; /* owned; per entry of v, the copy's <disk> element from copy_disk_with_qemu_img(),
                            or NULL */
    size_t n;
    struct copy_pace pace;
};

/* Finds the entry for a source path, by name or else by inode. Returns NULL if there is none. */
static struct copy_file *find_entry_for_original_path(struct copy_files *c, const char *path)
{
    struct stat st;

    for (size_t i = 0; i < c->n; i++) {
        if (strcmp(c->v[i].from, path) == 0) {
            return &c->v[i];
        }
    }
    for (size_t i = 0; stat(path, &st) == 0 && i < c->n; i++) {
        if (c->v[i].in >= 0 && c->v[i].st.st_dev == st.st_dev && c->v[i].st.st_ino == st.st_ino) {
            return &c->v[i];
        }
    }
    return NULL;
}

static int open_original_file(struct copy_file *f, struct err *e)
{
    if (f->bare) {
        return RC_OK;
    }
    f->in = open(f->from, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (f->in < 0 && errno == ENOENT && firmware_is_dir_of_current_vm(f->from)) {
        f->folder = true; /* the VM has no firmware files to copy */
        return RC_OK;
    }
    if (f->in < 0 || fstat(f->in, &f->st) < 0) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "cannot open '%s': %s", f->from,
                       strerror(errno));
    }
    f->folder = S_ISDIR(f->st.st_mode) && firmware_is_dir_of_current_vm(f->from);
    return f->folder || S_ISREG(f->st.st_mode)
               ? RC_OK
               : err_set(e, RC_REFUSED,
                         "cannot copy '%s': it is neither a regular file nor the directory with the VM's "
                         "UEFI variables and TPM state",
                         f->from);
}

/* Checks that the copy's destination does not exist yet (D3), and that its volume is mounted, because the
 * copy would otherwise go to the host's own disk. */
static int check_destination(const struct copy_file *f, struct err *e)
{
    char volume[PATH_MAX];

    if (disk_is_device_or_network(f->to)) {
        return RC_OK;
    }
    if (!volume_root_of_path(f->to, volume)) {
        return err_set(e, RC_REFUSED, "'%s' is not on a cluster volume", f->to);
    }
    if (!volume_is_mounted(volume)) {
        return err_set(e, RC_NOT_FOUND, "the volume that should hold '%s' is not mounted on this host",
                       f->to);
    }
    return f->folder || (access(f->to, F_OK) < 0 && errno == ENOENT)
               ? RC_OK
               : err_set(e, RC_REFUSED, "'%s' already exists", f->to);
}

static int refuse_unsupported_image_format(const char *path, const char *format, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "image '%s' has the unsupported format %s", path, format);
    err_hint(e, "only raw and qcow2 images can be moved; convert the image with qemu-img convert -O qcow2");
    return RC_REFUSED;
}

static int refuse_external_data_file(const char *image_path, const char *data_file_path, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "image '%s' uses an external data file, '%s'", image_path, data_file_path);
    err_hint(e, "merge the two files with qemu-img convert -O qcow2");
    return RC_REFUSED;
}

/* Walks a disk's backing chain, checks the formats, and records the backing file that each copy must get. */
static int plan_backing_files_of_copies(struct copy_files *c, const struct domain_disk *k, struct err *e)
{
    const char *path = k->source;
    char image[PATH_MAX], kind[32];
    struct image_backing b;

    (void)snprintf(image, sizeof image, "%s", path);
    (void)snprintf(kind, sizeof kind, "%s", image_format(k));
    for (unsigned depth = 0; image[0] != '\0'; depth++) {
        struct copy_file *f = find_entry_for_original_path(c, image), *below;

        if (f != NULL && *kind && strcmp(kind, "raw") != 0 && strcmp(kind, "qcow2") != 0) {
            return refuse_unsupported_image_format(image, kind, e);
        }
        if (depth == IMAGE_CHAIN_MAX || image_read_backing_info(image, kind, &b) != RC_OK) {
            return err_set(e, RC_IO,
                           depth < IMAGE_CHAIN_MAX
                               ? "cannot read '%s'"
                               : "the backing chain of '%s' is too long or contains a loop",
                           depth < IMAGE_CHAIN_MAX ? image : path);
        }
        if (f != NULL && b.data[0] != '\0') {
            return refuse_external_data_file(image, b.data, e);
        }
        below = b.backing[0] != '\0' ? find_entry_for_original_path(c, b.backing) : NULL;
        if (f != NULL) {
            f->image = !domain_disk_is_removable(k); /* a move back must not rename a library's image */
            f->below = depth > 0;
            f->written = depth == 0 && k->writable;
            (void)snprintf(f->leads_to, sizeof f->leads_to, "%s", below != NULL ? below->to : b.backing);
        }
        (void)snprintf(image, sizeof image, "%s", b.backing);
        (void)snprintf(kind, sizeof kind, "%s", b.format);
    }
    return RC_OK;
}

static int check_images_and_plan_copies(struct copy_files *c, const struct domain *d, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &d->disks[i];
        struct copy_file *f = k->below == 0 ? find_entry_for_original_path(c, k->source) : NULL;

        if (f != NULL && f->bare) {
            uint64_t bytes = 0;

            f->disk = k;
            rc = target_measure_offline_source(k, &bytes, e);
            c->pace.total += bytes;
            restart_stall_timeout(&c->pace);
        } else if (f != NULL) {
            rc = plan_backing_files_of_copies(c, k, e);
        }
    }
    return rc;
}

/* ---- locks ---- */

static int set_file_in_use_error(const char *path, struct err *e)
{
    struct qemu q;

    (void)err_set(e, RC_BUSY, "'%s' is in use", path);
    if (qemu_with_file(path, &q) == 1) {
        err_hint(e, "QEMU process %d of VM '%.100s' on this host has the file open", (int)q.pid, q.name);
    } else {
        err_hint(e, "no QEMU on this host has the file open; another host is using it, or the lock of a "
                    "failed host has not been released yet");
    }
    return RC_BUSY;
}

/* Locks the original like a QEMU image. Fails if a disk is open elsewhere, even read-only, because it
 * might be another VM's backing file. If the file system has no locks, only the cluster's claims keep VMs
 * from using the file. */
static int lock_original_file(const struct copy_file *f, struct err *e)
{
    int got = f->below ? 0 : imagelock_take(f->in);

    got = got == 0 ? imagelock_take_to_read(f->in) : got;
    return got != 0 ? RC_OK : set_file_in_use_error(f->from, e);
}

/*
 * Opens and locks the originals, and checks that the volumes are mounted and that no copy exists yet.
 * names holds n paths in FROM, TO pairs. d is the VM's definition, which gives the image formats.
 *
 * Returns RC_OK, RC_NOT_FOUND, RC_REFUSED, RC_BUSY, RC_IO or RC_NO_MEMORY. Call copy_files_fini() in every
 * case.
 */
static int open_and_lock_original_files(struct copy_files *c, const char *const *path_pairs, size_t n,
                                        const struct domain *d, struct err *e)
{
    int rc = RC_OK;

    *c = (struct copy_files){.v = calloc(n / 2 + 1, sizeof *c->v),
                             .described = calloc(n / 2 + 1, sizeof(xmlNode *))};
    if (c->v == NULL || c->described == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < n / 2 && rc == RC_OK; i++) {
        struct copy_file *f = &c->v[c->n++];

        *f = (struct copy_file){.from = path_pairs[2 * i], .to = path_pairs[2 * i + 1], .in = -1, .out = -1};
        f->bare = copy_needs_qemu_img_convert(f->from, f->to);
        image_mark_wait_until_closed(f->from);
        rc = open_original_file(f, e);
        rc = rc == RC_OK ? check_destination(f, e) : rc;
        c->pace.total += f->folder || f->bare ? 0 : copy_estimate_bytes_for_file(&f->st);
    }
    rc = rc == RC_OK ? check_images_and_plan_copies(c, d, e) : rc;
    for (size_t i = 0; i < c->n && rc == RC_OK; i++) {
        rc = c->v[i].folder || c->v[i].bare ? RC_OK : lock_original_file(&c->v[i], e);
        if (rc == RC_OK && c->v[i].image && !c->v[i].bare) {
            (void)reuse_add_candidate_file(c->v[i].from, c->v[i].to);
        }
    }
    reuse_none_if_any_is_a_backing_file();
    return rc;
}

/* ---- copying ---- */

/* Gives the copy the original's owner, mode and timestamps, and syncs it. Others lose their access to a
 * writable image, unless that might be how QEMU writes to it. */
static int copy_file_attributes(const struct copy_file *f, struct err *e)
{
    const struct timespec times[2] = {f->st.st_atim, f->st.st_mtim};
    bool is_private = f->written && (f->st.st_mode & S_IWOTH) == 0;

    if (fchown(f->out, f->st.st_uid, f->st.st_gid) < 0 && errno != EPERM) {
        return err_set(e, RC_IO, "cannot set the owner of '%s': %s", f->to, strerror(errno));
    }
    (void)fchmod(f->out, f->st.st_mode & (is_private ? 07770 : 07777));
    (void)futimens(f->out, times);
    return fsync(f->out) == 0 ? RC_OK : err_set(e, RC_IO, "cannot write '%s': %s", f->to, strerror(errno));
}

static int create_or_reuse_destination_file(struct copy_file *f, bool *reused, struct err *e)
{
    int rc = volume_make_parent_dirs(f->to, e);

    if (rc != RC_OK) {
        return rc;
    }
    f->out = reuse_kept_file_or_create_target(f->from, f->to, reused, e);
    f->made = f->out >= 0;
    return f->made ? RC_OK : f->out;
}

static int copy_from_or_to_non_file_disk(struct copy_files *c, struct copy_file *f, struct err *e)
{
    bool reused;
    int rc = f->disk != NULL && !disk_is_device_or_network(f->to)
                 ? create_or_reuse_destination_file(f, &reused, e)
                 : RC_OK;

    if (rc == RC_OK && f->disk != NULL) {
        rc = copy_disk_with_qemu_img(&c->pace, f->disk, f->to, &c->described[f - c->v], e);
    }
    return rc == RC_OK && f->made ? files_sync_folder(f->to, e) : rc;
}

static int copy_image(struct copy_files *c, struct copy_file *f, struct err *e)
{
    bool reused = false;
    int rc = create_or_reuse_destination_file(f, &reused, e);

    if (rc != RC_OK) {
        return rc;
    }
    (void)imagelock_take(f->out);
    rc = reused ? copy_all_changed_blocks(&c->pace, &(struct copy_pair){f->in, f->out, f->from, f->to}, e)
                : copy_file_contents(&c->pace, f->in, f->from, f->out, f->to, e);
    rc = rc == RC_OK && f->leads_to[0] != '\0' ? image_change_backing_file(f->to, f->leads_to, e) : rc;
    rc = rc == RC_OK ? copy_file_attributes(f, e) : rc;
    if (rc == RC_OK && f->image) {
        reuse_record_kept_file(f->from, f->to);
    }
    return rc == RC_OK ? files_sync_folder(f->to, e) : rc;
}

/* Creates and syncs all copies. After an error, the caller removes them with remove_created_file_copies(). */
static int create_all_file_copies(struct copy_files *c, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < c->n && rc == RC_OK; i++) {
        struct copy_file *f = &c->v[i];

        if (f->bare) {
            rc = copy_from_or_to_non_file_disk(c, f, e);
        } else if (!f->folder) {
            rc = copy_image(c, f, e);
        } else if (f->in >= 0) {
            f->made = true;
            rc = firmware_dir_copy(f->from, f->to, e);
        }
    }
    return rc;
}

/* Removes the copies and directories that create_all_file_copies() created. */
static void remove_created_file_copies(struct copy_files *c)
{
    for (size_t i = 0; i < c->n; i++) {
        struct copy_file *f = &c->v[i];

        if (f->made && f->folder) {
            (void)firmware_dir_delete(f->to, false, NULL);
        } else if (f->made) {
            (void)unlink(f->to);
            reuse_delete_kept_file_record(f->to);
        }
        if (f->made) {
            volume_remove_empty_dirs(f->to);
        }
        f->made = false;
    }
}

/* Closes all files, which releases their locks, and frees c. */
static void copy_files_fini(struct copy_files *c)
{
    for (size_t i = 0; i < c->n; i++) {
        if (c->v[i].in >= 0) {
            (void)close(c->v[i].in);
        }
        if (c->v[i].out >= 0) {
            (void)close(c->v[i].out);
        }
        xmlFreeNode(c->described[i]);
    }
    free(c->described);
    free(c->v);
    *c = (struct copy_files){.v = NULL};
}

/* ---- the saved state ---- */

/*
 * The VM's saved memory state, which must remain restorable with the copied disks (C6, S7).
 *
 * The state file is copied byte for byte, so its checksum stays valid. Its .meta file lists the disks that
 * belong to the state. That file is rewritten to identify the copies, and to keep the names under which
 * the saved domain XML refers to them.
 */

struct copy_state {
    struct state state;
    char to[PATH_MAX]; /* the copy's .meta file; "" if the VM has no saved state */
};

/* Sets *is_saved_state to whether the file `path` is a saved memory state, which a file PATH.meta indicates.
 * If so, reads that .meta file into s. */
static int read_saved_state_meta_file(struct copy_state *s, const char *path, bool *is_saved_state,
                                      struct err *e)
{
    char beside[PATH_MAX];

    *is_saved_state =
        snprintf(beside, sizeof beside, "%s.meta", path) < PATH_MAX && access(beside, F_OK) == 0;
    return *is_saved_state ? state_read(beside, &s->state, e) : RC_OK;
}

/* Finds the saved state among the n paths in names (FROM, TO pairs). Returns RC_REFUSED if the state no
 * longer matches the VM's disks. s must be zeroed. */
static int find_and_verify_saved_state(struct copy_state *s, const char *const *path_pairs, size_t n,
                                       struct err *e)
{
    bool is = false;
    int rc = RC_OK;

    for (size_t i = 0; i + 1 < n && rc == RC_OK && !is; i += 2) {
        rc = read_saved_state_meta_file(s, path_pairs[i], &is, e);
        if (is) {
            (void)snprintf(s->to, sizeof s->to, "%s.meta", path_pairs[i + 1]);
        }
    }
    if (rc == RC_OK && is) {
        rc = strcmp(s->state.uuid, vm.uuid) == 0
                 ? state_check_disks(&s->state, e)
                 : err_set(e, RC_REFUSED, "the saved state belongs to another VM (UUID %s)", s->state.uuid);
    }
    if (rc != RC_OK) {
        err_wrap(e, "the VM's saved state can no longer be restored");
        err_hint(e, "start the VM (it will cold boot), then move its disks");
    }
    return rc;
}

/* Writes the .meta file for the copied state. Call this after all files are copied. */
static int write_copied_state_meta_file(struct copy_state *s, const char *const *path_pairs, size_t n,
                                        struct err *e)
{
    int rc;

    if (s->to[0] == '\0') {
        return RC_OK;
    }
    rc = state_rename(&s->state, path_pairs, n, e);
    return rc == RC_OK ? state_write(s->to, &s->state, e) : rc;
}

/* Removes the file that write_copied_state_meta_file() wrote. */
static void remove_copied_state_meta_file(const struct copy_state *s)
{
    if (s->to[0] != '\0') {
        (void)unlink(s->to);
    }
}

static void copy_state_fini(struct copy_state *s)
{
    state_fini(&s->state);
}

/* ---- the action `copy` ---- */

static int report_disk_copy_failure(const struct err *e)
{
    return ocf_fail(OCF_ERR_GENERIC, "cannot copy the disks of VM '%s': %s%s%s; the VM is unchanged", vm.name,
                    e->msg, e->hint[0] ? "; " : "", e->hint);
}

/* Checks that the VM has no QEMU process that could still write to the files (C4). */
static int check_vm_stopped(struct err *e)
{
    int pid = qemu_find(vm.uuid);

    return pid == 0 ? RC_OK
           : pid < 0
               ? err_set(e, RC_IO, "cannot determine whether the VM is running on this host: " QEMU_BLIND)
               : err_set(e, RC_BUSY, "the VM is running on this host (pid %d)", pid);
}

/* Copies the files and the saved state, and prints a definition that names the copies. The VM keeps using
 * the old files until the cluster commits that definition. */
static int copy_files_and_report_definition(struct copy_files *c, const struct paths *path_pairs,
                                            struct err *e)
{
    CLEANUP(copy_state_fini) struct copy_state saved = {.to = ""};
    int rc = find_and_verify_saved_state(&saved, path_pairs->v, path_pairs->n, e);

    rc = rc == RC_OK ? create_all_file_copies(c, e) : rc;
    for (size_t i = 0; i + 1 < path_pairs->n && rc == RC_OK; i += 2) {
        rc = image_mark_copy_revert(path_pairs->v[i], path_pairs->v[i + 1], e); /* D15 */
    }
    rc = rc == RC_OK ? write_copied_state_meta_file(&saved, path_pairs->v, path_pairs->n, e) : rc;
    rc = rc == RC_OK && bounded_cancelled() ? err_set(e, RC_FAILED, "the operation was cancelled") : rc;
    rc = rc == RC_OK ? vm_report_renamed_files(path_pairs->v, path_pairs->n, c->described, e) : rc;
    if (rc != RC_OK) {
        remove_copied_state_meta_file(&saved);
    }
    return rc;
}

static int copy_files_of_stopped_vm(struct action *a)
{
    struct copy_files c = {.v = NULL};
    struct err e = ERR_INIT;
    long began = monotonic_ms();
    int rc = check_vm_stopped(&e);

    if (rc == RC_OK) {
        rc = image_marks_check_successors(&vm.domain, &e); /* D2 */
    }
    if (rc == RC_OK) {
        rc = left_images_check(&vm.domain, &e); /* D19: the copies would have no marker */
    }
    if (rc == RC_OK) {
        rc = rbd_snapshots_check_move(&vm.domain, &a->paths, &e);
    }
    rc = rc == RC_OK ? open_and_lock_original_files(&c, a->paths.v, a->paths.n, &vm.domain, &e) : rc;
    c.pace.limit = (uint64_t)ocf_int("limit");
    rc = rc == RC_OK ? copy_files_and_report_definition(&c, &a->paths, &e) : rc;
    if (rc == RC_OK) {
        uint64_t bytes = c.pace.copied + c.pace.unchanged;

        left_images_unmark_copies(vm.uuid, &a->paths);
        ocf_say("copied: bytes=%" PRIu64 " ms=%ld shared=%" PRIu64 " unchanged=%" PRIu64, bytes,
                monotonic_ms() - began, c.pace.done > bytes ? c.pace.done - bytes : 0, c.pace.unchanged);
    } else {
        remove_created_file_copies(&c);
    }
    copy_files_fini(&c);
    return rc == RC_OK ? OCF_SUCCESS : report_disk_copy_failure(&e);
}

static int set_copy_stall_timeout(struct action *a)
{
    (void)a;
    bounded_by_silence(ocf_int("stall_ms"), "the source or target volume");
    return OCF_SUCCESS;
}

const struct action_row action_copy = {
    .name = "copy",
    .timeout_s = 600,
    .description = "copies a stopped VM's files to the destinations listed in `paths`, and prints domain XML "
                   "that refers to the copies.",
    .needs = NEEDS_DEFINITION | NEEDS_PATH_PAIRS | NEEDS_LOCK,
    .prepare = set_copy_stall_timeout,
    .run = copy_files_of_stopped_vm,
};
