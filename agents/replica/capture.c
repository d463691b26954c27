#include "replica/capture.h"

#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"
#include "replica/capture_impl.h"
#include "replica/fleece.h"

#define JOB_MS  30000 /* a job that was cancelled has ended by then, or its disk hangs */
#define POLL_NS 2000000
#define TURNS   "/run/clusterd/captures"
#define TURN_MS 60000

static void name_job(char out[64], const struct mark_disk *d)
{
    (void)snprintf(out, 64, CAPTURE_PREFIX "%s", d->name);
}

static void fleece_path(const struct capture *c, const struct mark_disk *d, char out[4096])
{
    (void)snprintf(out, 4096, "%s/%s.fleece", c->folder, d->name);
}

/* QEMU's words for what another job or backup is in the way of. */
static int or_busy(int rc, struct err *e)
{
    static const char *const words[] = {"busy", "in use", "already running"};

    for (size_t i = 0; rc == RC_FAILED && i < sizeof words / sizeof *words; i++) {
        if (strstr(e->msg, words[i]) != NULL) {
            e->rc = rc = RC_BUSY;
        }
    }
    return rc;
}

int capture_check_moves(const struct capture *c, struct err *e)
{
    static const char *const still[] = {"", "none", "completed", "failed", "cancelled"};
    struct json_object *m;
    bool moves;
    int rc;

    if (c->uuid != NULL && !c->leaving && lock_held(CAPTURE_LOCKS, c->uuid) == 1) {
        return err_set(e, RC_BUSY, "an agent is at work on the VM");
    }
    rc = qmp_call(c->qmp, "query-migrate", NULL, &m, e);
    moves = rc == RC_OK;

    for (size_t i = 0; i < sizeof still / sizeof *still; i++) {
        moves = moves && strcmp(qmp_text(m, "status"), still[i]) != 0;
    }
    (void)json_object_put(m);
    return moves ? err_set(e, RC_BUSY, "the VM is being moved or saved") : rc;
}

/* ---- whoever holds a capture lives on to end it ---- */

/* QEMU has one server for all of its exports, so a VM's replica and its backup are captured in turns. */
static int take_turn(struct capture *c, struct err *e)
{
    c->turn = c->uuid != NULL ? lock_take(TURNS, c->uuid, TURN_MS, e) : -1;
    return c->uuid == NULL || c->turn >= 0 ? RC_OK : c->turn;
}

static void end_turn(struct capture *c)
{
    if (c->turn >= 0) {
        (void)close(c->turn);
    }
    c->turn = -1;
}

static void hold_on(struct capture *c)
{
    sigset_t term;

    (void)sigemptyset(&term);
    (void)sigaddset(&term, SIGTERM);
    (void)sigaddset(&term, SIGINT);
    (void)sigaddset(&term, SIGHUP);
    (void)sigprocmask(SIG_BLOCK, &term, &c->signals);
    c->parent = getppid();
    c->orphaned = 0;
    (void)prctl(PR_GET_PDEATHSIG, &c->orphaned);
    (void)prctl(PR_SET_PDEATHSIG, 0);
}

/* What came meanwhile ends the process now. */
static void let_go(struct capture *c)
{
    end_turn(c);
    (void)prctl(PR_SET_PDEATHSIG, c->orphaned);
    if (c->orphaned != 0 && getppid() != c->parent) {
        (void)raise(c->orphaned);
    }
    (void)sigprocmask(SIG_SETMASK, &c->signals, NULL);
}

/* ---- the end ---- */

static bool is_ours(const char *name)
{
    return strncmp(name, CAPTURE_PREFIX, sizeof CAPTURE_PREFIX - 1) == 0;
}

/* How many jobs of ours there are, or a negative code. */
static int count_jobs(const struct capture *c, struct err *e)
{
    struct json_object *jobs;
    int rc = qmp_call(c->qmp, "query-block-jobs", NULL, &jobs, e), n = 0;

    for (size_t i = 0; rc == RC_OK && i < json_object_array_length(jobs); i++) {
        n += is_ours(qmp_text(json_object_array_get_idx(jobs, i), "device"));
    }
    (void)json_object_put(jobs);
    return rc == RC_OK ? n : rc;
}

static int end_jobs(const struct capture *c, struct err *e)
{
    const struct timespec poll = {0, POLL_NS};
    char job[64];
    int left;

    for (unsigned i = 0; i < c->disks->disks; i++) {
        name_job(job, &c->disks->disk[i]);
        (void)qmp_call(c->qmp, "block-job-cancel", qmp_object("device:s", job), NULL, NULL);
    }
    left = count_jobs(c, e);
    for (long waited = 0; left > 0; waited += POLL_NS / 1000000) {
        if (waited > JOB_MS) {
            return err_set(e, RC_TIMED_OUT, "QEMU does not end its reading of a moment: a disk hangs");
        }
        (void)nanosleep(&poll, NULL);
        left = count_jobs(c, e);
    }
    return left;
}

static void drop_fleeces(const struct capture *c)
{
    char path[4096], node[64];

    for (unsigned i = 0; i < c->disks->disks; i++) {
        name_job(node, &c->disks->disk[i]);
        fleece_path(c, &c->disks->disk[i], path);
        if (access(path, F_OK) == 0) {
            (void)qmp_call(c->qmp, "blockdev-del", qmp_object("node-name:s", node), NULL, NULL);
            (void)unlink(path);
        }
    }
}

