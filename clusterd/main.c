/*
 * main.c - the daemon, top-down: settings, lock, log, corosync's word, the store, the shell, the loop, the
 * end.
 */
#include "service/backup.h"
#include "service/request.h"
#include "service/sight.h"
#include "adapters/net/addresses.h"
#include "adapters/api_server.h"
#include "adapters/conf.h"
#include "adapters/consoles.h"
#include "adapters/contact_file.h"
#include "adapters/corosync/corosync.h"
#include "adapters/net/floating.h"
#include "adapters/guest_events.h"
#include "adapters/host.h"
#include "service/identity.h"
#include "service/ipc.h"
#include "adapters/log.h"
#include "adapters/corosync/last_info.h"
#include "adapters/corosync/members.h"
#include "adapters/corosync/packet_watch.h"
#include "adapters/corosync/recheck.h"
#include "adapters/runner/runner.h"
#include "adapters/store/store.h"
#include "adapters/store/worker.h"
#include "adapters/ticker.h"
#include "adapters/watch.h"
#include "adapters/witness_disk.h"
#include "adapters/watchdog.h"
#include "common/ipc.h"
#include "common/rc.h"
#include "common/units.h"
#include "config.h"
#include "journal/journal.h"
#include "observer.h"
#include "command_line.h"
#include "shell/shell.h"

#include <glib-unix.h>
#include <glib.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#define COROSYNC_RETRY_MS 1000
#define COROSYNC_TRIES    5 /* then it is not just starting, and whoever started us shall not wait for it */
#define STORE_OPEN_MS     5000 /* a slower disk is awaited in observer mode, which answers heartbeats */
#define STORE_REOPEN_MS   200
#define STORE_CLOSE_MS    5000
#define EVENTS_READ_MS    10000
#define EXIT_OUTDATED     78 /* A13: the unit begins no other try, a newer version is to be installed first */

#define LIBVIRT_STATE_DIR                                                                                    \
    "/var/lib/libvirt/qemu" /* where libvirt keeps its VMs' snapshots and checkpoints                        \
                             */

struct daemon {
    struct command_line args;
    uint64_t session; /* random, of this start */
    /* the parts */
    struct conf conf;
    char volume_dir[PATH_MAX], lock_dir[PATH_MAX], vm_agent[PATH_MAX];
    struct corosync_info info;
    bool info_is_inherited; /* from the previous daemon; corosync has not confirmed it yet */
    struct ports ports;
    struct store_worker *store;
    struct corosync *corosync;
    struct recheck recheck;
    struct members *members;
    struct packet_watch *packets;
    struct witness_disk *witness;
    struct floating *floating;
    struct runner *runner;
    struct watchdog_device *watchdog;
    struct contact_file contact;
    struct identity *identity;
    struct ipc *ipc;
    struct watch *watch;
    struct guest_events *guest_events;
    struct consoles *consoles;
    struct api_server *api;
    struct shell *shell; /* NULL while we wait for corosync */
    struct request_ctx command;
    GMainLoop *loop;
    struct ticker *ticker;
    guint backup_check;
    struct err waits; /* why corosync cannot be used yet, … */
    unsigned tries;   /* … and how often it was looked at */
    bool leaving;
    struct { /* the last view, for a shell that comes later */
        node_set present, ring;
        bool quorate;
        uint64_t number;
    } view;
    char boot[40];
    struct observer observer; /* A15 */
    bool outdated;            /* what is stored here is of a newer version (A13) */
    int status;
};

/* ---- the shell's ports that are ours ---- */

static void on_store_done(void *ctx, const struct store_result *r)
{
    shell_store_done(((struct daemon *)ctx)->shell, r);
}

static void on_store_opened(void *ctx)
{
    observer_retry_soon(&((struct daemon *)ctx)->observer);
}

static void on_store_says(void *ctx, const char *text)
{
    (void)ctx;
    log_error("%s", text);
}

static void send_answer(void *ctx, uint64_t request, struct json_object *answer)
{
    struct daemon *d = ctx;

    ipc_answer(d->ipc, request, json_object_to_json_string_ext(answer, JSON_C_TO_STRING_PLAIN));
}

