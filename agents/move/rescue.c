/* rescue.c - the action `rescue`: finds a VM's deleted images, and plans and completes their copies. */
#include "move/rescue.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/captures.h"
#include "common/clock.h"
#include "common/units.h"
#include "disk/copy_data.h"
#include "disk/image.h"
#include "disk/image_set.h"
#include "move/pin_image.h"
#include "volume/volume.h"

#define LIST_MAX     (1u << 20)
#define DISKS_MAX    256
#define POLL_MS      100
#define EXIT_MS      2000 /* QEMU's process can outlive its domain by this long */
#define STALL_MS     600000
#define HOLES_MAX    (1ull << 30) /* QEMU allocates the holes of a raw copy */
#define MARGIN_SHARE 10 /* this fraction of a copy's size stays free for the VMs that write meanwhile */

/* ---- the deleted file ---- */

static bool is_link_to(int fd_dir, const char *fd_name, const char *path, uint64_t inode)
{
    char link[PATH_MAX], deleted[PATH_MAX];
    ssize_t len = readlinkat(fd_dir, fd_name, link, sizeof link - 1);
    struct stat st;

    link[len > 0 ? len : 0] = '\0';
    (void)snprintf(deleted, sizeof deleted, "%s (deleted)", path);
    if (strcmp(link, path) == 0 || strcmp(link, deleted) == 0) {
        return true;
    }
    return link[0] == '/' && fstatat(fd_dir, fd_name, &st, 0) == 0 && S_ISREG(st.st_mode) &&
           st.st_ino == inode;
}

/* Opens the file that QEMU has opened at `path`, or that has this inode. Returns -1 if there is none. */
static int open_file_of_qemu(int qemu, const char *path, uint64_t inode)
{
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *de;
    char fds[64];

    (void)snprintf(fds, sizeof fds, "/proc/%d/fd", qemu);
    dir = opendir(fds);
    while (dir != NULL && (de = readdir(dir)) != NULL) {
        if (is_link_to(dirfd(dir), de->d_name, path, inode)) {
            return openat(dirfd(dir), de->d_name, O_RDONLY | O_CLOEXEC);
        }
    }
    return -1;
}

static bool has_snapshots(int fd)
{
    uint8_t header[QCOW2_HEADER_MIN];
    struct qcow2 q = {.snapshots = 0};

    if (pread(fd, header, sizeof header, 0) == sizeof header && memcmp(header, "QFI\xfb", 4) == 0) {
        qcow2_parse_options(header, &q);
    }
    return q.snapshots > 0;
}

static int check_space(const struct rescue *r, unsigned long long bytes, struct err *e)
{
    unsigned long long needed = bytes + bytes / MARGIN_SHARE, available;
    int rc = volume_check_space(r->directory, needed, &available);

    if (rc == RC_IO) {
        return err_set(e, RC_IO, "'%s': %s", r->directory, strerror(errno));
    }
    if (rc != RC_OK) {
        return err_set(e, rc, "the copy needs %s of free space, but '%s' has %s",
                       size_text(needed + VOLUME_RESERVE).text, r->directory, size_text(available).text);
    }
    return RC_OK;
}

/* Copies the deleted file, which QEMU no longer writes to. */
static int save_deleted_file(const struct rescue *r, const char *to, struct err *e)
{
    struct copy_pace pace = {.total = 0};
    AUTO_CLOSE int fd = -1;
    struct stat st;

    pace.total = fstat(r->old, &st) == 0 ? copy_estimate_bytes_for_file(&st) : 0;
    if (check_space(r, pace.total, e) != RC_OK) {
        return e->rc;
    }
    fd = open(r->partial, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", r->partial, strerror(errno));
    }
    if (copy_file_contents(&pace, r->old, r->lost->path, fd, r->partial, e) != RC_OK) {
        (void)unlink(r->partial);
        return e->rc;
    }
    if (rename(r->partial, to) < 0) {
        return err_set(e, RC_IO, "cannot rename '%s': %s", r->partial, strerror(errno));
    }
    return files_sync_folder(to, e);
}

/* Keeps the deleted file beside the new one, which might be newer. */
static void save_as_old_file(const struct rescue *r)
{
    struct err e = ERR_INIT;
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s.old", r->to);
    if (save_deleted_file(r, path, &e) == RC_OK) {
        ocf_say("note: the deleted image and its snapshots were saved as '%s'", path);
    } else {
        ocf_say("note: the deleted image and its snapshots were not saved: %s", e.msg);
    }
}

/* ---- the plan ---- */

