/* driver_directory.c - a volume of type directory: shared storage that is bind-mounted at its path. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/clock.h"
#include "common/rc.h"
#include "volume/driver.h"
#include "volume/mounts.h"

#define UNMOUNT_RETRY_MS 500

/* Sets *is_source_mounted to whether the directory mounted at the volume's path is the source. */
static int compare_mount_with_source(const struct volume *v, bool *is_source_mounted)
{
    struct stat a, b;

    if (stat(v->source, &a) < 0) {
        return filesystem_fail_with_errno(v, OCF_ERR_INSTALLED, "find directory", v->source);
    }
    if (stat(v->path, &b) < 0) {
        return filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "access", v->path);
    }
    *is_source_mounted = a.st_dev == b.st_dev && a.st_ino == b.st_ino;
    return OCF_SUCCESS;
}

static int fail_other_filesystem_mounted(const struct volume *v)
{
    return ocf_fail(OCF_ERR_GENERIC,
                    "volume '%s' on %s: expected '%s' at mount point '%s', but something else is mounted "
                    "there; unmount that, or choose another path",
                    v->name, v->node, v->source, v->path);
}

/* Fails with a message that names the processes using the mount. A busy mount is never unmounted lazily,
 * because its writers would continue unnoticed (S8). `message_prefix` precedes the path in the message. */
static int fail_mount_in_use(const struct volume *v, const char *message_prefix)
{
    char who[1024];

    return ocf_fail(
        OCF_ERR_GENERIC,
        "volume '%s' on %s: %s'%s' is in use%s%s; first stop or migrate whatever uses the mount", v->name,
        v->node, message_prefix, v->path,
        mounts_users(v->path, who, sizeof who) ? " by " : " by a process that is not visible in /proc", who);
}

/*
 * Checks that the source directory is not a bare mount point, before anything is written to it. /etc/fstab
 * may not list the storage, but only the storage has the .clusterd directory from the volume's first start.
 */
static int check_storage_is_mounted(const struct volume *v)
{
    char folder[PATH_MAX + 16];
    struct stat st;

    (void)snprintf(folder, sizeof folder, "%s/.clusterd", v->source);
    if (!ocf_bool("known") || stat(folder, &st) == 0) {
        return OCF_SUCCESS;
    }
    if (errno != ENOENT) {
        return filesystem_fail_with_errno(v, errno == EACCES ? OCF_ERR_PERM : OCF_ERR_GENERIC, "access",
                                          folder);
    }
    ocf_say("different: empty");
    return ocf_fail(
        OCF_ERR_INSTALLED,
        "volume '%s' on %s: '%s' does not look like the volume's storage, because its '.clusterd' directory "
        "is missing; mount the storage, or recreate that directory if the right storage is mounted",
        v->name, v->node, v->source);
}

/*
 * Returns true, with errno set, if this host cannot write to the source. A full volume does not count.
 * Only a real write is reliable, because an NFS client caches a refusal for minutes after the server
 * allows access.
 */
static bool is_write_refused(const struct volume *v)
{
    char path[PATH_MAX + 300];
    int fd, why;

    (void)snprintf(path, sizeof path, "%s/.clusterd-%s.try", v->source, v->node);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    why = fd < 0 || pwrite(fd, "\n", 1, 0) < 0 || fsync(fd) < 0 ? errno : 0;
    if (fd >= 0) {
        (void)close(fd);
        (void)unlink(path);
    }
    errno = why;
    return why == EACCES || why == EPERM || why == EROFS || why == EIO;
}

static int fail_unmounted(const struct volume *v, struct err *e)
{
    err_wrap(e, "volume '%s' on %s", v->name, v->node);
    return ocf_fail_err(OCF_ERR_INSTALLED, e);
}

static int check_source_is_writable_dir(const struct volume *v)
{
    struct err e = ERR_INIT;
    struct stat st;
    int rc;

    if (netmount_check(v->source, &e) != RC_OK) {
        return fail_unmounted(v, &e);
    }
    if (stat(v->source, &st) < 0) {
        return filesystem_fail_with_errno(v, OCF_ERR_INSTALLED, "find directory", v->source);
    }
    if (!S_ISDIR(st.st_mode)) {
        return ocf_fail(OCF_ERR_CONFIGURED, "volume '%s': source '%s' is not a directory", v->name,
                        v->source);
    }
    rc = check_storage_is_mounted(v);
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    return is_write_refused(v) ? filesystem_fail_with_errno(v, OCF_ERR_PERM, "write to", v->source)
                               : verify_storage(v->source);
}

/* Mounts the source from /etc/fstab if necessary, because the storage might have come up after this host
 * booted. Then calls check_source_is_writable_dir(). */
static int mount_and_check_source(const struct volume *v)
{
    struct err e = ERR_INIT;

    return netmount_try(v->source, &e) == RC_OK ? check_source_is_writable_dir(v) : fail_unmounted(v, &e);
}