static void on_answer(void *ctx, uint64_t request, int rc, const struct err *err, uint64_t op)
{
    struct daemon *d = ctx;
    struct json_object *answer = request_answer(&d->command, request, rc, err, op);

    send_answer(d, request, answer);
    (void)json_object_put(answer);
}

static void on_told(void *ctx, uint64_t request, const char *text)
{
    struct daemon *d = ctx;

    sight_end(&d->command, request, NULL);
    ipc_answer(d->ipc, request, text);
}

/* ---- what comes in ---- */

static void on_view(void *ctx, node_set present, node_set ring, bool quorate, uint64_t view)
{
    struct daemon *d = ctx;

    d->view.present = present;
    d->view.ring = ring;
    d->view.quorate = quorate;
    d->view.number = view;
    if (d->shell) {
        shell_view(d->shell, present, ring, quorate, view);
    }
}

static void report_corosync_problem(struct daemon *d, const struct err *problem)
{
    if (problem->rc != 0) {
        log_warning("%s; %s", problem->msg, problem->hint);
    }
    if (d->shell) {
        shell_set_later_odd_quorum(d->shell, problem);
    }
}

static void on_rechecked(void *ctx, int rc, const struct corosync_info *now, const struct err *refusal)
{
    struct daemon *d = ctx;
    struct err problem = ERR_INIT;

    if (rc == RC_REFUSED) {
        (void)err_set(&problem, RC_REFUSED, "%.200s; clusterd will not start again with this configuration",
                      refusal->msg);
        err_hint(&problem, "%s", refusal->hint);
        report_corosync_problem(d, &problem);
    }
    if (rc != 0) {
        return;
    }
    report_corosync_problem(d, &now->odd_quorum);
    last_info_save(d->conf.run_dir, d->boot, now);
    memcpy(d->info.address, now->address, sizeof d->info.address); /* a reload can add or remove a link */
    if (d->shell) {
        shell_set_address(d->shell, now->address);
    }
}

static const struct state *on_state_wanted(void *ctx)
{
    const struct daemon *d = ctx;

    return d->shell ? shell_state(d->shell) : NULL;
}

static const struct options *on_options_wanted(void *ctx)
{
    return &on_state_wanted(ctx)->opt;
}

static void on_packet_problems(void *ctx, const struct packet_problems *problems)
{
    const struct daemon *d = ctx;

    if (d->shell) {
        shell_set_packet_problems(d->shell, problems);
    }
}

static void note_wait_for_corosync(struct daemon *d, const struct err *why)
{
    if (strcmp(d->waits.msg, why->msg) != 0) {
        log_notice("waiting for corosync: %s; %s", why->msg, why->hint);
    }
    d->waits = *why;
}

static bool settings_are_unchanged(const struct daemon *d, const struct corosync_info *now)
{
    if (d->info_is_inherited && memcmp(now->node, d->info.node, sizeof now->node) != 0) {
        return false;
    }
    return now->self == d->info.self && strcmp(now->name, d->info.name) == 0 &&
           strcmp(now->address, d->info.address) == 0 && strcmp(now->cluster, d->info.cluster) == 0 &&
           now->arbiter == d->info.arbiter && now->odd_quorum.rc == d->info.odd_quorum.rc;
}

static void on_corosync_reloaded(void *ctx)
{
    struct daemon *d = ctx;

    recheck_start(&d->recheck);
}

/* A node that was removed, and added again with another address, need not have had its clusterd stopped in
 * between. All that follows from these settings is made anew at a start: the unit begins another one. */
static bool on_corosync_back(void *ctx)
{
    struct daemon *d = ctx;
    struct corosync_info now;
    struct err err = ERR_INIT;
    int rc = recheck_read(&d->recheck, &now, &err);

    if (rc == RC_UNREACHABLE || (rc != 0 && d->info_is_inherited)) {
        note_wait_for_corosync(d, &err);
        return false;
    }
    if (rc != 0 || settings_are_unchanged(d, &now)) {
        d->info_is_inherited = false;
        d->waits = (struct err)ERR_INIT;
        on_rechecked(d, rc, &now, &err);
        return true;
    }
    last_info_save(d->conf.run_dir, d->boot, &now);
    log_notice("this node's corosync settings have changed (now: name '%s', ID %u, address %s; before: name "
               "'%s', ID %u, address %s); restarting clusterd to apply them",
               now.name, now.self, now.address, d->info.name, d->info.self, d->info.address);
    g_main_loop_quit(d->loop);
    return false;
}

