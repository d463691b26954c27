/*
 * replica.c - the replicator, a service that runs next to clusterd on each node. It asks clusterd what to
 * replicate, starts the cycles of this node's VMs when they are due, serves the sites whose replicas are
 * stored here, and reports changes to clusterd. It also deletes the disks that interrupted commands have
 * left.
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
#include "backup/runner.h"
#include "backup/clone.h"
#include "replica/failover/boot_test.h"
#include "common/clock.h"
#include "replica/send/cycle.h"
#include "replica/receive.h"
#include "replica/send/schedule.h"
#include "replica/failover/switchover.h"
#include "replica/send/tasks.h"
#include "replica/store/store.h"
#include "replica/protocol/work.h"

#define TICK_MS  2000
#define HURRY_MS 200
#define PROVE_MS 20000
#define CLEAN_MS 20000

/* ---- connections to sites ---- */

/*
 * The state of the tasks that concern a whole site rather than one VM. The replicator pairs with each new
 * site, and polls each site that holds replicas of this cluster's VMs for failover requests (H1).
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

static void init_child_and_sender_for_site(const struct sites *s, const struct task *t,
                                           struct work_vm *placeholder_vm, struct sender *to)
{
    s->begin(s->ctx);
    *placeholder_vm = (struct work_vm){.name = ""};
    (void)snprintf(placeholder_vm->site, sizeof placeholder_vm->site, "%s", t->site);
    send_init_sender(to, s->work, placeholder_vm, PKI_DIR);
    to->alive = task_reset_hang_timer;
}

/* Pairs with a newly added site immediately, so that a wrong access key is noticed before the first
 * replication. */
static int pair_with_site(struct task *t, void *ctx)
{
    struct work_vm none;
    struct sender to;
    int rc;

    init_child_and_sender_for_site(ctx, t, &none, &to);
    rc = send_ensure_connected(&to, &t->news.err);
    t->paired = to.paired;
    send_close_connection(&to);
    return rc;
}

