/*
 * replica.c - the replicator, a service that runs next to clusterd on each node. It asks clusterd what to
 * replicate, starts the cycles of this node's VMs when they are due, serves the sites whose replicas are
 * stored here, and reports changes to clusterd.
 */
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "common/call.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "replica/failover/boot_test.h"
#include "replica/protocol/clock.h"
#include "replica/send/cycle.h"
#include "replica/receive.h"
#include "replica/send/schedule.h"
#include "replica/failover/switchover.h"
#include "replica/send/tasks.h"
#include "replica/protocol/work.h"

#define TICK_MS  2000
#define HURRY_MS 200
#define PROVE_MS 20000

/* ---- connections to sites ---- */

/*
 * The connections to other sites that do not belong to a VM. The replicator pairs with each new site, and
 * polls each site that holds replicas of this cluster's VMs for failover requests (H1).
 */

struct sites {
    struct tasks *tasks;
    const struct work *work;
    const struct daemon *daemon;
    void (*begin)(void *ctx); /* called first in each child process */
    void *ctx;
    int64_t greet; /* time of the next attempt to pair with new sites */
};

#define GREET_MS 20000
#define AGAIN_S  5 /* delay before an unresponsive site is tried again */

static void open_line(const struct sites *s, const struct task *t, struct work_vm *none, struct sender *to)
{
    s->begin(s->ctx);
    *none = (struct work_vm){.name = ""};
    (void)snprintf(none->site, sizeof none->site, "%s", t->site);
    send_begin(to, s->work, none, PKI_DIR);
    to->alive = task_alive;
}

/* Pairs with a newly added site immediately, so that a wrong key shows before the first replication. */
static int greet(struct task *t, void *ctx)
{
    struct work_vm none;
    struct sender to;
    int rc;

    open_line(ctx, t, &none, &to);
    rc = send_hello(&to, &t->news.err);
    t->paired = to.paired;
    send_end(&to);
    return rc;
}

static int listen_to(struct task *t, void *ctx)
{
    const struct sites *s = ctx;
    struct work_vm none;
    struct sender to;
    int rc;

    open_line(s, t, &none, &to);
    rc = switchover_listen(&to, s->daemon, &t->news.err);
    send_end(&to);
    (void)sleep(AGAIN_S);
    return rc;
}

/* Finds a task of this kind for `site`, or for any site if `site` is NULL. */
static struct task *find_task(const struct sites *s, enum task_kind kind, const char *site)
{
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        struct task *t = &s->tasks->task[i];

        if (t->kind == kind && (site == NULL || strcmp(t->site, site) == 0)) {
            return t;
        }
    }
    return NULL;
}

static void begin_site_task(struct sites *s, const struct work_site *site, enum task_kind kind)
{
    struct task *t = tasks_new(s->tasks, kind);

    if (t != NULL) {
        (void)snprintf(t->site, sizeof t->site, "%s", site->name);
        (void)tasks_run(t, kind == TASK_GREET ? greet : listen_to, s, NULL);
    }
}

static void greet_new(struct sites *s, int64_t now)
{
    int64_t next = s->greet;

    if (find_task(s, TASK_GREET, NULL) != NULL) {
        return; /* an earlier attempt may hang */
    }
    for (unsigned i = 0; i < s->work->sites && now >= s->greet; i++) {
        const struct work_site *site = &s->work->site[i];

        if (site->secret[0] != '\0' && site->addresses[0] != '\0') {
            begin_site_task(s, site, TASK_GREET);
            next = now + GREET_MS;
        }
    }
    s->greet = next;
}

/* Starts and stops the pairing and polling tasks, as the current work requires. */
static void sites_keep(struct sites *s, int64_t now_ms)
{
    greet_new(s, now_ms);
    for (unsigned i = 0; i < s->work->sites; i++) {
        const struct work_site *site = &s->work->site[i];
        const struct task *t = find_task(s, TASK_HEAR, site->name);

        if (site->hears && t == NULL) {
            begin_site_task(s, site, TASK_HEAR);
        } else if (!site->hears && t != NULL) { /* another node polls now */
            (void)kill(t->pid, SIGKILL);
        }
    }
}

/* ---- the replicator ---- */