static void on_message(void *ctx, uint32_t from, const void *data, size_t len)
{
    struct daemon *d = ctx;

    if (d->shell) {
        shell_message(d->shell, from, data, len);
    } else {
        observer_renew_watchdog_on_pulse(&d->observer, data, len);
    }
}

static void on_run_done(void *ctx, uint64_t id, const struct run_result *r)
{
    shell_run_done(((struct daemon *)ctx)->shell, id, r);
}

static void on_run_line(void *ctx, uint64_t id, const char *line)
{
    shell_run_line(((struct daemon *)ctx)->shell, id, line);
}

static void on_witness_opened(void *ctx, uint64_t size, const struct err *err)
{
    shell_witness_opened(((struct daemon *)ctx)->shell, size, err);
}

static void on_witness_done(void *ctx, const uint8_t *data, const struct err *err)
{
    shell_witness_done(((struct daemon *)ctx)->shell, data, err);
}

static void on_look(void *ctx, const struct vm_change *change)
{
    struct shell *sh = ((struct daemon *)ctx)->shell;

    if (change != NULL) {
        shell_look_at_vm(sh, change);
    } else {
        shell_look(sh);
    }
}

static void on_guest_failure(void *ctx, const char *line)
{
    shell_guest_failed(((struct daemon *)ctx)->shell, line);
}

static struct json_object *handle(struct daemon *d, const char *data, size_t len, uint64_t request)
{
    struct json_object *question, *answer = NULL;
    struct err err = ERR_INIT;

    if (d->observer.timer) {
        observer_describe_reason(&d->observer, &err);
        return request_error(err.rc, &err);
    }
    if (!d->shell) {
        (void)err_set(&err, RC_NO_QUORUM, "clusterd is waiting to start: %s", d->waits.msg);
        err_hint(&err, "%s", d->waits.hint);
        return request_error(err.rc, &err);
    }
    question = request_parse(data, len, &err);
    if (!question) {
        return request_error(err.rc, &err);
    }
    d->command.api_failure = api_server_failure(d->api);
    if (request_handle(&d->command, question, request, &answer) == REQUEST_DEFERRED) {
        answer = NULL;
    }
    (void)json_object_put(question);
    return answer;
}

static int on_admit(void *ctx, const struct ipc_peer *peer)
{
    struct daemon *d = ctx;

    return identity_admit(d->identity, d->shell, peer);
}

static void on_request(void *ctx, const char *data, size_t len, uint64_t request, const struct ipc_peer *peer)
{
    struct daemon *d = ctx;
    struct json_object *answer;

    identity_fill_context(d->identity, peer, d->info.name, &d->command);
    answer = handle(ctx, data, len, request);

    if (answer) {
        send_answer(d, request, answer);
        (void)json_object_put(answer);
    }
}

/* ---- time ---- */

static gboolean on_backup_check(gpointer ctx)
{
    struct daemon *d = ctx;

    if (!d->leaving) {
        backup_report_overdue(d->shell);
    }
    return G_SOURCE_CONTINUE;
}

static uint64_t next_tick_ms(void *ctx)
{
    const struct daemon *d = ctx;

    return shell_may_exit(d->shell) ? 0 : shell_next_ms(d->shell);
}

static void on_tick(void *ctx)
{
    struct daemon *d = ctx;

    if (!shell_may_exit(d->shell)) {
        shell_tick(d->shell);
    }
    if (shell_may_exit(d->shell)) {
        /* Unasked: an alarm stopped it, and the log has said which. */
        d->status = d->leaving ? 0 : shell_outdated(d->shell) ? EXIT_OUTDATED : 1;
        g_main_loop_quit(d->loop);
    }
}

