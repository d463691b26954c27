#include "base/captures.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "common/units.h"

#define BLOCK_LOCKS  "/run/clusterd/no-captures"
#define CLONE_LOCKS  "/run/clusterd/clones"
#define LOCK_STEP_MS 200   /* how often a wait for a lock checks whether the action was cancelled */
#define JOB_MS       30000 /* a cancelled job stops within this time unless its disk hangs */
#define JOB_POLL_MS  2

/* ---- removing a capture from QEMU ---- */

bool captures_is_socket_listening(const char *path)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    AUTO_CLOSE int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)snprintf(to.sun_path, sizeof to.sun_path, "%s", path);
    return fd >= 0 && connect(fd, (struct sockaddr *)&to, sizeof to) == 0;
}

/* Sends `command` for each object of a capture that `query` lists. `key` holds the object's name in both.
 * Returns the number of these objects, or an error code. */
static int send_for_each_object(const struct qmp *q, const char *query, const char *key, const char *command,
                                struct err *e)
{
    AUTO_JSON struct json_object *list = NULL;
    int rc = qmp_call(q, query, NULL, &list, e), n = 0;

    if (rc != RC_OK) {
        return rc;
    }
    for (size_t i = 0; i < list_length(list); i++) {
        const char *name = qmp_get_member_text(json_object_array_get_idx(list, i), key);

        if (strncmp(name, CAPTURE_PREFIX, sizeof CAPTURE_PREFIX - 1) == 0) {
            struct json_object *args = json_object_new_object();

            put_json(args, key, json_object_new_string(name));
            (void)qmp_call(q, command, args, NULL, NULL);
            n++;
        }
    }
    return n;
}

static int send_cancel_to_jobs(const struct qmp *q, struct err *e)
{
    return send_for_each_object(q, "query-block-jobs", "device", "block-job-cancel", e);
}

int captures_cancel_jobs(const struct qmp *q, struct err *e)
{
    long until = monotonic_ms() + JOB_MS;
    int left;

    while ((left = send_cancel_to_jobs(q, e)) > 0) {
        if (monotonic_ms() > until) {
            return err_set(e, RC_TIMED_OUT,
                           "timed out waiting for QEMU to stop its backup job; a disk may be hanging");
        }
        ocf_sleep_ms(JOB_POLL_MS);
    }
    return left;
}

/* The caller holds the capture lock. The temporary images stay until capture_clean_up_leftovers(). */
static int remove_killed_capture(virDomainPtr dom, const char *uuid, struct err *e)
{
    char path[PATH_MAX];
    struct qmp q;
    bool is_serving;
    int jobs, rc;

    (void)snprintf(path, sizeof path, CAPTURE_SOCKETS "/%s", uuid);
    if (access(path, F_OK) < 0) {
        return RC_OK; /* never captured on this host, and QMP would mark the domain as tainted */
    }
    qmp_init_for_domain(&q, dom);
    (void)snprintf(path, sizeof path, CAPTURE_SOCKETS "/%s/nbd", uuid);
    is_serving = captures_is_socket_listening(path);
    if (is_serving && qmp_call(&q, "nbd-server-stop", NULL, NULL, e) != RC_OK) {
        return e->rc;
    }
    jobs = send_cancel_to_jobs(&q, e);
    if (jobs < 0 || (jobs == 0 && !is_serving)) {
        return jobs; /* a query for the nodes would access the storage, which may hang (D8) */
    }
    rc = captures_cancel_jobs(&q, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = send_for_each_object(&q, "query-named-block-nodes", "node-name", "blockdev-del", e);
    return rc < 0 ? rc : RC_OK;
}

/* ---- the locks ---- */

/* Returns the descriptor of the capture lock, or an error code. */
static int await_end_of_capture(const char *uuid, long wait_ms, struct err *e)
{
    long began = monotonic_ms();
    int fd;

    while ((fd = lock_take(CAPTURE_LOCKS, uuid, LOCK_STEP_MS, e)) == RC_BUSY) {
        long waited = monotonic_ms() - began;

        if (waited >= wait_ms || bounded_cancelled()) {
            (void)err_set(e, RC_BUSY, "a backup, clone or replication is still reading the disks after %s",
                          duration_text(waited).text);
            err_hint(e, "check the volume that it writes to, or cancel it; then try again");
            return RC_BUSY;
        }
        *e = (struct err)ERR_INIT;
    }
    return fd;
}

int captures_block(virDomainPtr dom, const char *uuid, long wait_ms, struct err *e)
{
    AUTO_CLOSE int capture = -1;
    int block = lock_take(BLOCK_LOCKS, uuid, LOCK_STEP_MS, e);

    if (block < 0) {
        return block;
    }
    capture = await_end_of_capture(uuid, wait_ms, e);
    if (capture < 0 || remove_killed_capture(dom, uuid, e) != RC_OK) {
        (void)close(block);
        return e->rc;
    }
    return block;
}

int captures_check_not_blocked(const char *uuid, struct err *e)
{
    if (lock_held(BLOCK_LOCKS, uuid) == 1) {
        return err_set(e, RC_BUSY, "another operation on the VM is in progress");
    }
    return RC_OK;
}

int captures_mark_as_clone(const char *uuid)
{
    return lock_take(CLONE_LOCKS, uuid, LOCK_STEP_MS, NULL);
}

bool captures_is_clone_running(const char *uuid)
{
    return lock_held(CLONE_LOCKS, uuid) == 1;
}
