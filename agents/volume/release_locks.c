/* release_locks.c - the action release-locks, which makes file servers drop a fenced host's locks (C8). */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "volume/ceph_blocklist.h"
#include "volume/driver.h"
#include "volume/mount_client.h"
#include "volume/nfs_release.h"

#define SERVER_MS    3000 /* for one server's answer */
#define CEPH_STAT_MS 1000
#define SILENCE_MS   3000 /* a node without quorum writes its heartbeat file every 2 s */
#define POLL_MS      200

/* ---- the node's heartbeat file (K4) ---- */

/* Both times are by the server's clock. */
struct heartbeat {
    int64_t written_ms, now_ms;
};

/* Inherited by the child that reads the heartbeat. */
static char watched_stamp[PATH_MAX + 300];
static const char *own_stamp;

/* Does not open the file, because that blocks during an NFS server's grace period. */
static bool get_mtime_ms(const char *path, int64_t *ms)
{
    struct statx st;

    if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC | AT_SYMLINK_NOFOLLOW, STATX_MTIME, &st) < 0) {
        return false;
    }
    *ms = st.stx_mtime.tv_sec * 1000 + st.stx_mtime.tv_nsec / 1000000;
    return true;
}

static int print_heartbeat(void)
{
    struct heartbeat beat = {0};

    if (utimensat(AT_FDCWD, own_stamp, NULL, AT_SYMLINK_NOFOLLOW) < 0 ||
        !get_mtime_ms(own_stamp, &beat.now_ms)) {
        return 1;
    }
    files_look_anew(watched_stamp);
    if (!get_mtime_ms(watched_stamp, &beat.written_ms) && errno != ENOENT) {
        return 1;
    }
    return write(STDOUT_FILENO, &beat, sizeof beat) == (ssize_t)sizeof beat ? 0 : 1;
}

static bool read_heartbeat(long timeout_ms, struct heartbeat *beat)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;

    if (bounded_ask(print_heartbeat, timeout_ms, &out) != 0 || out.len < sizeof *beat) {
        return false;
    }
    memcpy(beat, out.data, sizeof *beat);
    return true;
}

int release_check_node_is_silent(const struct volume *v, const char *node, long min_ms)
{
    bool is_ceph = mount_is_cephfs(v->path);
    long begun_ms = ocf_now_ms();
    int64_t first_ms = -1;
    struct heartbeat beat;

    own_stamp = v->stamp;
    (void)snprintf(watched_stamp, sizeof watched_stamp, "%s/.clusterd/%.64s.stamp", v->path, node);
    while (read_heartbeat(is_ceph ? CEPH_STAT_MS : SERVER_MS, &beat)) {
        long watched_ms = ocf_now_ms() - begun_ms;

        if (first_ms >= 0 && beat.written_ms != first_ms) {
            return ocf_fail(
                RELEASE_EXIT_REFUSED,
                "node '%s' still writes its heartbeat to volume '%s'; check that its fence device "
                "controls that host (K4)",
                node, v->name);
        }
        first_ms = beat.written_ms;
        if (watched_ms >= min_ms &&
            (beat.now_ms - beat.written_ms >= SILENCE_MS || watched_ms >= SILENCE_MS)) {
            return OCF_SUCCESS;
        }
        ocf_sleep_ms(POLL_MS);
    }
    /* CephFS asks the last writer for a file's time, so it blocks when that host is dead. */
    return is_ceph ? OCF_SUCCESS
                   : ocf_fail(OCF_ERR_GENERIC,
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