/* ---- begin ---- */

/* Before all that may take long: an earlier daemon has petted it a moment ago. Without it the host takes part
 * all the same, and the others do not rely on it. */
static void open_watchdog(struct daemon *d)
{
    struct err err = ERR_INIT;

    if (host_boot_id(d->boot, &err) == 0) {
        d->watchdog = watchdog_open(&d->conf, d->boot, &err);
        watchdog_init_port_callbacks(d->watchdog, &d->ports.watchdog);
    }
    if (err.rc != 0) {
        log_error("alarm: this host has no usable watchdog: %s; %s", err.msg, err.hint);
    }
}

static int make_dirs(struct daemon *d, struct err *err)
{
    int rc;

    (void)snprintf(d->volume_dir, sizeof d->volume_dir, "%s/volumes", d->conf.state_dir);
    (void)snprintf(d->lock_dir, sizeof d->lock_dir, "%s/locks", d->conf.run_dir);
    /* QEMU's user walks through these; what is secret in them has modes of its own. */
    rc = host_make_dir(d->conf.state_dir, 0755, err);
    rc = rc ? rc : host_make_dir(d->volume_dir, 0755, err);
    rc = rc ? rc : host_make_dir(d->conf.run_dir, 0755, err);
    return rc ? rc : host_make_dir(d->lock_dir, 0700, err);
}

static int make_parts(struct daemon *d, struct err *err)
{
    struct corosync_config corosync = {.self = d->info.self,
                                       .ring_ms = d->info.ring_ms,
                                       .view = on_view,
                                       .message = on_message,
                                       .as_before = on_corosync_back,
                                       .reloaded = on_corosync_reloaded,
                                       .ctx = d};
    struct runner_config runner = {.agent_dir = d->conf.agent_dir,
                                   .fence_dir = d->conf.fence_dir,
                                   .run_dir = d->conf.run_dir,
                                   .host_program = CLUSTERD_HOST_PROGRAM,
                                   .mail_program = CLUSTERD_MAIL_PROGRAM,
                                   .webhook_program = CLUSTERD_WEBHOOK_PROGRAM,
                                   .keeper_program = CLUSTERD_KEEPER_PROGRAM,
                                   .session = d->session,
                                   .done = on_run_done,
                                   .line = on_run_line,
                                   .ctx = d};
    struct witness_disk_config witness = {
        .program = CLUSTERD_WITNESS_PROGRAM, .opened = on_witness_opened, .done = on_witness_done, .ctx = d};
    struct store_worker_config store = {.dir = d->conf.state_dir,
                                        .read_wait_ms = EVENTS_READ_MS,
                                        .done = on_store_done,
                                        .opened = on_store_opened,
                                        .say = on_store_says,
                                        .ctx = d};

    d->store = store_worker_new(&store, err);
    if (!d->store) {
        return err->rc;
    }
    store_worker_port(d->store, &d->ports.store);
    d->runner = runner_new(&runner, err);
    if (!d->runner) {
        return err->rc;
    }
    runner_port(d->runner, &d->ports.run);
    d->corosync = corosync_new(&corosync);
    corosync_port(d->corosync, &d->ports.msg);
    d->members = members_new(d->conf.corosync_conf, d->info.self);
    members_port(d->members, &d->ports.member);
    d->packets = packet_watch_new(&(struct packet_watch_config){d->conf.corosync_conf, d->info.self,
                                                                on_state_wanted, on_packet_problems, d});
    d->witness = witness_disk_new(&witness);
    witness_disk_init_port_callbacks(d->witness, &d->ports.witness);
    d->floating = floating_new(d->info.name);
    floating_init_address_port(d->floating, &d->ports.address);
    host_clock_port(&d->ports.clock);
    d->ports.domain.add_media = storage_add_media_to_event;
    d->ports.client.ctx = d;
    d->ports.client.answer = on_answer;
    d->ports.client.told = on_told;
    d->ports.client.log = log_line;
    return 0;
}

