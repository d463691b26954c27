/* release_locks.c - the action release-locks, which makes file servers drop a fenced host's locks (C8). */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "volume/ceph_blocklist.h"
#include "volume/driver.h"
#include "volume/mount_client.h"
#include "volume/nfs_release.h"

#define SERVER_MS  3000 /* for one server's answer */
#define SILENCE_MS 3000 /* a node without quorum writes its heartbeat file every 2 s */
#define POLL_MS    200

/* ---- the node's heartbeat file (K4) ---- */

/* Inherited by the children that read their times. */
static char watched_stamp[PATH_MAX + 300];
static const char *own_stamp;

/* Prints 0 for a missing file. Does not open it, because that blocks during an NFS server's grace period. */
static int print_mtime(const char *path)
{
    struct statx st = {0};
    int64_t ms;

    if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC | AT_SYMLINK_NOFOLLOW, STATX_MTIME, &st) < 0 &&
        errno != ENOENT) {
        return 1;
    }
    ms = st.stx_mtime.tv_sec * 1000 + st.stx_mtime.tv_nsec / 1000000;
    return write(STDOUT_FILENO, &ms, sizeof ms) == (ssize_t)sizeof ms ? 0 : 1;
}

static int print_server_time(void)
{
    return utimensat(AT_FDCWD, own_stamp, NULL, AT_SYMLINK_NOFOLLOW) < 0 ? 1 : print_mtime(own_stamp);
}

static int print_heartbeat_time(void)
{
    files_look_anew(watched_stamp);
    return print_mtime(watched_stamp);
}

/* Returns RC_OK, RC_IO, or RC_TIMED_OUT if the storage has blocked for SILENCE_MS. */
static int read_time(int (*print)(void), int64_t *ms)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    long until = monotonic_ms() + SILENCE_MS;

    if (bounded_ask(print, SILENCE_MS, &out) != 0 || out.len < sizeof *ms) {
        return monotonic_ms() >= until ? RC_TIMED_OUT : RC_IO;
    }
    memcpy(ms, out.data, sizeof *ms);
    return RC_OK;
}

int release_check_node_is_silent(const struct volume *v, const char *node, long min_ms)
{
    long begun_ms = 0;
    int64_t now_ms = 0, written_ms = 0, first_ms = -1;
    int rc = RC_IO;

    own_stamp = v->stamp;
    (void)snprintf(watched_stamp, sizeof watched_stamp, "%s/.clusterd/%.64s.stamp", v->path, node);
    while (read_time(print_server_time, &now_ms) == RC_OK &&
           (rc = read_time(print_heartbeat_time, &written_ms)) == RC_OK) {
        long watched_ms;

        if (first_ms < 0) {
            first_ms = written_ms;
            begun_ms = monotonic_ms();
        }
        if (written_ms != first_ms) {
            return ocf_fail(
                RELEASE_EXIT_REFUSED,
                "node '%s' still writes its heartbeat to volume '%s'; check that its fence device "
                "controls that host (K4)",
                node, v->name);
        }
        watched_ms = monotonic_ms() - begun_ms;
        if (watched_ms >= min_ms && (now_ms - written_ms >= SILENCE_MS || watched_ms >= SILENCE_MS)) {
            return OCF_SUCCESS;
        }
        ocf_sleep_ms(POLL_MS);
    }
    /* CephFS asks a file's last writer for its time. If only that file blocks, the node has not answered for
     * longer than the interval of its heartbeat. */
    if (rc == RC_TIMED_OUT && mount_is_cephfs(v->path) && read_time(print_server_time, &now_ms) == RC_OK) {
        return OCF_SUCCESS;
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot check the heartbeat of node '%s', because volume '%s' is "
                    "not available on node '%s'",
                    node, v->name, v->node);
}

/* ---- the release ---- */

static int release_client(const char *line, struct err *e)
{
    struct storage_client client;

    if (!storage_client_parse(line, &client) || client.obstacle != OBSTACLE_NONE) {
        return err_set(e, RC_REFUSED, "'%.200s' is not a client whose locks can be released", line);
    }
    return storage_client_is_nfs4(&client) ? nfs_release_client(&client, SERVER_MS, e)
                                           : ceph_release_client(&client, e);
}

int release_locks_of_clients(const char *clients)
{
    char list[OCF_VALUE_MAX], *rest = NULL;
    struct err failure = ERR_INIT;

    (void)snprintf(list, sizeof list, "%s", clients);
    for (const char *line = strtok_r(list, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        struct err e = ERR_INIT;

        /* A temporary failure takes precedence, so that the action is repeated. */
        if (release_client(line, &e) != RC_OK && failure.rc != RC_IO) {
            failure = e;
        }
    }
    if (failure.rc != RC_OK) {
        return ocf_fail_err(failure.rc == RC_REFUSED ? RELEASE_EXIT_REFUSED : OCF_ERR_GENERIC, &failure);
    }
    return OCF_SUCCESS;
}