struct replicator {
    struct client *client;
    struct daemon daemon;
    struct work work;
    struct schedule schedule;
    struct tasks tasks;
    struct sites sites;
    bool soon; /* run the next tick immediately */
    int listener, port, signals;
    int quiet;         /* the last error code from fetching the work; logged once */
    char refusal[512]; /* clusterd's last refusal; logged once */
    char deaf[512];    /* the last pairing error */
    int64_t prove;     /* time of the next check for a due boot test */
    char unable[512];  /* the last error in running a boot test */
};

/* Logs to stderr, with a level prefix that journald understands. */
static void say(int level, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void say(int level, const char *fmt, ...)
{
    char text[1200];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    (void)fprintf(stderr, "<%d>%s\n", level, text);
}

/* Calls clusterd and then disconnects, so that no child process inherits the connection. */
static int call(void *ctx, const char *command, struct json_object *args, struct json_object **result,
                struct err *e)
{
    struct client **client = ctx;
    int rc = call_clusterd(client, command, args, result, e);

    call_rest(*client);
    return rc;
}

/* ---- tasks that run in child processes ---- */

static void begin_task(void *ctx)
{
    const struct replicator *r = ctx;

    (void)close(r->signals);
    if (r->listener >= 0) {
        (void)close(r->listener);
    }
}

struct line {
    struct replicator *r;
    int fd;
};

static int serve(struct task *t, void *ctx)
{
    struct line *line = ctx;
    struct err e = ERR_INIT;
    int rc;

    (void)t;
    begin_task(line->r);
    rc = receive_serve(line->fd, &line->r->daemon, PKI_DIR, &e);
    if (rc != RC_OK) { /* connections fail routinely, and transfers resume on the next one */
        say(wire_is_down(rc) ? LOG_INFO : LOG_WARNING, "%s", e.msg);
    }
    return rc;
}

static bool stayed_off(const struct sender *to)
{
    CLEANUP(work_fini) struct work now = {.port = 0};
    struct err e = ERR_INIT;
    const struct work_vm *vm =
        work_ask(to->daemon, &now, &e) == RC_OK ? schedule_vm(&now, to->vm->uuid) : NULL;

    return vm != NULL && vm->off && vm->changed == to->vm->changed;
}

static int run_cycle(struct task *t, void *ctx)
{
    struct replicator *r = ctx;
    const struct work_vm *vm = schedule_vm(&r->work, t->uuid);
    AUTO_JSON struct json_object *definition = NULL;
    struct sender to;
    int rc;

    begin_task(r);
    send_begin(&to, &r->work, vm, PKI_DIR);
    to.alive = task_alive;
    to.daemon = &r->daemon;
    if (vm->off && vm->memory[0] != '\0') {
        rc = switchover_send_memory(&to, &t->news.err);
        send_end(&to);
        return rc;
    }
    /* libvirt has no definition of a stopped VM. */
    if (vm->off && (definition = daemon_show_vm(&r->daemon, t->name, &t->news.err)) == NULL) {
        return t->news.err.rc;
    }
    if (vm->off) { /* prefer the definition for the next start */
        to.definition = message_text(definition, "next_xml");
        to.definition = to.definition[0] != '\0' ? to.definition : message_text(definition, "xml");
        to.stayed_off = stayed_off;
    }
    rc = (vm->leaving ? switchover_precopy : cycle_run)(&to, &t->news, &t->news.err);
    t->paired = to.paired;
    t->taken_over = to.taken_over;
    send_end(&to);
    return rc;
}

/* Asks the replica site whether it has taken the VM over (H1, H2). */
static int ask_site(struct task *t, void *ctx)
{
    struct replicator *r = ctx;
    const struct work_vm *vm = schedule_vm(&r->work, t->uuid);
    enum given said = GIVEN_OPEN;
    struct sender to;
    struct sent there;
    int rc;

    begin_task(r);
    send_begin(&to, &r->work, vm, PKI_DIR);
    if (vm->wish != 0) {
        rc = switchover_report(&to, schedule_find(&r->schedule, t->uuid)->whole, &said, &t->news.err);
        t->taken_over = said == GIVEN_TAKEN;
        t->open = said == GIVEN_OPEN;
        if (t->taken_over) {
            switchover_drop_memory(vm);
        }
    } else {
        rc = send_state(&to, &there, &t->news.err);
        t->taken_over = there.taken_over;
    }
    t->paired = to.paired;
    send_end(&to);
    return rc;
}

static bool is_running(const struct replicator *r, enum task_kind kind)
{
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        if (r->tasks.task[i].kind == kind) {
            return true;
        }
    }
    return false;
}