static int make_shell(struct daemon *d, struct err *err)
{
    /* VMs can use all CPUs. g_get_num_processors() may count only those in this daemon's affinity mask. */
    long cpus = sysconf(_SC_NPROCESSORS_ONLN);
    struct shell_config c = {.self = d->info.self,
                             .session = d->session,
                             .memory_mib = d->conf.memory_mib,
                             .hugepages_mib = d->conf.hugepages_mib,
                             .cpus = (uint32_t)MAX(cpus, 1),
                             .configureds = d->info.nodes,
                             .election_ms = d->conf.election_ms,
                             .heartbeat_ms = d->conf.heartbeat_ms,
                             .commit_ms = d->conf.commit_ms,
                             .hypervisor = d->conf.hypervisor,
                             .migration_uri = d->conf.migration_uri,
                             .volume_dir = d->volume_dir,
                             .agent_lock_dir = d->lock_dir,
                             .libvirt_run_dir = d->conf.libvirt_run_dir,
                             /* The lab sets this variable, so that its tests see no canaries. */
                             .tests_vm_starts = getenv("CLUSTERD_NO_START_TEST") == NULL,
                             .reports_vm_details = true};
    struct journal_load load;
    int rc;

    watchdog_init_port_callbacks(
        d->watchdog, &d->ports.watchdog); /* its lease may have grown while this daemon observed */
    rc =
        store_worker_open(d->store, d->observer.unread.rc != 0 ? STORE_REOPEN_MS : STORE_OPEN_MS, &load, err);
    if (rc) {
        d->outdated = rc == RC_REFUSED;
        return rc;
    }
    contact_file_init_port(&d->contact, d->conf.run_dir, d->boot, &d->ports.contact);
    memcpy(c.boot, d->boot, sizeof c.boot);
    c.userspace = host_userspace();
    if (host_write_name(d->conf.state_dir, d->info.name, err) != 0) {
        log_warning("%s; VMs that show this file to their guest cannot run here", err->msg);
    }
    memcpy(c.name, d->info.name, sizeof c.name);
    memcpy(c.address, d->info.address, sizeof c.address);
    memcpy(c.cluster, d->info.cluster, sizeof c.cluster);
    memcpy(c.configured, d->info.node, sizeof c.configured);
    c.odd_quorum = d->info.odd_quorum;
    c.arbiter = d->info.arbiter;
    addresses_init_network_port(&c.networks);
    d->shell = shell_new(&c, &d->ports, &load, err);
    d->outdated = !d->shell && err->rc == RC_REFUSED;
    return d->shell ? 0 : err->rc ? err->rc : RC_FAILED;
}

static int take_part(struct daemon *d, struct err *err)
{
    int rc = make_shell(d, err);

    if (rc) {
        return rc;
    }
    d->command.shell = d->shell;
    d->command.store = &d->ports.store;
    d->command.answer = send_answer;
    d->command.answer_ctx = d;
    d->command.volume_dir = d->volume_dir;
    d->command.replica_port = d->conf.replica_port != 0 ? d->conf.replica_port : REPLICA_PORT;
    (void)snprintf(d->vm_agent, sizeof d->vm_agent, "%s/VirtualMachine", d->conf.agent_dir);
    d->command.vm_agent = d->vm_agent;
    d->command.hypervisor = d->conf.hypervisor;
    d->command.migration_uri = d->conf.migration_uri;
    d->consoles = consoles_new(CLUSTERD_CONSOLE_PROGRAM, d->conf.hypervisor, CONSOLE_PORT);
    consoles_init_port(d->consoles, &d->command.console);
    d->api = api_server_new(&(struct api_server_config){CLUSTERD_API_PROGRAM, d->info.name, &d->ports.clock,
                                                        on_options_wanted, d});
    d->command.runs_workers = true;
    d->watch = watch_new(d->conf.libvirt_run_dir, on_look, d);
    watch_below(d->watch, LIBVIRT_STATE_DIR "/snapshot");
    watch_below(d->watch, LIBVIRT_STATE_DIR "/checkpoint");
    d->guest_events = guest_events_new(
        &(struct guest_events_config){CLUSTERD_GUEST_EVENTS_PROGRAM, d->conf.hypervisor, d->lock_dir,
                                      d->conf.libvirt_run_dir, on_guest_failure, d});
    d->ticker = ticker_new(&d->ports.clock, next_tick_ms, on_tick, d);
    d->backup_check = g_timeout_add_seconds(BACKUP_CHECK_S, on_backup_check, d);
    log_notice("clusterd " PACKAGE_VERSION
               ": node '%s' (ID %u) of cluster '%s', %u nodes configured, %s of memory for VMs",
               d->info.name, d->info.self, d->info.cluster, d->info.nodes, mib_text(d->conf.memory_mib).text);
    (void)sd_notify(0, "READY=1\nSTATUS=running\n");
    return 0;
}