static int poll_failover_requests(struct task *t, void *ctx)
{
    const struct sites *s = ctx;
    struct work_vm none;
    struct sender to;
    int rc;

    init_child_and_sender_for_site(s, t, &none, &to);
    rc = switchover_poll_failover_requests(&to, s->daemon, &t->news.err);
    send_close_connection(&to);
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

static void start_site_task(struct sites *s, const struct work_site *site, enum task_kind kind)
{
    struct task *t = tasks_allocate_slot(s->tasks, kind);

    if (t != NULL) {
        (void)snprintf(t->site, sizeof t->site, "%s", site->name);
        (void)tasks_run_in_child(t, kind == TASK_GREET ? pair_with_site : poll_failover_requests, s, NULL);
    }
}

static void pair_new_sites(struct sites *s, int64_t now_ms)
{
    int64_t next = s->greet;

    if (find_task(s, TASK_GREET, NULL) != NULL) {
        return; /* an earlier pairing task is still running, and might be hung */
    }
    for (unsigned i = 0; i < s->work->sites && now_ms >= s->greet; i++) {
        const struct work_site *site = &s->work->site[i];

        if (site->secret[0] != '\0' && site->addresses[0] != '\0') {
            start_site_task(s, site, TASK_GREET);
            next = now_ms + GREET_MS;
        }
    }
    s->greet = next;
}

/* Starts and stops the tasks that pair with sites and poll them for failover requests, to match clusterd's
 * latest list of sites. */
static void update_site_tasks(struct sites *s, int64_t now_ms)
{
    pair_new_sites(s, now_ms);
    for (unsigned i = 0; i < s->work->sites; i++) {
        const struct work_site *site = &s->work->site[i];
        const struct task *t = find_task(s, TASK_HEAR, site->name);

        if (site->hears && t == NULL) {
            start_site_task(s, site, TASK_HEAR);
        } else if (!site->hears && t != NULL) { /* polling this site is now another node's job */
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
    struct backup_runner backups;
    bool soon; /* call run_periodic_work() again without waiting */
    int listener, port, signals;
    int quiet;         /* the last result of fetching clusterd's work list, to log an error only once */
    char refusal[512]; /* clusterd's last error for a report, to log it only once */
    char deaf[512];    /* the last pairing error */
    int64_t prove;     /* time of the next check for a due boot test */
    char unable[512];  /* the last error in running a boot test */
    int64_t clean;     /* time of the next search for abandoned disks */
    char unclean[512]; /* the last error in deleting them */
};

/* Logs to stderr, with a level prefix that journald understands. */
static void log_message(int level, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void log_message(int level, const char *fmt, ...)
{
    char text[1200];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    (void)fprintf(stderr, "<%d>%s\n", level, text);
}

/* Calls clusterd and then disconnects, so that no child process inherits the connection. */
static int call_clusterd_and_disconnect(void *ctx, const char *command, struct json_object *args,
                                        struct json_object **result, struct err *e)
{
    struct client **client = ctx;
    int rc = call_clusterd(client, command, args, result, e);

    call_disconnect(*client);
    return rc;
}

/* ---- tasks that run in child processes ---- */

static void close_inherited_fds(void *ctx)
{
    const struct replicator *r = ctx;

    (void)close(r->signals);
    if (r->listener >= 0) {
        (void)close(r->listener);
    }
}

struct incoming_connection {
    struct replicator *r;
    int fd;
};

static int serve_incoming_site_connection(struct task *t, void *ctx)
{
    struct incoming_connection *incoming = ctx;
    struct err e = ERR_INIT;
    int rc;

    (void)t;
    close_inherited_fds(incoming->r);
    rc = receive_serve_site_connection(incoming->fd, &incoming->r->daemon, PKI_DIR, &e);
    if (rc != RC_OK) { /* A lost connection is routine: transfers resume on the next one. */
        log_message(wire_is_down(rc) ? LOG_INFO : LOG_WARNING, "%s", e.msg);
    }
    return rc;
}

static bool has_vm_stayed_off(const struct sender *to)
{
    CLEANUP(work_fini) struct work now = {.port = 0};
    struct err e = ERR_INIT;
    const struct work_vm *vm = work_fetch_list_from_daemon(to->daemon, &now, &e) == RC_OK
                                   ? schedule_find_vm_in_work_list(&now, to->vm->uuid)
                                   : NULL;

    return vm != NULL && vm->off && vm->changed == to->vm->changed;
}

static int run_replication_cycle(struct task *t, void *ctx)
{
    struct replicator *r = ctx;
    const struct work_vm *vm = schedule_find_vm_in_work_list(&r->work, t->uuid);
    AUTO_JSON struct json_object *definition = NULL;
    struct sender to;
    int rc;

    close_inherited_fds(r);
    send_init_sender(&to, &r->work, vm, PKI_DIR);
    to.alive = task_reset_hang_timer;
    to.stop = &t->news.stop;
    to.daemon = &r->daemon;
    if (vm->off && vm->memory[0] != '\0') {
        rc = switchover_send_memory(&to, &t->news.err);
        send_close_connection(&to);
        return rc;
    }
    /* Get a stopped VM's definition from clusterd, because libvirt does not have it. */
    if (vm->off && (definition = daemon_fetch_vm_details(&r->daemon, t->name, &t->news.err)) == NULL) {
        return t->news.err.rc;
    }
    if (vm->off) { /* prefer a pending definition, which applies from the VM's next start */
        to.definition = message_get_text(definition, "next_xml");
        to.definition = to.definition[0] != '\0' ? to.definition : message_get_text(definition, "xml");
        to.stayed_off = has_vm_stayed_off;
    }
    rc = (vm->leaving ? switchover_replicate_vm_being_saved : cycle_run)(&to, &t->news, &t->news.err);
    t->paired = to.paired;
    t->taken_over = to.taken_over;
    send_close_connection(&to);
    return rc;
}

/* Asks the replica site whether it has taken the VM over (H1, H2). */
static int ask_if_site_took_over_vm(struct task *t, void *ctx)
{
    struct replicator *r = ctx;
    const struct work_vm *vm = schedule_find_vm_in_work_list(&r->work, t->uuid);
    enum failover_outcome said = OUTCOME_OPEN;
    struct sender to;
    struct replica_state there;
    int rc;

    close_inherited_fds(r);
    send_init_sender(&to, &r->work, vm, PKI_DIR);
    if (vm->wish != 0) {
        rc = switchover_report_failover_progress(&to, schedule_find_entry(&r->schedule, t->uuid)->whole,
                                                 &said, &t->news.err);
        t->taken_over = said == OUTCOME_TAKEN_OVER;
        t->open = said == OUTCOME_OPEN;
        if (t->taken_over) {
            switchover_delete_saved_memory(vm);
        }
    } else {
        rc = send_replica_state_request(&to, &there, &t->news.err);
        memcpy(t->news.known_as, there.known_as, sizeof t->news.known_as);
        t->taken_over = there.taken_over;
    }
    t->paired = to.paired;
    send_close_connection(&to);
    return rc;
}

static bool has_task_of_kind(const struct replicator *r, enum task_kind kind)
{
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        if (r->tasks.task[i].kind == kind) {
            return true;
        }
    }
    return false;
}

static void sleep_between_boot_polls(void)
{
    task_reset_hang_timer();
    (void)sleep(BOOT_TEST_POLL_S);
}

/* Runs boot tests of the replicas that are stored here, one at a time. First deactivates their logical
 * volumes that were left active on this host (D6). */
static int run_boot_tests(struct task *t, void *ctx)
{
    struct replicator *r = ctx;
    const struct boot_tester p = {&r->daemon, sleep_between_boot_polls};
    int rc = RC_OK;

    close_inherited_fds(r);
    for (unsigned i = 0; i < r->work.sites; i++) {
        store_deactivate_leftovers(r->work.site[i].folder, r->work.site[i].name, r->work.site[i].storage);
    }
    for (unsigned i = 0; i < r->work.sites && rc == RC_OK; i++) {
        if (r->work.site[i].prove) {
            rc = boot_test_run_next_due(&p, &r->work.site[i], &t->news.err);
        }
    }
    return rc > 0 ? RC_OK : rc;
}

static void start_boot_test_task(struct replicator *r)
{
    int64_t now = monotonic_ms();
    bool wanted = false;
    struct task *t;

    for (unsigned i = 0; i < r->work.sites; i++) {
        wanted = wanted || r->work.site[i].prove || r->work.site[i].storage[0] == '/';
    }
    if (!wanted || now < r->prove || has_task_of_kind(r, TASK_PROVE)) {
        return;
    }
    r->prove = now + PROVE_MS;
    t = tasks_allocate_slot(&r->tasks, TASK_PROVE);
    if (t != NULL) {
        (void)tasks_run_in_child(t, run_boot_tests, r, NULL);
    }
}

static int delete_abandoned_disks(struct task *t, void *ctx)
{
    close_inherited_fds(ctx);
    return clone_settle_all_disks(&t->news.err);
}

static void start_cleanup_task(struct replicator *r)
{
    struct task *t;

    if (monotonic_ms() < r->clean || has_task_of_kind(r, TASK_CLEAN)) {
        return;
    }
    r->clean = monotonic_ms() + CLEAN_MS;
    t = tasks_allocate_slot(&r->tasks, TASK_CLEAN);
    if (t != NULL) {
        (void)tasks_run_in_child(t, delete_abandoned_disks, r, NULL);
    }
}

static void start_vm_task(struct replicator *r, enum task_kind kind, const struct work_vm *vm)
{
    struct task *t = tasks_allocate_slot(&r->tasks, kind);
    struct schedule_entry *turn = schedule_find_entry(&r->schedule, vm->uuid);
    struct err e = ERR_INIT;

    if (t == NULL) {
        return;
    }
    (void)snprintf(t->uuid, sizeof t->uuid, "%s", vm->uuid);
    (void)snprintf(t->name, sizeof t->name, "%s", vm->name);
    (void)snprintf(t->site, sizeof t->site, "%s", vm->site);
    t->begin = monotonic_ms();
    t->asked = vm->asked;
    t->news.may_copy = schedule_has_free_full_copy_slot(&r->schedule);
    turn->sync = vm->sync;
    turn->changed = kind == TASK_CYCLE ? vm->changed : turn->changed;
    turn->runs = tasks_run_in_child(t, kind == TASK_ASK ? ask_if_site_took_over_vm : run_replication_cycle, r,
                                    &e) == RC_OK;
    if (!turn->runs) {
        log_message(LOG_WARNING, "VM '%s': %s", vm->name, e.msg);
    }
}

/* ---- reports to clusterd ---- */

static int report_to_clusterd(struct replicator *r, const char *command, struct json_object *args)
{
    struct err e = ERR_INIT;
    int rc = daemon_run_command(&r->daemon, command, args, &e);

    if (rc != RC_OK && strcmp(r->refusal, e.msg) != 0) {
        log_message(LOG_WARNING, "clusterd rejected request '%s': %s", command, e.msg);
    }
    (void)snprintf(r->refusal, sizeof r->refusal, "%s", e.msg);
    return rc;
}

static void report_site_paired(struct replicator *r, const char *name)
{
    const struct work_site *site = work_find_site_by_name(&r->work, name);
    struct json_object *args;

    if (site != NULL && site->secret[0] != '\0') {
        args = json_object_new_object();
        put_text(args, "site", site->name);
        put_text(args, "peer", site->peer);
        (void)report_to_clusterd(r, "replica pair", args);
    }
}

static void report_vm_takeover_status(struct replicator *r, const struct task *t)
{
    struct json_object *args = json_object_new_object();

    put_text(args, "vm", t->name);
    put_bool(args, "taken_over", t->taken_over);
    message_put_number(args, "asked", t->asked);
    (void)report_to_clusterd(r, "replica report", args);
}

static void report_passed_boot_test(struct replicator *r, const struct schedule_entry *t,
                                    const struct work_vm *vm)
{
    struct json_object *args = json_object_new_object();

    put_text(args, "vm", vm->name);
    message_put_number(args, "proven", (uint64_t)t->proven_ms);
    (void)report_to_clusterd(r, "replica report", args);
}

static void report_shortcomings(struct replicator *r, const struct work_vm *vm, const char *list)
{
    struct json_object *args;

    if (vm == NULL || !r->work.encrypts || strcmp(vm->shortcomings, list) == 0) {
        return;
    }
    args = json_object_new_object();
    put_text(args, "vm", vm->name);
    put_text(args, "shortcomings", list);
    (void)report_to_clusterd(r, "replica report", args);
}

/* `vm rename` waits for this report. */
static void report_acknowledged_name(struct replicator *r, struct schedule_entry *t, const struct work_vm *vm)
{
    struct json_object *args;

    if (vm->acknowledged || strcmp(vm->known_as, vm->name) == 0 || vm->known_as[0] == '\0' ||
        strcmp(vm->known_as, t->known_as) != 0) {
        return;
    }
    args = json_object_new_object();
    put_text(args, "vm", vm->name);
    put_text(args, "known_as", t->known_as);
    if (report_to_clusterd(r, "replica report", args) == RC_OK) {
        t->known_as[0] = '\0'; /* a later rename needs an answer of its own */
    }
}

static void report_replica_health(struct replicator *r)
{
    for (unsigned i = 0; i < r->schedule.turns; i++) {
        struct schedule_entry *t = &r->schedule.turn[i];
        const struct work_vm *vm = schedule_find_vm_in_work_list(&r->work, t->uuid);
        struct json_object *args;

        if (vm != NULL) {
            report_acknowledged_name(r, t, vm);
        }
        if (vm != NULL && t->proven_ms != 0 && t->proven_ms != vm->proven_ms) {
            report_passed_boot_test(r, t, vm);
        }
        if (vm == NULL || !schedule_update_replica_health(t, vm, monotonic_ms())) {
            continue;
        }
        args = json_object_new_object();
        put_text(args, "vm", vm->name);
        put_text(args, "state", t->state);
        put_text(args, "text", t->text);
        if (report_to_clusterd(r, "replica report", args) == RC_OK) {
            (void)snprintf(t->told_state, sizeof t->told_state, "%s", t->state);
            (void)snprintf(t->told_text, sizeof t->told_text, "%s", t->text);
        }
    }
}

/* ---- the main loop ---- */

/* Logs a task's error unless it equals the previously logged one, which is kept in `last_logged_message`. */
static void log_task_error_once(const struct task *t, char last_logged_message[512])
{
    if (t->rc != RC_OK && strcmp(last_logged_message, t->news.err.msg) != 0) {
        log_message(LOG_WARNING, "%s", t->news.err.msg);
        (void)snprintf(last_logged_message, 512, "%s", t->news.err.msg);
    }
}

static void handle_finished_task(struct replicator *r, struct task *t)
{
    const struct work_vm *vm = schedule_find_vm_in_work_list(&r->work, t->uuid);
    struct schedule_entry *turn = schedule_find_entry(&r->schedule, t->uuid);
    int64_t age = t->news.point_ms > 0 ? realtime_ms() - t->news.point_ms : -1;

    if (t->paired) {
        report_site_paired(r, t->site);
    }
    if (t->kind == TASK_GREET || t->kind == TASK_PROVE) {
        log_task_error_once(t, t->kind == TASK_GREET ? r->deaf : r->unable);
    }
    if (t->kind == TASK_CLEAN) {
        log_task_error_once(t, r->unclean);
    }
    if (t->taken_over || (t->kind == TASK_ASK && t->rc == RC_OK && t->asked != 0 && !t->open)) {
        report_vm_takeover_status(r, t);
    }
    if (t->kind == TASK_BACKUP) {
        backup_runner_handle_task_end(&r->backups, t);
        r->soon = true;
    }
    if ((t->kind == TASK_ASK || t->kind == TASK_CYCLE) && turn != NULL) {
        memcpy(turn->known_as, t->news.known_as, sizeof turn->known_as);
    }
    if (t->kind == TASK_ASK && turn != NULL) {
        schedule_record_takeover_answer(turn, vm, t->rc, &t->news.err, monotonic_ms());
        r->soon = r->soon || (t->open && !turn->wanted && vm != NULL && vm->off && !turn->whole);
        turn->wanted = t->open;
    }
    if (t->kind == TASK_CYCLE && turn != NULL) {
        bool ended = turn->rests && (vm == NULL || !vm->off); /* killed by supervise_running_cycles() */

        if (t->rc != RC_OK && t->rc != RC_BUSY && !ended && strcmp(turn->err.msg, t->news.err.msg) != 0) {
            log_message(LOG_WARNING, "VM '%s': %s", t->name, t->news.err.msg); /* once, not per retry */
        }
        if (t->rc == RC_OK) { /* only a successful cycle is sure to have fetched the boot test result */
            turn->proven_ms = t->news.proven_ms;
            (void)snprintf(turn->unproven, sizeof turn->unproven, "%s", t->news.unproven);
            report_shortcomings(r, vm, t->news.shortcomings);
        }
        schedule_record_cycle_result(turn, vm, t->rc, &t->news.err, age, t->begin, monotonic_ms());
        r->soon = r->soon || (vm != NULL && vm->wish != 0 && t->rc == RC_OK);
    }
    t->kind = TASK_NONE;
}

/* Opens or closes the listening socket. The port is open only while this cluster accepts replicas from
 * some site. */
static void open_or_close_listen_socket(struct replicator *r)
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
        log_message(LOG_ERR, "cannot listen for other sites on port %d: %s", r->port, strerror(errno));
        (void)close(r->listener);
        r->listener = -1;
    }
}

static void start_due_tasks(struct replicator *r)
{
    int64_t now = monotonic_ms();
    struct schedule_entry *next;

    for (unsigned i = 0; i < r->work.vms; i++) {
        const struct schedule_entry *t = schedule_find_entry(&r->schedule, r->work.vm[i].uuid);

        if (schedule_must_ask_if_site_took_over(t, &r->work.vm[i], now)) {
            start_vm_task(r, TASK_ASK, &r->work.vm[i]);
        }
    }
    while ((next = schedule_pick_next_due_vm(&r->schedule, &r->work, now)) != NULL) {
        start_vm_task(r, TASK_CYCLE, schedule_find_vm_in_work_list(&r->work, next->uuid));
        if (!next->runs) {
            break;
        }
    }
}

/* Records in the schedule which running cycles are making a full copy, and interrupts those of paused
 * replicas. Also kills any cycle that is reading a stopped VM's disks if that VM is about to start. */
static void supervise_running_cycles(struct replicator *r)
{
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        struct task *t = &r->tasks.task[i];
        struct schedule_entry *turn =
            t->kind == TASK_CYCLE ? schedule_find_entry(&r->schedule, t->uuid) : NULL;
        const struct work_vm *vm = schedule_find_vm_in_work_list(&r->work, t->uuid);

        if (turn != NULL) {
            turn->copies = t->news.copying;
            t->news.stop = schedule_must_interrupt_cycle(turn, vm);
        }
        if (turn != NULL && turn->rests && (vm == NULL || !vm->off)) {
            (void)kill(t->pid, SIGKILL);
        }
    }
}