static bool is_name_taken(const char *path)
{
    static const char *const suffixes[] = {"", RESCUE_PARTIAL, ".old"};
    char other[PATH_MAX];

    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        (void)snprintf(other, sizeof other, "%s%s", path, suffixes[i]);
        if (access(other, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

/* The new file never gets the path of the deleted one, so that the switch changes the VM's definition. */
static void choose_paths(struct rescue *r)
{
    const char *path = r->lost->path;
    char volume[PATH_MAX];

    if (volume_root_of_path(path, volume)) {
        (void)snprintf(r->directory, sizeof r->directory, "%.2000s", volume);
    } else {
        (void)snprintf(r->directory, sizeof r->directory, "%.*s", (int)(strrchr(path, '/') - path), path);
    }
    (void)snprintf(r->stem, sizeof r->stem, "%s/%s-%s.rescued", r->directory, vm.name, r->lost->target);
    (void)snprintf(r->to, sizeof r->to, "%s", r->stem);
    for (unsigned n = 2; strcmp(r->to, path) == 0 || is_name_taken(r->to); n++) {
        (void)snprintf(r->to, sizeof r->to, "%s%u", r->stem, n);
    }
    (void)snprintf(r->partial, sizeof r->partial, "%s" RESCUE_PARTIAL, r->to);
}

/* Returns the number of entries of live->disks that belong to the disk: itself and its backing files. */
static size_t count_layers(const struct domain *live, const struct domain_disk *disk)
{
    size_t n = 1;

    while (disk + n < live->disks + live->n_disks && disk[n].below > 0) {
        n++;
    }
    return n;
}

/* The copy merges the backing chain. A layer that is not a file counts with the disk's whole size. */
static unsigned long long estimate_data(const struct rescue *r, const struct domain_disk *disk, size_t layers,
                                        unsigned long long size)
{
    unsigned long long sum = 0;

    for (size_t i = 0; i < layers; i++) {
        bool is_lost = strcmp(disk[i].source, r->lost->path) == 0;
        AUTO_CLOSE int fd = open_file_of_qemu(r->qemu, disk[i].source, is_lost ? r->lost->inode : 0);
        struct stat st;

        sum +=
            fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) ? copy_estimate_bytes_for_file(&st) : size;
    }
    return MIN(sum, size);
}

/* A raw disk stays raw, unless that wastes much space or does not fit. */
static int choose_format(struct rescue *r, const struct domain *live, const struct domain_disk *disk,
                         struct err *e)
{
    bool is_raw = strcmp(image_format(disk), "raw") == 0;
    unsigned long long bytes;
    virDomainBlockInfo info;

    if (virDomainGetBlockInfo(r->dom, disk->target, &info, 0) < 0) {
        return err_set(e, RC_FAILED, "cannot get the disk's size: %s", virt_why());
    }
    bytes = estimate_data(r, disk, count_layers(live, disk), info.capacity);
    r->format = "qcow2";
    if (is_raw && (rescue_find_encryption(live, disk) != NULL || /* its holes are not zeros */
                   (info.capacity - bytes <= HOLES_MAX && check_space(r, info.capacity, e) == RC_OK))) {
        r->format = "raw";
        bytes = info.capacity;
    }
    r->margin = bytes / MARGIN_SHARE / 2;
    return check_space(r, bytes, e);
}

static bool uses_lost_file(const struct rescue *r, const struct domain *live, const struct domain_disk *disk)
{
    for (size_t i = 0; disk != NULL && i < count_layers(live, disk); i++) {
        if (strcmp(disk[i].source, r->lost->path) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- the action ---- */

/* Waits while another process holds the VM's lock in this directory, which has its own deadlines. */
static int wait_for_lock(const char *directory, const char *name, struct err *e)
{
    long said_ms = monotonic_ms();
    int fd;

    while ((fd = lock_take(directory, name, POLL_MS, e)) == RC_BUSY && !bounded_cancelled()) {
        if (monotonic_ms() - said_ms > STALL_MS / 2) {
            said_ms = monotonic_ms();
            ocf_say("waits: %s", e->msg);
        }
    }
    return fd;
}

/* A running backup or replication saves the data too, so it may finish first. */
static int block_captures(virDomainPtr dom, struct err *e)
{
    int turn = wait_for_lock(CAPTURE_LOCKS, vm.uuid, e);

    if (turn < 0) {
        return turn;
    }
    (void)close(turn);
    return captures_block(dom, vm.uuid, CAPTURE_WAIT_MS, e);
}

static int rescue_running_disk(struct rescue *r, struct err *e)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    AUTO_CLOSE int no_captures = -1;
    const struct domain_disk *disk;

    if (vm_parse_live(r->dom, &live, e) != RC_OK) {
        return e->rc;
    }
    disk = domain_disk(&live, r->lost->target);
    if (!uses_lost_file(r, &live, disk)) {
        return RC_OK; /* it has been rescued meanwhile */
    }
    if (disk->shareable) {
        return err_set(e, RC_REFUSED, "the disk is shared, and the other VMs would not switch to the copy");
    }
    if (rescue_abort_earlier_copy(r, disk, e) != RC_OK) {
        return e->rc;
    }
    choose_paths(r);
    if (choose_format(r, &live, disk, e) != RC_OK) {
        return e->rc;
    }
    no_captures = block_captures(r->dom, e);
    if (no_captures < 0 || rescue_copy_and_switch(r, &live, disk, e) != RC_OK) {
        return e->rc;
    }
    ocf_say("note: disk %s of VM '%s' now uses '%s'", disk->target, vm.name, r->to);
    return RC_OK;
}

static int rescue_disk(struct rescue *r, struct err *e)
{
    char volume[PATH_MAX];
    int rc;

    if (volume_root_of_path(r->lost->path, volume) && !volume_is_mounted(volume)) {
        return err_set(e, RC_REFUSED, "'%s' is not mounted", volume);
    }
    choose_paths(r);
    rc = rescue_running_disk(r, e);
    if (r->old < 0) {
        return rc;
    }
    if (r->may_have_switched) {
        if (rc == RC_OK ? has_snapshots(r->old) : qemu_wait_end(vm.uuid, EXIT_MS) == RC_OK) {
            save_as_old_file(r);
        }
        return rc;
    }
    if (rc == RC_OK || qemu_wait_end(vm.uuid, EXIT_MS) != RC_OK) {
        return rc;
    }
    rc = save_deleted_file(r, r->to, e);
    if (rc == RC_OK) {
        ocf_say("note: VM '%s' has stopped; its disk %s was saved as '%s'", vm.name, r->lost->target, r->to);
    }
    return rc;
}

/* Opens all deleted files first, because QEMU might exit while the first one is copied. */
static void open_deleted_files(const struct action *a, const struct image_set *lost, int qemu, int *fds)
{
    for (size_t i = 0; i < lost->n; i++) {
        const struct image_entry *entry = &lost->v[i].entry;
        const struct domain_disk *disk = domain_disk(&a->live, entry->target);

        fds[i] = disk != NULL && !disk->shareable && strcmp(disk->source, entry->path) == 0
                     ? open_file_of_qemu(qemu, entry->path, entry->inode)
                     : -1;
    }
}

static int read_lost_images(struct image_set *out, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;

    if (files_read(ocf_get("images"), LIST_MAX, &text, e) != RC_OK ||
        image_set_parse((const char *)text.data, out, e) != RC_OK) {
        return e->rc;
    }
    return out->n <= DISKS_MAX ? RC_OK
                               : err_set(e, RC_BAD_INPUT, "more than %d images are listed", DISKS_MAX);
}

/* Does not take the VM's lock, because a forced stop must not wait for the copy. */
static int run_rescue(struct action *a)
{
    CLEANUP(image_set_fini) struct image_set lost = {.n = 0};
    int qemu = qemu_find(vm.uuid), fds[DISKS_MAX], rc = RC_OK;
    char lock_name[QEMU_UUID_SIZE + 8];
    AUTO_CLOSE int lock = -1;

    if (read_lost_images(&lost, &a->error) != RC_OK) {
        return a->error.rc;
    }
    (void)snprintf(lock_name, sizeof lock_name, "%s.rescue", vm.uuid);
    lock = wait_for_lock(ocf_get("lock_dir"), lock_name, &a->error);
    if (lock < 0) {
        return lock;
    }
    if (vm_parse_live(a->dom, &a->live, &a->error) != RC_OK) {
        return a->error.rc;
    }
    open_deleted_files(a, &lost, qemu, fds);
    for (size_t i = 0; i < lost.n; i++) {
        struct rescue r = {.dom = a->dom, .qemu = qemu, .lost = &lost.v[i].entry, .old = fds[i]};
        struct err e = ERR_INIT;

        if (rescue_disk(&r, &e) != RC_OK) {
            rc = err_set(&a->error, RC_FAILED, "cannot rescue disk %s of VM '%s': %s", r.lost->target,
                         vm.name, e.msg);
        }
        cleanup_close(&fds[i]);
    }
    unpin_images(a->dom);
    return rc;
}

const struct action_row action_rescue = {
    .name = "rescue",
    .timeout_s = 7 * 86400,
    .description = "copies the deleted images that parameter 'images' lists to new files, and switches the "
                   "running VM to them.",
    .needs = NEEDS_UUID | NEEDS_RUNNING | NEEDS_LIVE_NAME,
    .params = {"images"},
    .hangs = "the VM's storage",
    .silence_ms = STALL_MS,
    .run = run_rescue,
};
