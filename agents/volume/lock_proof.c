#include "volume/lock_proof.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <linux/magic.h>

#include "base/bounded.h"
#include "base/ocf.h"
#include "volume/imagelock.h"

#define TAKE_MS 500

struct proof {
    const char *volume, *node, *path;
};

static int fail_errno(const struct proof *p, const char *what, const char *path)
{
    return ocf_fail(
        OCF_ERR_GENERIC,
        "volume '%s' on %s: cannot %s '%s': %s; is the storage mounted there and writable for this node?",
        p->volume, p->node, what, path, strerror(errno));
}

static int open_proof(const struct proof *p, int *fd)
{
    char path[PATH_MAX + 128];
    struct statfs fs;

    if (statfs(p->path, &fs) < 0) {
        return fail_errno(p, "look at", p->path);
    }
    if (fs.f_type == FUSE_SUPER_MAGIC) {
        /* GlusterFS is one: when its bricks restart, all locks are gone, and nobody is told. */
        return ocf_fail(
            OCF_ERR_GENERIC,
            "volume '%s' on %s: it is a FUSE file system, whose server can lose image locks unnoticed (C5), "
            "so they are not relied upon",
            p->volume, p->node);
    }
    (void)snprintf(path, sizeof path, "%s/.clusterd/%s.lock", p->path, ocf_get("proof"));
    *fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    return *fd < 0 ? fail_errno(p, "open", path) : OCF_SUCCESS;
}

/* Until standard input closes, if it is a pipe or socket whose other end is somebody's, or the time is over,
 * or a SIGTERM. */
static void hold(long ms)
{
    long until = ocf_now_ms() + ms;
    struct pollfd in = {STDIN_FILENO, POLLIN, 0};
    struct stat st;
    char c;

    if (fstat(STDIN_FILENO, &st) < 0 || (!S_ISFIFO(st.st_mode) && !S_ISSOCK(st.st_mode))) {
        in.fd = -1;
    }
    for (long left = ms; left > 0 && !bounded_cancelled(); left = until - ocf_now_ms()) {
        if (poll(&in, 1, left > 100 ? 100 : (int)left) > 0 && read(STDIN_FILENO, &c, 1) <= 0) {
            return;
        }
    }
}

int lock_proof_hold(const char *volume, const char *node, const char *at)
{
    const struct proof *p = &(struct proof){volume, node, at};
    int fd = -1, rc = open_proof(p, &fd), got;
    long until = ocf_now_ms() + TAKE_MS;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    while ((got = imagelock_take(fd)) == 0 && ocf_now_ms() < until) {
        (void)poll(NULL, 0, 5); /* another node that tries has it for a moment at a time */
    }
    if (got < 0) {
        return fail_errno(p, "lock a file of", p->path);
    }
    ocf_say("lock: %s", got ? "held" : "refused");
    if (got) {
        long wish = ocf_int("hold_ms"), most = ocf_left_ms() - 200;

        hold(wish && wish < most ? wish : most);
        return imagelock_drop(fd) < 0 ? fail_errno(p, "unlock a file of", p->path) : OCF_SUCCESS;
    }
    return OCF_SUCCESS;
}

int lock_proof_try(const char *volume, const char *node, const char *at)
{
    const struct proof *p = &(struct proof){volume, node, at};
    int fd = -1, rc = open_proof(p, &fd), got;
    const char *want = ocf_get("want");
    long until = ocf_now_ms() + (*want != '\0' ? ocf_int("hold_ms") : 0);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    for (;;) {
        got = imagelock_take(fd);
        if (got < 0) {
            return fail_errno(p, "lock a file of", p->path);
        }
        if (*want == '\0' || strcmp(want, got ? "granted" : "refused") == 0 || ocf_now_ms() > until) {
            break;
        }
        if (got && imagelock_drop(fd) < 0) {
            return fail_errno(p, "unlock a file of", p->path);
        }
        (void)poll(NULL, 0, 20);
    }
    ocf_say("lock: %s", got ? "granted" : "refused"); /* its end gives the lock back */
    return OCF_SUCCESS;
}
