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
#include "common/rc.h"
#include "volume/driver.h"
#include "volume/mounts.h"

#define LET_GO_MS 500

/* Whether what is mounted at the path is the source. */
static int look_at_both(const struct volume *v, bool *same)
{
    struct stat a, b;

    if (stat(v->source, &a) < 0) {
        return filesystem_fail(v, OCF_ERR_INSTALLED, "find directory", v->source);
    }
    if (stat(v->path, &b) < 0) {
        return filesystem_fail(v, OCF_ERR_GENERIC, "access", v->path);
    }
    *same = a.st_dev == b.st_dev && a.st_ino == b.st_ino;
    return OCF_SUCCESS;
}

static int fail_other(const struct volume *v)
{
    return ocf_fail(OCF_ERR_GENERIC,
                    "volume '%s' on %s: expected '%s' at mount point '%s', but something else is mounted "
                    "there; unmount that, or choose another path",
                    v->name, v->node, v->source, v->path);
}

/* Who is to end, for a mount that is in use is never taken away lazily: what still writes would go on unseen
 * (S8). `what`: is mounted there. */
static int fail_in_use(const struct volume *v, const char *what)
{
    char who[1024];

    return ocf_fail(
        OCF_ERR_GENERIC,
        "volume '%s' on %s: %s'%s' is in use%s%s; first stop or migrate whatever uses the mount", v->name,
        v->node, what, v->path,
        mounts_users(v->path, who, sizeof who) ? " by " : " by a process that is not visible in /proc", who);
}

/*
 * A mount point whose storage is not mounted (yet) is a writable folder too. Only the storage has the folder
 * that the volume's first start has made there.
 */
static int check_known(const struct volume *v)
{
    char folder[PATH_MAX + 16];
    struct stat st;

    (void)snprintf(folder, sizeof folder, "%s/.clusterd", v->source);
    if (!ocf_bool("known") || stat(folder, &st) == 0) {
        return verify_storage(v->source);
    }
    if (errno != ENOENT) {
        return filesystem_fail(v, OCF_ERR_GENERIC, "access", folder);
    }
    ocf_say("different: empty");
    return ocf_fail(
        OCF_ERR_INSTALLED,
        "volume '%s' on %s: '%s' does not look like the volume's storage, because its '.clusterd' directory "
        "is missing; mount the storage, or recreate that directory if the right storage is mounted",
        v->name, v->node, v->source);
}

/*
 * True, with errno: this host may not write there, or cannot. Only a real write tells: an NFS client that was
 * refused once says so for minutes after the server has changed its mind. A full volume is not meant.
 */
static bool is_refused(const struct volume *v)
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

static int check_source(const struct volume *v)
{
    struct stat st;

    if (stat(v->source, &st) < 0) {
        return filesystem_fail(v, OCF_ERR_INSTALLED, "find directory", v->source);
    }
    if (!S_ISDIR(st.st_mode)) {
        return ocf_fail(OCF_ERR_CONFIGURED, "volume '%s': source '%s' is not a directory", v->name,
                        v->source);
    }
    return is_refused(v) ? filesystem_fail(v, OCF_ERR_PERM, "write to", v->source) : check_known(v);
}

/* The same, once it is mounted: the storage may come later than this host. */
static int find_source(const struct volume *v)
{
    struct err e = ERR_INIT;

    if (netmount_try(v->source, &e) != RC_OK) {
        err_wrap(&e, "volume '%s' on %s", v->name, v->node);
        return ocf_fail_err(OCF_ERR_INSTALLED, &e);
    }
    return check_source(v);
}

