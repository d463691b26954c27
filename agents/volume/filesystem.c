/* filesystem.c - checks that a mounted volume is writable, and that image locks work on it. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include <linux/magic.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "common/agent_protocol.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "volume/disk_id.h"
#include "volume/down_notice.h"
#include "volume/driver.h"
#include "volume/imagelock.h"
#include "volume/mount_client.h"

#define TAKE_MS 500

int filesystem_fail_with_errno(const struct volume *v, int rc, const char *failed_action, const char *path)
{
    return ocf_fail(
        rc,
        "volume '%s' on %s: cannot %s '%s': %s; check that the storage is mounted and writable on this node",
        v->name, v->node, failed_action, path, strerror(errno));
}

int filesystem_fail_reading_mountinfo(const struct volume *v)
{
    return ocf_fail(OCF_ERR_GENERIC,
                    "volume '%s' on %s: cannot read /proc/self/mountinfo; check that /proc is mounted",
                    v->name, v->node);
}

/*
 * Overwrites this node's write test file (v->stamp) in place. That needs no new space, so the test passes
 * on a full volume, where VMs with fully allocated images keep running. Returns 0 or errno.
 */
static int overwrite_write_test_file_in_place(const struct volume *v, const char *text, size_t len)
{
    int fd = files_open_shared(v->stamp, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600), why = 0;
    ssize_t n = fd < 0 ? -1 : pwrite(fd, text, len, 0);

    if (n >= 0 && (size_t)n < len) {
        why = ENOSPC;
    } else if (n < 0 || ftruncate(fd, (off_t)len) < 0 || fsync(fd) < 0) {
        why = errno;
    }
    if (fd >= 0 && close(fd) < 0 && why == 0) { /* NFS may report a write error only on close */
        why = errno;
    }
    return why;
}

/* Tests the volume by writing this node's own file (v->stamp) durably and reading it back. Being mounted
 * does not mean that a volume works. */
static int write_and_read_back_test_file(const struct volume *v)
{
    char folder[PATH_MAX + 16], text[STAMP_FILE_MAX];
    struct err e = ERR_INIT;
    struct timespec now;
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int n, why, rc = RC_OK;

    (void)snprintf(folder, sizeof folder, "%s/.clusterd", v->path);
    (void)clock_gettime(CLOCK_REALTIME, &now);
    n = snprintf(text, sizeof text, "%s %lld.%09ld\n", v->node, (long long)now.tv_sec, now.tv_nsec);
    if (*ocf_get("down_notice") != '\0') {
        n += snprintf(text + n, sizeof text - (size_t)n, "down %.4096s\n", ocf_get("down_notice"));
    }
    if (mkdir(folder, 0700) < 0 && errno != EEXIST) {
        rc = err_set(&e, RC_IO, "cannot create '%s': %s", folder, strerror(errno));
    } else if ((why = overwrite_write_test_file_in_place(v, text, (size_t)n)) == ENOSPC || why == EDQUOT) {
        ocf_say("note: volume '%s' is full: its VMs will pause at the next write that needs more space; free "
                "some space",
                v->name);
        return OCF_SUCCESS; /* the storage responded, and its existing files are usable */
    } else if (why != 0) {
        rc = err_set(&e, RC_IO, "cannot write '%s': %s", v->stamp, strerror(why));
    } else {
        rc = files_read(v->stamp, sizeof text, &b, &e);
    }
    if (rc == RC_OK && (b.data == NULL || b.len != (size_t)n || memcmp(b.data, text, b.len) != 0)) {
        rc = err_set(&e, RC_IO, "the data read back from '%s' differs from what was written", v->stamp);
    }
    if (rc != RC_OK) {
        err_wrap(&e, "volume '%s' on %s", v->name, v->node);
        err_hint(&e, "check that the storage is mounted and writable on this node");
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    return OCF_SUCCESS;
}

static int print_free_and_total_space(const struct volume *v)
{
    struct statvfs s;

    if (statvfs(v->path, &s) < 0) {
        return filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "get the free space of", v->path);
    }
    ocf_say("free_bytes: %llu", (unsigned long long)s.f_bavail * s.f_frsize);
    ocf_say("size_bytes: %llu", (unsigned long long)s.f_blocks * s.f_frsize);
    return OCF_SUCCESS;
}

/* Prints the LUNs that a fence device must block to cut this host off from the volume (D7). */
static void print_luns(const struct volume *v)
{
    char luns[LUN_NAMES_SIZE];
    struct stat st;

    if (stat(v->path, &st) == 0 && luns_list_under_device("/sys", st.st_dev, luns, sizeof luns)) {
        ocf_say("luns: %s", luns);
    }
}