/* Treats a VM's replication as paused until the time that the operator chose for its first copy. */
static void pause_replication_before_start_time(struct replicator *r)
{
    for (unsigned i = 0; i < r->work.vms; i++) {
        r->work.vm[i].paused = r->work.vm[i].paused || r->work.vm[i].begin_ms > realtime_ms();
    }
}

static void run_periodic_work(struct replicator *r)
{
    struct err e = ERR_INIT;
    int rc = work_fetch_list_from_daemon(&r->daemon, &r->work, &e);

    if (rc != RC_OK && rc != r->quiet) {
        log_message(LOG_WARNING, "%s", e.msg);
    }
    r->quiet = rc;
    pause_replication_before_start_time(r);
    if (rc == RC_OK && schedule_sync_with_work_list(&r->schedule, &r->work, monotonic_ms()) == RC_OK) {
        open_or_close_listen_socket(r);
        supervise_running_cycles(r);
        update_site_tasks(&r->sites, monotonic_ms());
        start_boot_test_task(r);
        start_cleanup_task(r);
        start_due_tasks(r);
        report_replica_health(r);
        r->soon = backup_runner_update(&r->backups, &r->work) || r->soon;
    }
}

static void accept_connection(struct replicator *r)
{
    struct incoming_connection incoming = {r, accept4(r->listener, NULL, NULL, SOCK_CLOEXEC)};
    struct task *t = incoming.fd >= 0 ? tasks_allocate_slot(&r->tasks, TASK_CONNECTION) : NULL;
    struct err e = ERR_INIT;

    if (t != NULL && tasks_run_in_child(t, serve_incoming_site_connection, &incoming, &e) != RC_OK) {
        log_message(LOG_WARNING, "%s", e.msg);
    }
    if (incoming.fd >= 0) {
        (void)close(incoming.fd);
    }
}