static void rest(void)
{
    task_alive();
    (void)sleep(PROVE_LOOK_S);
}

/* Runs boot tests of the replicas that are stored here, one at a time. */
static int prove_replicas(struct task *t, void *ctx)
{
    struct replicator *r = ctx;
    const struct boot_tester p = {&r->daemon, rest};
    int rc = RC_OK;

    begin_task(r);
    for (unsigned i = 0; i < r->work.sites && rc == RC_OK; i++) {
        if (r->work.site[i].prove) {
            rc = boot_test_next(&p, &r->work.site[i], &t->news.err);
        }
    }
    return rc > 0 ? RC_OK : rc;
}

static void begin_proof(struct replicator *r)
{
    int64_t now = monotonic_ms();
    bool wanted = false;
    struct task *t;

    for (unsigned i = 0; i < r->work.sites; i++) {
        wanted = wanted || r->work.site[i].prove;
    }
    if (!wanted || now < r->prove || is_running(r, TASK_PROVE)) {
        return;
    }
    r->prove = now + PROVE_MS;
    t = tasks_new(&r->tasks, TASK_PROVE);
    if (t != NULL) {
        (void)tasks_run(t, prove_replicas, r, NULL);
    }
}

static void begin(struct replicator *r, enum task_kind kind, const struct work_vm *vm)
{
    struct task *t = tasks_new(&r->tasks, kind);
    struct turn *turn = schedule_find(&r->schedule, vm->uuid);
    struct err e = ERR_INIT;

    if (t == NULL) {
        return;
    }
    (void)snprintf(t->uuid, sizeof t->uuid, "%s", vm->uuid);
    (void)snprintf(t->name, sizeof t->name, "%s", vm->name);
    (void)snprintf(t->site, sizeof t->site, "%s", vm->site);
    t->begin = monotonic_ms();
    t->asked = vm->asked;
    t->news.may_copy = schedule_may_copy(&r->schedule);
    turn->sync = vm->sync;
    turn->changed = kind == TASK_CYCLE ? vm->changed : turn->changed;
    turn->runs = tasks_run(t, kind == TASK_ASK ? ask_site : run_cycle, r, &e) == RC_OK;
    if (!turn->runs) {
        say(LOG_WARNING, "VM '%s': %s", vm->name, e.msg);
    }
}

/* ---- reports to clusterd ---- */

static int tell(struct replicator *r, const char *command, struct json_object *args)
{
    struct err e = ERR_INIT;
    int rc = daemon_command(&r->daemon, command, args, &e);

    if (rc != RC_OK && strcmp(r->refusal, e.msg) != 0) {
        say(LOG_WARNING, "clusterd rejected request '%s': %s", command, e.msg);
    }
    (void)snprintf(r->refusal, sizeof r->refusal, "%s", e.msg);
    return rc;
}

static void tell_paired(struct replicator *r, const char *name)
{
    const struct work_site *site = work_site(&r->work, name);
    struct json_object *args;

    if (site != NULL && site->secret[0] != '\0') {
        args = json_object_new_object();
        put_text(args, "site", site->name);
        put_text(args, "peer", site->peer);
        (void)tell(r, "replica pair", args);
    }
}

static void tell_taken_over(struct replicator *r, const struct task *t)
{
    struct json_object *args = json_object_new_object();

    put_text(args, "vm", t->name);
    put_bool(args, "taken_over", t->taken_over);
    message_put_number(args, "asked", t->asked);
    (void)tell(r, "replica report", args);
}

static void tell_proven(struct replicator *r, const struct turn *t, const struct work_vm *vm)
{
    struct json_object *args = json_object_new_object();

    put_text(args, "vm", vm->name);
    message_put_number(args, "proven", (uint64_t)t->proven_ms);
    (void)tell(r, "replica report", args);
}

static void tell_health(struct replicator *r)
{
    for (unsigned i = 0; i < r->schedule.turns; i++) {
        struct turn *t = &r->schedule.turn[i];
        const struct work_vm *vm = schedule_vm(&r->work, t->uuid);
        struct json_object *args;

        if (vm != NULL && t->proven_ms > vm->proven_ms) {
            tell_proven(r, t, vm);
        }
        if (vm == NULL || !schedule_judge(t, vm, monotonic_ms())) {
            continue;
        }
        args = json_object_new_object();
        put_text(args, "vm", vm->name);
        put_text(args, "state", t->state);
        put_text(args, "text", t->text);
        if (tell(r, "replica report", args) == RC_OK) {
            (void)snprintf(t->told_state, sizeof t->told_state, "%s", t->state);
            (void)snprintf(t->told_text, sizeof t->told_text, "%s", t->text);
        }
    }
}