static int bind_source(const struct volume *v)
{
    struct err e = ERR_INIT;
    int rc = find_source(v);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (files_mkdirs(v->path, 0755, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    return mount(v->source, v->path, NULL, MS_BIND, NULL) < 0
               ? filesystem_fail(v, OCF_ERR_GENERIC, "bind-mount the source directory at", v->path)
               : OCF_SUCCESS;
}

/* As umount2(). VMs' locks on block devices (disk_keeper.h) do not keep it. */
static int unmount(const struct volume *v)
{
    long until = ocf_now_ms() + LET_GO_MS;
    int rc = umount2(v->path, UMOUNT_NOFOLLOW);

    if (rc < 0 && errno == EBUSY) {
        v->leave_locks(v->name);
        while ((rc = umount2(v->path, UMOUNT_NOFOLLOW)) < 0 && errno == EBUSY && ocf_now_ms() < until) {
            (void)poll(NULL, 0, 10);
        }
    }
    return rc;
}

/* Its client has crashed (GlusterFS) or its server forgot it (NFS): nothing but mounting anew helps. */
static bool is_dead(const struct volume *v)
{
    struct stat st;

    return stat(v->path, &st) < 0 && (errno == ENOTCONN || errno == ESTALE);
}

/*
 * What is mounted at the path stays if it is the source. Else it goes if it is dead, or an earlier start's
 * (it has this node's stamp): the source was mounted anew since.
 */
static int keep_or_unmount(const struct volume *v, int *mounted)
{
    bool dead = is_dead(v), same = false;
    int rc = dead ? OCF_SUCCESS : look_at_both(v, &same);

    if (rc != OCF_SUCCESS || same) {
        return rc != OCF_SUCCESS ? rc : verify_storage(v->source);
    }
    rc = find_source(v);
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (!dead && access(v->stamp, F_OK) < 0) {
        return fail_other(v);
    }
    if (unmount(v) < 0) {
        bool busy = errno == EBUSY;

        if (busy && dead) {
            ocf_say("dead: yes"); /* D8: nothing of those who use it reaches the storage any more */
        }
        return busy ? fail_in_use(v, "the storage was remounted, but the old mount at ")
                    : filesystem_fail(v, OCF_ERR_GENERIC, "unmount", v->path);
    }
    *mounted = mounts_at(v->path);
    return *mounted == 0 ? OCF_SUCCESS : fail_other(v);
}

/* It is mounted and works: VMs on block devices have locks there. */
static int check_and_join(const struct volume *v)
{
    int rc = filesystem_check(v);

    if (rc == OCF_SUCCESS) {
        v->join_locks(v->name, v->stamp);
    }
    return rc;
}

static int start(const struct volume *v)
{
    int mounted = mounts_at(v->path), rc;

    if (mounted < 0) {
        return filesystem_fail_mountinfo(v);
    }
    rc = verify_starting(v->path);
    rc = rc == OCF_SUCCESS && mounted ? keep_or_unmount(v, &mounted) : rc;
    if (rc == OCF_SUCCESS && !mounted) {
        rc = bind_source(v);
    }
    if (rc == OCF_SUCCESS) {
        rc = check_and_join(v);
        if (rc != OCF_SUCCESS && !mounted) {
            (void)umount2(v->path, UMOUNT_NOFOLLOW); /* a failed start leaves nothing */
        }
    }
    if (rc == OCF_SUCCESS) {
        verify_started(v->path, true);
    }
    return rc;
}

static int check_mounted(const struct volume *v)
{
    int mounted = mounts_at(v->path);

    if (mounted < 0) {
        return filesystem_fail_mountinfo(v);
    }
    return mounted ? OCF_SUCCESS : OCF_NOT_RUNNING;
}

static int monitor(const struct volume *v)
{
    bool same = true;
    int rc = *v->source ? look_at_both(v, &same) : OCF_SUCCESS;

    if (rc == OCF_SUCCESS && !same) {
        return fail_other(v);
    }
    return rc == OCF_SUCCESS ? check_and_join(v) : rc;
}

static int stop(const struct volume *v)
{
    int mounted;

    while ((mounted = mounts_at(v->path)) == 1) {
        verify_stopping(v->path);
        if (unmount(v) == 0) {
            continue;
        }
        return errno == EBUSY ? fail_in_use(v, "") : filesystem_fail(v, OCF_ERR_GENERIC, "unmount", v->path);
    }
    return mounted < 0 ? filesystem_fail_mountinfo(v) : OCF_SUCCESS;
}

const struct volume_driver directory_driver = {
    .type = "directory",
    .late = BOUNDED_KILL,
    .start = start,
    .monitor = monitor,
    .stop = stop,
    .validate = check_source,
    .mount = find_source,
    .before_monitor = check_mounted,
};