/* Handles pending signals and reaps finished tasks. Returns true if the replicator must exit. */
static bool handle_signals(struct replicator *r)
{
    struct signalfd_siginfo info;
    struct task *t;

    while (read(r->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo != SIGCHLD) {
            return true;
        }
    }
    while ((t = tasks_next_finished(&r->tasks)) != NULL) {
        handle_finished_task(r, t);
    }
    return false;
}

/* Returns the interval of the main loop. It is shorter during a failover, because an operator is waiting
 * for it. */
static int64_t main_loop_interval_ms(const struct replicator *r)
{
    for (unsigned i = 0; i < r->work.vms; i++) {
        if (r->work.vm[i].wish != 0) {
            return HURRY_MS;
        }
    }
    return TICK_MS;
}

static int run_main_loop(struct replicator *r)
{
    int64_t next = 0;

    for (;;) {
        struct pollfd p[2] = {{r->signals, POLLIN, 0}, {r->listener, POLLIN, 0}};
        int64_t now = monotonic_ms();

        if (now >= next || r->soon) {
            r->soon = false;
            run_periodic_work(r);
            next = monotonic_ms() + main_loop_interval_ms(r);
            continue;
        }
        (void)poll(p, 2, (int)(next - now));
        if (p[0].revents != 0 && handle_signals(r)) {
            return 0;
        }
        if (p[1].revents != 0) {
            accept_connection(r);
        }
    }
}

int main(int argc, char **argv)
{
    static struct replicator r = {.listener = -1};
    struct err e = ERR_INIT;
    sigset_t set;

    if (argc == 2 && strcmp(argv[1], "go") == 0) {
        return switchover_migrate_to_site_main();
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
    r.daemon = (struct daemon){call_clusterd_and_disconnect, &r.client};
    r.sites = (struct sites){&r.tasks, &r.work, &r.daemon, close_inherited_fds, &r, 0};
    r.backups = (struct backup_runner){.tasks = &r.tasks, .daemon = &r.daemon};
    if (r.signals < 0 || tasks_init_table(&r.tasks, &e) != RC_OK) {
        log_message(LOG_ERR, "cannot start the replication service: %s",
                    e.msg[0] != '\0' ? e.msg : strerror(errno));
        return 1;
    }
    return run_main_loop(&r);
}