static int release(struct capture *c, struct err *e)
{
    int rc = RC_OK;

    if (c->serving) {
        rc = qmp_call(c->qmp, "nbd-server-stop", NULL, NULL, e); /* the exports go with it */
        (void)unlink(c->socket);
        c->serving = false;
    }
    if (rc == RC_OK && c->moment) {
        rc = end_jobs(c, e);
        drop_fleeces(c);
    }
    return rc;
}

/* ---- beginning ---- */

static int add_fleece(const struct capture *c, const struct mark_disk *d, struct err *e)
{
    struct json_object *file, *cache;
    char path[4096], node[64];
    int rc;

    name_job(node, d);
    fleece_path(c, d, path);
    rc = fleece_make(path, d->size, c->uid, c->gid, e);
    if (rc != RC_OK) {
        return rc;
    }
    file = qmp_object("driver:s filename:s", "file", path);
    cache = qmp_object("direct:b no-flush:b", false, true); /* it need not outlive anything */
    return qmp_call(
        c->qmp, "blockdev-add",
        qmp_object("driver:s node-name:s file:o backing:s cache:o", "qcow2", node, file, d->node, cache),
        NULL, e);
}

static int serve(const struct capture *c, struct err *e)
{
    struct json_object *addr = qmp_object("type:s data:o", "unix", qmp_object("path:s", c->socket));

    return qmp_call(c->qmp, "nbd-server-start", qmp_object("addr:o", addr), NULL, e);
}

/* The moment itself. */
static int make_mark(const struct capture *c, struct err *e)
{
    struct json_object *steps;
    char job[64];
    int rc;

    if (c->point == 0) {
        return RC_OK;
    }
    steps = json_object_new_array();
    marks_steps(c->disks, c->since, c->point, steps);
    for (unsigned i = 0; c->moment && i < c->disks->disks; i++) {
        const struct mark_disk *d = &c->disks->disk[i];

        name_job(job, d);
        (void)json_object_array_add(
            steps, qmp_action("blockdev-backup",
                              qmp_object("job-id:s device:s target:s sync:s", job, d->node, job, "none")));
    }
    if (c->freeze != NULL) {
        c->freeze(c->ctx, true);
    }
    rc = qmp_call(c->qmp, "transaction", qmp_object("actions:o", steps), NULL, e);
    if (c->freeze != NULL) {
        c->freeze(c->ctx, false);
    }
    return rc;
}

static int export(const struct capture *c, const struct mark_disk *d, struct err *e)
{
    struct json_object *args;
    char name[64], mark[80];

    name_job(name, d);
    args = qmp_object("id:s type:s node-name:s name:s", name, "nbd", c->moment ? name : d->node, name);
    if (c->since > 0) {
        struct json_object *list = json_object_new_array();

        mark_name(mark, c->since, d);
        (void)json_object_array_add(list, qmp_object("node:s name:s", d->node, mark));
        (void)json_object_object_add(args, "bitmaps", list);
    }
    return qmp_call(c->qmp, "block-export-add", args, NULL, e);
}

int capture_begin(struct capture *c, struct err *e)
{
    struct err own = ERR_INIT;
    int rc;

    e = e != NULL ? e : &own;
    c->serving = false;
    if (c->point != 0 && c->since != 0 && !marks_are_settled(c->disks, c->since)) {
        return err_set(e, RC_FAILED, "what was written is counted in more than one place");
    }
    rc = take_turn(c, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = capture_check_moves(c, e);
    if (rc != RC_OK) {
        end_turn(c);
        return rc;
    }
    hold_on(c);
    rc = serve(c, e);
    if (rc != RC_OK) { /* somebody else's server: nothing of ours has begun */
        let_go(c);
        return or_busy(rc, e);
    }
    c->serving = true;
    for (unsigned i = 0; c->moment && i < c->disks->disks && rc == RC_OK; i++) {
        rc = add_fleece(c, &c->disks->disk[i], e);
    }
    rc = rc == RC_OK ? make_mark(c, e) : rc;
    for (unsigned i = 0; i < c->disks->disks && rc == RC_OK; i++) {
        rc = export(c, &c->disks->disk[i], e);
    }
    if (rc != RC_OK) {
        (void)release(c, NULL);
        let_go(c);
    }
    return or_busy(rc, e);
}

/* ---- after it ---- */

int capture_end(struct capture *c, struct err *e)
{
    int rc = release(c, e);

    let_go(c);
    return rc;
}

static bool is_heard(const char *path)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool heard;

    (void)snprintf(to.sun_path, sizeof to.sun_path, "%s", path);
    heard = fd >= 0 && connect(fd, (struct sockaddr *)&to, sizeof to) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return heard;
}

/* Files are made before what is in QEMU, and removed after it. */
static bool has_left(const struct capture *c)
{
    bool left = access(c->socket, F_OK) == 0;
    char path[4096];

    for (unsigned i = 0; i < c->disks->disks && !left; i++) {
        fleece_path(c, &c->disks->disk[i], path);
        left = access(path, F_OK) == 0;
    }
    return left;
}

int capture_clear(struct capture *c, struct err *e)
{
    int rc = take_turn(c, e); /* else it may be somebody's who lives */

    if (rc == RC_OK && has_left(c)) {
        /* QEMU listens there until it is told not to; another life of it, or another host's, never did. */
        c->serving = access(c->socket, F_OK) == 0 && is_heard(c->socket);
        (void)unlink(c->socket);
        c->moment = true;
        rc = release(c, e);
    }
    end_turn(c);
    return rc;
}