/* ---- the main loop ---- */

/* Logs a task's error unless it equals the previous one, which `said` holds. */
static void say_once(const struct task *t, char said[512])
{
    if (t->rc != RC_OK && strcmp(said, t->news.err.msg) != 0) {
        say(LOG_WARNING, "%s", t->news.err.msg);
        (void)snprintf(said, 512, "%s", t->news.err.msg);
    }
}

static void end_task(struct replicator *r, struct task *t)
{
    const struct work_vm *vm = schedule_vm(&r->work, t->uuid);
    struct turn *turn = schedule_find(&r->schedule, t->uuid);
    int64_t age = t->news.point_ms > 0 ? realtime_ms() - t->news.point_ms : -1;

    if (t->paired) {
        tell_paired(r, t->site);
    }
    if (t->kind == TASK_GREET || t->kind == TASK_PROVE) {
        say_once(t, t->kind == TASK_GREET ? r->deaf : r->unable);
    }
    if (t->taken_over || (t->kind == TASK_ASK && t->rc == RC_OK && t->asked != 0 && !t->open)) {
        tell_taken_over(r, t);
    }
    if (t->kind == TASK_ASK && turn != NULL) {
        schedule_asked(turn, vm, t->rc, &t->news.err, monotonic_ms());
        r->soon = r->soon || (t->open && !turn->wanted && vm != NULL && vm->off && !turn->whole);
        turn->wanted = t->open;
    }
    if (t->kind == TASK_CYCLE && turn != NULL) {
        bool ended = turn->rests && (vm == NULL || !vm->off); /* killed by see_cycles() */

        if (t->rc != RC_OK && t->rc != RC_BUSY && !ended && strcmp(turn->err.msg, t->news.err.msg) != 0) {
            say(LOG_WARNING, "VM '%s': %s", t->name, t->news.err.msg); /* once, not per retry */
        }
        if (t->rc == RC_OK) { /* a failed cycle may not have the boot test result */
            turn->proven_ms = t->news.proven_ms;
            (void)snprintf(turn->unproven, sizeof turn->unproven, "%s", t->news.unproven);
        }
        schedule_ended(turn, vm, t->rc, &t->news.err, age, t->begin, monotonic_ms());
        r->soon = r->soon || (vm != NULL && vm->wish != 0 && t->rc == RC_OK);
    }
    t->kind = TASK_NONE;
}

/* Opens or closes the listening socket. The port is open only while this cluster accepts replicas from
 * some site. */