/* A disk that cannot be read or written must not end the daemon: without it the host is fenced. */
static int take_part_or_observe(struct daemon *d, struct err *err)
{
    int rc = take_part(d, err);

    if (rc == RC_IO) {
        observer_wait_for_disk(&d->observer, err);
        rc = 0;
    }
    return rc;
}

static void give_up(struct daemon *d, const struct err *err)
{
    log_error("cannot start: %s%s%s", err->msg, err->hint[0] ? "; " : "", err->hint);
    d->status = d->outdated ? EXIT_OUTDATED : 1;
    g_main_loop_quit(d->loop);
}

static void on_observed(void *ctx)
{
    struct daemon *d = ctx;
    struct err err = ERR_INIT;

    if (take_part_or_observe(d, &err) != 0) {
        give_up(d, &err);
    } else if (d->shell) {
        shell_view(d->shell, d->view.present, d->view.ring, d->view.quorate, d->view.number);
    }
}

static int begin(struct daemon *d, struct err *err)
{
    int rc;

    d->session = host_random();
    rc = make_parts(d, err);
    rc = rc ? rc : host_boot_id(d->boot, err);
    if (rc) {
        return rc;
    }
    d->observer = (struct observer){
        .ports = &d->ports, .over = on_observed, .ctx = d, .self = d->info.self, .session = d->session};
    if (!observer_init(&d->observer, &d->conf, d->boot)) {
        rc = take_part_or_observe(d, err);
    }
    if (rc == 0) {
        corosync_start(d->corosync);
    }
    return rc;
}

/* S2: the previous daemon may have left VMs running, and their lease must be enforced without corosync too. A
 * host whose journal was moved away has left its cluster. */
static bool inherit_corosync_info(struct daemon *d)
{
    g_autofree char *journal = g_build_filename(d->conf.state_dir, STORE_DB, NULL);

    d->info_is_inherited = access(journal, F_OK) == 0 && last_info_load(d->conf.run_dir, d->boot, &d->info);
    return d->info_is_inherited;
}

static gboolean on_begin(gpointer ctx)
{
    struct daemon *d = ctx;
    struct err err = ERR_INIT;
    int rc = recheck_read(&d->recheck, &d->info, &err);

    if (rc == RC_UNREACHABLE && inherit_corosync_info(d)) {
        log_warning("%s; starting without quorum, with corosync's last known settings", err.msg);
        err = (struct err)ERR_INIT;
        rc = 0;
    }
    if (rc == RC_UNREACHABLE) {
        note_wait_for_corosync(d, &err);
        (void)sd_notify(0, ++d->tries < COROSYNC_TRIES
                               ? "STATUS=waiting for corosync\nEXTEND_TIMEOUT_USEC=30000000\n"
                               : "READY=1\nSTATUS=waiting for corosync: see the log\n");
        (void)g_timeout_add(COROSYNC_RETRY_MS, on_begin, d);
        return G_SOURCE_REMOVE;
    }
    if (rc == 0 && !corosync_finds_host(&d->info)) {
        log_warning("node name '%s' in corosync.conf is not this host's hostname, so corosync may stall on "
                    "DNS lookups when nodes are added or removed; make the names match, or add the host's "
                    "addresses to /etc/hosts",
                    d->info.name);
    }
    if (rc == 0) {
        rc = begin(d, &err);
    }
    if (rc) {
        give_up(d, &err);
    }
    return G_SOURCE_REMOVE;
}