static int bind_mount_source(const struct volume *v)
{
    struct err e = ERR_INIT;
    int rc = mount_and_check_source(v);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (files_mkdirs(v->path, 0755, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    return mount(v->source, v->path, NULL, MS_BIND, NULL) < 0
               ? filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "bind-mount the source directory at", v->path)
               : OCF_SUCCESS;
}

/* Like umount2(). If the mount is busy, makes VMs close their block device lock files (disk_keeper.h) and
 * retries. */
static int unmount_closing_disk_lock_files(const struct volume *v)
{
    long until = monotonic_ms() + UNMOUNT_RETRY_MS;
    int rc = umount2(v->path, UMOUNT_NOFOLLOW);

    if (rc < 0 && errno == EBUSY) {
        v->leave_locks(v->name);
        while ((rc = umount2(v->path, UMOUNT_NOFOLLOW)) < 0 && errno == EBUSY && monotonic_ms() < until) {
            (void)poll(NULL, 0, 10);
        }
    }
    return rc;
}

/* Whether the mount is broken until it is remounted: GlusterFS's client crashed, or the NFS handle is
 * stale. */
static bool is_mount_dead(const struct volume *v)
{
    struct stat st;

    return stat(v->path, &st) < 0 && (errno == ENOTCONN || errno == ESTALE);
}

/*
 * Handles an existing mount at the volume's path. Keeps it if it is the source. Otherwise unmounts it if
 * it is broken, or if it is our own bind mount from before the source was remounted; the test file that
 * this node writes to the volume (v->stamp) shows that. Fails for any other mount.
 */
static int keep_mount_or_unmount_stale(const struct volume *v, int *still_mounted)
{
    bool dead = is_mount_dead(v), same = false;
    int rc = dead ? OCF_SUCCESS : compare_mount_with_source(v, &same);

    if (rc != OCF_SUCCESS || same) {
        return rc != OCF_SUCCESS ? rc : verify_storage(v->source);
    }
    rc = mount_and_check_source(v);
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (!dead && access(v->stamp, F_OK) < 0) {
        return fail_other_filesystem_mounted(v);
    }
    if (unmount_closing_disk_lock_files(v) < 0) {
        bool busy = errno == EBUSY;

        if (busy && dead) {
            ocf_say("dead: yes"); /* D8: the mount's users can no longer reach the storage */
        }
        return busy ? fail_mount_in_use(v, "the storage was remounted, but the old mount at ")
                    : filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "unmount", v->path);
    }
    *still_mounted = mounts_at(v->path);
    return *still_mounted == 0 ? OCF_SUCCESS : fail_other_filesystem_mounted(v);
}

/* Checks that the mounted volume is writable. Then makes this host's VMs on block devices open their lock
 * files on it (disk_keeper.h). */
static int verify_writable_then_open_lock_files(const struct volume *v)
{
    int rc = filesystem_check_writable(v);

    if (rc == OCF_SUCCESS) {
        v->join_locks(v->name, v->stamp);
    }
    return rc;
}

static int start_directory_volume(const struct volume *v)
{
    int mounted = mounts_at(v->path), rc;

    if (mounted < 0) {
        return filesystem_fail_reading_mountinfo(v);
    }
    rc = verify_prepare_volume_start(v->path);
    rc = rc == OCF_SUCCESS && mounted ? keep_mount_or_unmount_stale(v, &mounted) : rc;
    if (rc == OCF_SUCCESS && !mounted) {
        rc = bind_mount_source(v);
    }
    if (rc == OCF_SUCCESS) {
        rc = verify_writable_then_open_lock_files(v);
        if (rc != OCF_SUCCESS && !mounted) {
            (void)umount2(v->path, UMOUNT_NOFOLLOW); /* a failed start leaves no mount */
        }
    }
    if (rc == OCF_SUCCESS) {
        verify_record_volume_start(v->path, true);
    }
    return rc;
}

static int check_mounted(const struct volume *v)
{
    int mounted = mounts_at(v->path);

    if (mounted < 0) {
        return filesystem_fail_reading_mountinfo(v);
    }
    return mounted ? OCF_SUCCESS : OCF_NOT_RUNNING;
}

static int monitor_directory_volume(const struct volume *v)
{
    bool same = true;
    int rc = *v->source ? compare_mount_with_source(v, &same) : OCF_SUCCESS;

    if (rc == OCF_SUCCESS && !same) {
        return fail_other_filesystem_mounted(v);
    }
    return rc == OCF_SUCCESS ? verify_writable_then_open_lock_files(v) : rc;
}

static int stop_directory_volume(const struct volume *v)
{
    int mounted;

    while ((mounted = mounts_at(v->path)) == 1) {
        verify_release_owner_on_stop(v->path);
        if (unmount_closing_disk_lock_files(v) == 0) {
            continue;
        }
        return errno == EBUSY ? fail_mount_in_use(v, "")
                              : filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "unmount", v->path);
    }
    return mounted < 0 ? filesystem_fail_reading_mountinfo(v) : OCF_SUCCESS;
}

const struct volume_driver directory_driver = {
    .type = "directory",
    .late = BOUNDED_KILL,
    .start = start_directory_volume,
    .monitor = monitor_directory_volume,
    .stop = stop_directory_volume,
    .validate = check_source_is_writable_dir,
    .mount = mount_and_check_source,
    .before_monitor = check_mounted,
};