static void print_storage_client(const struct volume *v)
{
    char client[STORAGE_CLIENT_SIZE];

    if (mount_client_describe(v->path, client)) {
        ocf_say("storage_client: %s", client);
    }
}

int filesystem_check_writable(const struct volume *v)
{
    long begin_ms = monotonic_ms();
    int rc = write_and_read_back_test_file(v);

    if (rc == OCF_SUCCESS) {
        ocf_say("latency_ms: %ld", monotonic_ms() - begin_ms);
        print_luns(v);
        print_storage_client(v);
        verify_report_that_volume_has_nonce();
        if (*ocf_get("down_query") != '\0' && down_notice_is_on_volume(v->path, ocf_get("down_query"))) {
            ocf_say("declared_down: yes");
        }
        rc = print_free_and_total_space(v);
    }
    return rc;
}

/* ---- image locks ---- */

/*
 * Opens the file used to test whether QEMU's image locks work between two nodes. Until they are known to
 * work, a live migration must leave the VM paused on the target (C5).
 *
 * One node holds the file's lock (the action lock-hold), and the other must be refused it (lock-try).
 * After the release, the other node must get the lock. The test runs in both directions. The agent's
 * parameters give the file name and the duration.
 */

static int open_lock_test_file(const struct volume *v, int *fd)
{
    char path[PATH_MAX + 128];
    struct statfs fs;

    if (statfs(v->path, &fs) < 0) {
        return filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "access", v->path);
    }
    if (fs.f_type == FUSE_SUPER_MAGIC) {
        /* Locks on FUSE are unreliable: GlusterFS silently loses all locks when its bricks restart. */
        return ocf_fail(OCF_ERR_GENERIC,
                        "volume '%s' on %s: the cluster cannot rely on QEMU's image locks, because this is a "
                        "FUSE file system, which can lose locks silently (C5)",
                        v->name, v->node);
    }
    (void)snprintf(path, sizeof path, "%s/.clusterd/%s.lock", v->path, ocf_get("proof"));
    *fd = files_open_shared(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    return *fd < 0 ? filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "open", path) : OCF_SUCCESS;
}

/* Waits until `ms` have passed, SIGTERM arrives, or standard input is closed (if it is a pipe or socket). */
static void wait_while_holding_lock(long ms)
{
    long until = monotonic_ms() + ms;
    struct pollfd in = {STDIN_FILENO, POLLIN, 0};
    struct stat st;
    char c;

    if (fstat(STDIN_FILENO, &st) < 0 || (!S_ISFIFO(st.st_mode) && !S_ISSOCK(st.st_mode))) {
        in.fd = -1;
    }
    for (long left = ms; left > 0 && !bounded_cancelled(); left = until - monotonic_ms()) {
        if (poll(&in, 1, left > 100 ? 100 : (int)left) > 0 && read(STDIN_FILENO, &c, 1) <= 0) {
            return;
        }
    }
}

int filesystem_hold_test_lock(const struct volume *v)
{
    int fd = -1, rc = open_lock_test_file(v, &fd), got;
    long until = monotonic_ms() + TAKE_MS;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    while ((got = imagelock_take(fd)) == 0 && monotonic_ms() < until) {
        (void)poll(NULL, 0, 5); /* another node's lock-try may hold the lock briefly */
    }
    if (got < 0) {
        return filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "lock the test file in", v->path);
    }
    ocf_say("lock: %s", got ? "held" : "refused");
    if (got) {
        long wish = ocf_int("hold_ms"), most = ocf_left_ms() - 200;

        wait_while_holding_lock(wish && wish < most ? wish : most);
        return imagelock_drop(fd) < 0
                   ? filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "unlock the test file in", v->path)
                   : OCF_SUCCESS;
    }
    return OCF_SUCCESS;
}

int filesystem_try_test_lock(const struct volume *v)
{
    int fd = -1, rc = open_lock_test_file(v, &fd), got;
    const char *want = ocf_get("want");
    long until = monotonic_ms() + (*want != '\0' ? ocf_int("hold_ms") : 0);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    for (;;) {
        got = imagelock_take(fd);
        if (got < 0) {
            return filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "lock the test file in", v->path);
        }
        if (*want == '\0' || strcmp(want, got ? "granted" : "refused") == 0 || monotonic_ms() > until) {
            break;
        }
        if (got && imagelock_drop(fd) < 0) {
            return filesystem_fail_with_errno(v, OCF_ERR_GENERIC, "unlock the test file in", v->path);
        }
        (void)poll(NULL, 0, 20);
    }
    ocf_say("lock: %s", got ? "granted" : "refused"); /* exiting releases the lock */
    return OCF_SUCCESS;
}