/* ---- end ---- */

static gboolean on_term(gpointer ctx)
{
    struct daemon *d = ctx;

    if (!d->shell || d->leaving) {
        g_main_loop_quit(d->loop);
        return G_SOURCE_CONTINUE;
    }
    log_notice("clusterd is stopping; VMs on this node keep running");
    (void)sd_notify(0, "STOPPING=1\n");
    d->leaving = true;
    shell_leave(d->shell);
    return G_SOURCE_CONTINUE;
}

static gboolean on_dump(gpointer ctx)
{
    struct daemon *d = ctx;
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/blackbox", d->conf.state_dir);
    log_dump(path);
    return G_SOURCE_CONTINUE;
}

/* In reverse order. What still talks to the shell goes before it, what it talks to after it. */
static void finish(struct daemon *d)
{
    if (d->status != 0) {
        (void)on_dump(d);
    }
    if (d->backup_check) {
        (void)g_source_remove(d->backup_check);
    }
    ticker_free(d->ticker);
    watch_free(d->watch);
    guest_events_free(d->guest_events);
    consoles_free(d->consoles);
    api_server_free(d->api);
    store_worker_stop(d->store);
    shell_free(d->shell);
    witness_disk_free(d->witness);
    packet_watch_free(d->packets);
    members_free(d->members);
    corosync_free(d->corosync);
    runner_free(d->runner);
    if (d->status == 0 || d->status == EXIT_OUTDATED) {
        observer_fini(&d->observer);
    }
    watchdog_close(d->watchdog);
    floating_free(d->floating);
    ipc_free(d->ipc);
    if (!store_worker_free(d->store, STORE_CLOSE_MS)) {
        log_warning("exiting without closing the journal, because the system disk is slow or hung");
    }
    identity_free(d->identity);
    g_main_loop_unref(d->loop);
}

/* Everything before the loop; errors go to the terminal as far as there is one. */
static int prepare(struct daemon *d, struct err *err)
{
    struct ipc_config ipc = {.name = IPC_NAME, .admit = on_admit, .handle = on_request, .ctx = d};
    char path[PATH_MAX];
    int rc = conf_load(&d->conf, d->args.conf_path, !d->args.conf_given, err);

    if (rc == 0) {
        rc = make_dirs(d, err);
    }
    if (rc == 0 && !d->args.foreground && daemon(0, 0) < 0) {
        rc = err_set(err, RC_FAILED, "cannot run in the background (daemon() failed)");
    }
    if (rc == 0) {
        (void)snprintf(path, sizeof path, "%s/clusterd.lock", d->conf.run_dir);
        rc = host_lock(path, err);
    }
    if (rc == 0) {
        log_open(d->conf.log_file, d->args.foreground, conf_log_priority(&d->conf));
        for (unsigned i = 0; i < d->conf.warnings; i++) {
            log_warning("%s", d->conf.warning[i]);
        }
        d->identity = identity_new();
        ipc.api_user = identity_api_user(d->identity);
        d->ipc = ipc_new(&ipc, err);
        rc = d->ipc ? 0 : err->rc;
    }
    return rc;
}

int main(int argc, char **argv)
{
    struct daemon d = {.recheck = {.done = on_rechecked, .ctx = &d}};
    struct err err = ERR_INIT;
    int status = command_line_handle(&d.args, argc, argv);

    if (status != RUN_DAEMON) {
        return status;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL); /* ignored by our parent, it would hide how agents end */
    (void)umask(0022);
    if (prepare(&d, &err)) {
        log_close();
        return command_line_fail(&err);
    }
    open_watchdog(&d);
    host_keep_code_in_memory();
    d.loop = g_main_loop_new(NULL, FALSE);
    (void)g_unix_signal_add(SIGTERM, on_term, &d);
    (void)g_unix_signal_add(SIGINT, on_term, &d);
    (void)g_unix_signal_add(SIGUSR2, on_dump, &d);
    (void)g_idle_add(on_begin, &d);
    g_main_loop_run(d.loop);
    finish(&d);
    log_notice("ended");
    log_close();
    return d.status;
}