static void keep_port(struct replicator *r)
{
    struct sockaddr_in6 a = {.sin6_family = AF_INET6, .sin6_port = htons(r->work.port)};
    bool wanted = false;

    for (unsigned i = 0; i < r->work.sites; i++) {
        wanted = wanted || r->work.site[i].folder[0] != '\0';
    }
    if (r->listener >= 0 && (!wanted || r->port != r->work.port)) {
        (void)close(r->listener);
        r->listener = -1;
    }
    if (!wanted || r->listener >= 0) {
        return;
    }
    r->port = r->work.port;
    r->listener = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    (void)setsockopt(r->listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    (void)setsockopt(r->listener, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    if (bind(r->listener, (struct sockaddr *)&a, sizeof a) < 0 || listen(r->listener, 64) < 0) {
        say(LOG_ERR, "cannot listen for other sites on port %d: %s", r->port, strerror(errno));
        (void)close(r->listener);
        r->listener = -1;
    }
}

static void begin_due(struct replicator *r)
{
    int64_t now = monotonic_ms();
    struct turn *next;

    for (unsigned i = 0; i < r->work.vms; i++) {
        const struct turn *t = schedule_find(&r->schedule, r->work.vm[i].uuid);

        if (schedule_asks(t, &r->work.vm[i], now)) {
            begin(r, TASK_ASK, &r->work.vm[i]);
        }
    }
    while ((next = schedule_next(&r->schedule, &r->work, now)) != NULL) {
        begin(r, TASK_CYCLE, schedule_vm(&r->work, next->uuid));
        if (!next->runs) {
            break;
        }
    }
}

/* Updates the schedule from the running cycles. Kills a cycle that reads a stopped VM's disks when the VM
 * is about to start. */
static void see_cycles(struct replicator *r)
{
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        const struct task *t = &r->tasks.task[i];
        struct turn *turn = t->kind == TASK_CYCLE ? schedule_find(&r->schedule, t->uuid) : NULL;
        const struct work_vm *vm = schedule_vm(&r->work, t->uuid);

        if (turn != NULL) {
            turn->copies = t->news.copying;
        }
        if (turn != NULL && turn->rests && (vm == NULL || !vm->off)) {
            (void)kill(t->pid, SIGKILL);
        }
    }
}

/* Pauses replication until the start time that the operator chose for the first copy. */
static void hold_first_copies(struct replicator *r)
{
    for (unsigned i = 0; i < r->work.vms; i++) {
        r->work.vm[i].paused = r->work.vm[i].paused || r->work.vm[i].begin_ms > realtime_ms();
    }
}

static void tick(struct replicator *r)
{
    struct err e = ERR_INIT;
    int rc = work_ask(&r->daemon, &r->work, &e);

    if (rc != RC_OK && rc != r->quiet) {
        say(LOG_WARNING, "%s", e.msg);
    }
    r->quiet = rc;
    hold_first_copies(r);
    if (rc == RC_OK && schedule_update(&r->schedule, &r->work, monotonic_ms()) == RC_OK) {
        keep_port(r);
        see_cycles(r);
        sites_keep(&r->sites, monotonic_ms());
        begin_proof(r);
        begin_due(r);
        tell_health(r);
    }
}

static void take_line(struct replicator *r)
{
    struct line line = {r, accept4(r->listener, NULL, NULL, SOCK_CLOEXEC)};
    struct task *t = line.fd >= 0 ? tasks_new(&r->tasks, TASK_LINE) : NULL;
    struct err e = ERR_INIT;

    if (t != NULL && tasks_run(t, serve, &line, &e) != RC_OK) {
        say(LOG_WARNING, "%s", e.msg);
    }
    if (line.fd >= 0) {
        (void)close(line.fd);
    }
}

/* Handles pending signals and reaps finished tasks. Returns true if the replicator must exit. */
static bool take_signal(struct replicator *r)
{
    struct signalfd_siginfo info;
    struct task *t;

    while (read(r->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo != SIGCHLD) {
            return true;
        }
    }
    while ((t = tasks_ended(&r->tasks)) != NULL) {
        end_task(r, t);
    }
    return false;
}

/* Ticks faster during a failover, because an operator is waiting for it. */
static int64_t tick_ms(const struct replicator *r)
{
    for (unsigned i = 0; i < r->work.vms; i++) {
        if (r->work.vm[i].wish != 0) {
            return HURRY_MS;
        }
    }
    return TICK_MS;
}

static int run(struct replicator *r)
{
    int64_t next = 0;

    for (;;) {
        struct pollfd p[2] = {{r->signals, POLLIN, 0}, {r->listener, POLLIN, 0}};
        int64_t now = monotonic_ms();

        if (now >= next || r->soon) {
            r->soon = false;
            tick(r);
            next = monotonic_ms() + tick_ms(r);
            continue;
        }
        (void)poll(p, 2, (int)(next - now));
        if (p[0].revents != 0 && take_signal(r)) {
            return 0;
        }
        if (p[1].revents != 0) {
            take_line(r);
        }
    }
}

int main(int argc, char **argv)
{
    static struct replicator r = {.listener = -1};
    struct err e = ERR_INIT;
    sigset_t set;

    if (argc == 2 && strcmp(argv[1], "go") == 0) {
        return switchover_move_main();
    }
    if (argc != 1) {
        (void)fprintf(
            stderr,
            "usage: %s\nThis program is started by clusterd-replica.service on each node; see clusterd(8).\n",
            argv[0]);
        return 2;
    }
    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGCHLD);
    (void)sigaddset(&set, SIGTERM);
    (void)sigaddset(&set, SIGINT);
    (void)sigprocmask(SIG_BLOCK, &set, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    r.signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    r.daemon = (struct daemon){call, &r.client};
    r.sites = (struct sites){&r.tasks, &r.work, &r.daemon, begin_task, &r, 0};
    if (r.signals < 0 || tasks_begin(&r.tasks, &e) != RC_OK) {
        say(LOG_ERR, "cannot start the replication service: %s", e.msg[0] != '\0' ? e.msg : strerror(errno));
        return 1;
    }
    return run(&r);
}
