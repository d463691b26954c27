/*
 * local_stop.c - stops this host's VMs without the cluster, before the host powers off.
 *
 * The VMs stop in reverse start order, each with its own stop_timeout_ms. Both come from a copy of the local
 * journal, so neither quorum nor clusterd is needed. The VM agent does the stopping, so that the cluster does
 * not take it for a shutdown by the guest's user. Leases still apply: clusterd may stop the VMs earlier (S2).
 */
#include "host/host.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "base/files.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/process.h"
#include "common/rc.h"
#include "common/shutdown_time.h"
#include "common/units.h"
#include "host/read.h"
#include "host/report/knowledge.h"

#define WORK_DIR      "/run/clusterd-shutdown"
#define DEADLINE_FILE WORK_DIR "/deadline" /* a second caller's deadline, for the caller that is at work */
#define DONE_FILE     WORK_DIR "/powering-off" /* tells drain-on-shutdown that nothing is left to do */

#define NO_DEADLINE    (INT64_MAX / 4)
#define AGENT_SHORT_MS 10000 /* for an inventory or a kill */
#define AGENT_EXIT_MS  2000  /* an agent may exceed its timeout by this */
#define OVERTIME_MS    5000  /* after the deadline, for the last kills */
#define RESCUE_MS      1200000
#define INHIBITORS_MS  300000
#define DELAY_LOCK_MS  500
#define SETTINGS_MS    20000 /* to read the journal, unless that is more than a quarter of the time */
#define POLL_US        50000

static const char agent[] = CLUSTERD_OCF_DIR "/VirtualMachine";

enum progress { NOT_HERE, WAITING, SHUTTING_DOWN, KILLING, FINISHED };

struct guest {
    char *name, *uuid;
    char **start_after;
    int64_t timeout_ms;
    enum progress progress;
    pid_t agent;
    int output;
    int64_t began_ms, end_ms;
    /* These are recomputed in each round. */
    bool has_dependent, has_chain;
    struct stop_chain chain;
};

struct local_stop {
    GPtrArray *guests; /* all VMs of the cluster, because a dependency may lead through another host */
    GHashTable *by_name;
    char *lock_dir;
    int64_t deadline_ms;
    bool failed;
};

static void guest_free(void *guest)
{
    struct guest *g = guest;

    g_free(g->name);
    g_free(g->uuid);
    g_strfreev(g->start_after);
    g_free(g);
}

static struct guest *add_guest(struct local_stop *s, const char *name)
{
    struct guest *g = g_new0(struct guest, 1);

    g->name = g_strdup(name);
    g->start_after = g_new0(char *, 1);
    g->timeout_ms = STOP_TIMEOUT_DEFAULT_MS;
    g_ptr_array_add(s->guests, g);
    g_hash_table_insert(s->by_name, g->name, g);
    return g;
}

/* ---- the VMs and their settings ---- */

/* Adds the VMs that clusterd has started on this host. */
static void list_local_vms(struct local_stop *s)
{
    static const char timeout[] = "OCF_RESKEY_CRM_meta_timeout=" G_STRINGIFY(AGENT_SHORT_MS);
    static const char *const command[] = {"env", "OCF_RESKEY_marks=1", timeout, agent, "inventory", NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    struct err err = ERR_INIT;
    g_auto(GStrv) lines = NULL;

    if (program_capture_output(command, &out, &err) != RC_OK) {
        printf("cannot list the VMs on this host, so they may not be shut down: %s\n", err.msg);
        s->failed = true;
    }
    buf_u8(&out, '\0');
    lines = g_strsplit(out.failed ? "" : (const char *)out.data, "\n", -1);
    for (char **line = lines; *line != NULL; line++) {
        g_auto(GStrv) word = g_strsplit(*line, " ", 5); /* vm UUID STATE NAME … marked */

        if (g_strv_length(word) == 5 && strcmp(word[0], "vm") == 0 && g_str_has_suffix(*line, " marked")) {
            struct guest *g = add_guest(s, word[3]);

            g->uuid = g_strdup(word[1]);
            g->progress = WAITING;
        }
    }
}

static void take_settings(struct local_stop *s, struct json_object *vm)
{
    struct json_object *settings = get_json(vm, "settings");
    const char *name = get_text(vm, "name"), *start_after = get_text(settings, "start_after");
    int64_t timeout_ms = json_object_get_int64(get_json(settings, "stop_timeout_ms"));
    struct guest *g;

    if (name == NULL) {
        return;
    }
    g = g_hash_table_lookup(s->by_name, name);
    g = g != NULL ? g : add_guest(s, name);
    g->timeout_ms = timeout_ms > 0 ? timeout_ms : STOP_TIMEOUT_DEFAULT_MS;
    g_strfreev(g->start_after);
    g->start_after = g_strsplit(start_after != NULL ? start_after : "", ",", -1);
}

static void *read_journal(void *results)
{
    struct knowledge *k = g_new(struct knowledge, 1);

    knowledge_init(k, false);
    g_async_queue_push(results, k);
    g_async_queue_unref(results);
    return NULL;
}

/* A thread reads the journal, because its disk may hang. */
static void read_settings(struct local_stop *s)
{
    g_autoptr(GAsyncQueue) results = g_async_queue_new();
    int64_t wait_ms = CLAMP((s->deadline_ms - monotonic_ms()) / 4, SHUTDOWN_STOP_MIN_MS, SETTINGS_MS);
    g_autofree struct knowledge *k = NULL;
    struct json_object *vms;

    g_thread_unref(g_thread_new("journal", read_journal, g_async_queue_ref(results)));
    k = g_async_queue_timeout_pop(results, (guint64)wait_ms * 1000);
    vms = k != NULL ? get_json(k->dump, "vms") : NULL;
    if (vms == NULL) {
        printf("cannot read the VMs' order and timeouts, so they all stop simultaneously, within %s: %s\n",
               duration_text(STOP_TIMEOUT_DEFAULT_MS).text,
               k != NULL ? k->err.msg : "the journal could not be read in time");
    }
    for (size_t i = 0; i < list_length(vms); i++) {
        take_settings(s, json_object_array_get_idx(vms, i));
    }
    if (k != NULL) {
        knowledge_fini(k);
    }
}

static char *find_lock_dir(void)
{
    AUTO_JSON struct json_object *settings = json_object_new_object();
    const char *run_dir;

    read_clusterd_settings((const char *const[]){"run_dir", NULL}, settings);
    run_dir = get_text(settings, "run_dir");
    return g_build_filename(run_dir != NULL ? run_dir : "/run/clusterd", "locks", NULL);
}

/* ---- the order ---- */

static bool is_running(const struct guest *g)
{
    return g->progress != NOT_HERE && g->progress != FINISHED;
}

/* Marks the VMs that must stop after this one, and computes their chain. */
static void hold_dependencies(struct local_stop *s, struct guest *g)
{
    if (g->has_chain) {
        return;
    }
    g->has_chain = true;
    for (char **name = g->start_after; *name != NULL; name++) {
        struct guest *first = g_hash_table_lookup(s->by_name, *name);

        if (first != NULL) {
            first->has_dependent = true;
            hold_dependencies(s, first);
            stop_chain_include(&g->chain, first->chain, is_running(first), (uint64_t)first->timeout_ms);
        }
    }
}

static void plan_order(struct local_stop *s)
{
    for (unsigned i = 0; i < s->guests->len; i++) {
        struct guest *g = s->guests->pdata[i];

        g->has_dependent = g->has_chain = false;
        g->chain = (struct stop_chain){0, 0};
    }
    for (unsigned i = 0; i < s->guests->len; i++) {
        if (is_running(s->guests->pdata[i])) {
            hold_dependencies(s, s->guests->pdata[i]);
        }
    }
}

static int64_t allowed_ms(const struct local_stop *s, const struct guest *g)
{
    return MIN(g->timeout_ms, (int64_t)shutdown_share_ms(s->deadline_ms - monotonic_ms(), g->chain));
}

/* ---- one VM ---- */

static void give_up(struct local_stop *s, struct guest *g, const char *why)
{
    printf("cannot stop VM '%s': %s\n", g->name, why);
    g->progress = FINISHED;
    s->failed = true;
}

static void start_agent(struct local_stop *s, struct guest *g, enum progress progress, int64_t timeout_ms)
{
    g_autofree char *uuid = g_strconcat("OCF_RESKEY_uuid=", g->uuid, NULL);
    g_autofree char *locks = g_strconcat("OCF_RESKEY_lock_dir=", s->lock_dir, NULL);
    g_autofree char *timeout = g_strdup_printf("OCF_RESKEY_CRM_meta_timeout=%lld", (long long)timeout_ms);
    const char *force = progress == KILLING ? "OCF_RESKEY_force=1" : "OCF_RESKEY_force=0";
    const char *const argv[] = {"env", uuid,   locks, timeout, force, "OCF_RESKEY_marks=1",
                                agent, "stop", NULL};
    int output = memfd_create("agent", MFD_CLOEXEC);
    int rc =
        process_start(&(struct process){.argv = argv, .stdio = {PROCESS_NULL, output, output}}, &g->agent);

    g->output = output;
    g->progress = progress;
    g->end_ms = monotonic_ms() + timeout_ms + AGENT_EXIT_MS;
    if (rc != 0) {
        (void)close(output);
        give_up(s, g, strerror(rc));
    }
}

static void begin_stop(struct local_stop *s, struct guest *g)
{
    int64_t ms = allowed_ms(s, g);

    g->began_ms = monotonic_ms();
    if (ms < SHUTDOWN_STOP_MIN_MS) {
        start_agent(s, g, KILLING, AGENT_SHORT_MS);
    } else {
        start_agent(s, g, SHUTTING_DOWN, ms);
    }
}

static void handle_agent_exit(struct local_stop *s, struct guest *g, bool succeeded)
{
    char output[4096] = "";
    const char *reason;

    (void)!pread(g->output, output, sizeof output - 1, 0);
    (void)close(g->output);
    reason = strstr(output, "ocf-exit-reason:");
    if (succeeded) {
        bool killed = g->progress == KILLING || strstr(output, "killed: ") != NULL;

        printf("VM '%s' %s after %s\n", g->name, killed ? "was killed" : "has shut down",
               duration_text(monotonic_ms() - g->began_ms).text);
        g->progress = FINISHED;
    } else if (g->progress == SHUTTING_DOWN) {
        start_agent(s, g, KILLING, AGENT_SHORT_MS);
    } else {
        give_up(s, g, reason != NULL ? g_strdelimit(strchr(reason, ':') + 1, "\n", ' ') : "the agent failed");
    }
}

static void advance(struct local_stop *s, struct guest *g)
{
    int status;

    if (g->progress == WAITING) {
        if (!g->has_dependent || monotonic_ms() >= s->deadline_ms) {
            begin_stop(s, g);
        }
    } else if (waitpid(g->agent, &status, WNOHANG) == g->agent) {
        handle_agent_exit(s, g, status == 0);
    } else if (monotonic_ms() >= g->end_ms) {
        (void)kill(g->agent, monotonic_ms() >= g->end_ms + AGENT_EXIT_MS ? SIGKILL : SIGTERM);
    }
}

/* ---- all VMs ---- */

static void adopt_shorter_deadline(struct local_stop *s)
{
    int64_t other_ms = read_number_from_file(DEADLINE_FILE);

    if (other_ms < 0 || other_ms >= s->deadline_ms) {
        return;
    }
    s->deadline_ms = other_ms;
    for (unsigned i = 0; i < s->guests->len; i++) {
        struct guest *g = s->guests->pdata[i];

        if (g->progress == SHUTTING_DOWN) {
            g->end_ms = MIN(g->end_ms, monotonic_ms() + allowed_ms(s, g));
        }
    }
}

static void stop_in_order(struct local_stop *s)
{
    int64_t began_ms = monotonic_ms();
    bool busy = true;

    while (busy) {
        bool is_over = monotonic_ms() > MAX(s->deadline_ms, began_ms) + OVERTIME_MS;

        busy = false;
        plan_order(s);
        adopt_shorter_deadline(s);
        for (unsigned i = 0; i < s->guests->len; i++) {
            struct guest *g = s->guests->pdata[i];

            if (is_running(g) && is_over) {
                give_up(s, g, "it has not exited by the deadline");
            } else if (is_running(g)) {
                advance(s, g);
                busy = true;
            }
        }
        (void)usleep(POLL_US);
    }
}

/* Returns the lock that one caller at a time holds, or a negative code. A caller that has to wait passes its
 * deadline on, because it may be the shorter one. */
static int take_turn(int64_t deadline_ms)
{
    struct err err = ERR_INIT;
    int lock = lock_take(WORK_DIR, "stop", 0, &err);
    int64_t other_ms = read_number_from_file(DEADLINE_FILE);
    char text[32];

    if (lock == RC_BUSY) {
        if (other_ms < 0 || deadline_ms < other_ms) {
            (void)snprintf(text, sizeof text, "%lld\n", (long long)deadline_ms);
            (void)files_replace(DEADLINE_FILE, text, strlen(text), 0600, &err);
        }
        printf("this host is already stopping its VMs\n");
        lock = lock_take(WORK_DIR, "stop",
                         MIN(deadline_ms - monotonic_ms(), SHUTDOWN_BY_MAX_MS) + OVERTIME_MS, &err);
    }
    (void)unlink(DEADLINE_FILE);
    return lock;
}

static void rescue_disks(const struct local_stop *s)
{
    int64_t seconds = MIN((s->deadline_ms - monotonic_ms()) / 3, RESCUE_MS) / 1000;
    struct err err = ERR_INIT;

    if (seconds > 0 && program_run_with_timeout((const char *const[]){CLUSTERD_RESCUE_PROGRAM, NULL},
                                                (int)seconds, &err) != 0) {
        printf("deleted disk images may not have been rescued (D11): %s\n", err.msg);
    }
}

/* Returns whether all VMs are known to have stopped. */
static bool stop_local_vms(int64_t deadline_ms, bool rescues)
{
    AUTO_CLOSE int lock = take_turn(deadline_ms); /* without it, the VMs must stop all the same */
    g_autoptr(GPtrArray) guests = g_ptr_array_new_with_free_func(guest_free);
    g_autoptr(GHashTable) by_name = g_hash_table_new(g_str_hash, g_str_equal);
    struct local_stop s = {.guests = guests, .by_name = by_name, .deadline_ms = deadline_ms};

    (void)lock;
    list_local_vms(&s);
    if (guests->len == 0) {
        return !s.failed;
    }
    printf("stopping %u VM%s on this host without the cluster; the order across hosts is not kept\n",
           guests->len, guests->len == 1 ? "" : "s");
    if (rescues) {
        rescue_disks(&s);
    }
    if (monotonic_ms() < deadline_ms) {
        read_settings(&s);
    }
    s.lock_dir = find_lock_dir();
    stop_in_order(&s);
    g_free(s.lock_dir);
    return !s.failed;
}

/* ---- the actions ---- */

/* The caller may exit before the VMs have stopped, and must see each line immediately. */
static int64_t begin_action(void)
{
    char text[32] = "";
    long long ms = fgets(text, sizeof text, stdin) != NULL ? strtoll(text, NULL, 10) : 0;

    (void)signal(SIGPIPE, SIG_IGN);
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    return ms > 0 && ms <= SHUTDOWN_BY_MAX_MS ? monotonic_ms() + ms : NO_DEADLINE;
}

int local_stop_vms(void)
{
    return stop_local_vms(begin_action(), false) ? 0 : 1;
}

int local_prepare_shut_down(void)
{
    return stop_local_vms(begin_action(), true) ? 0 : 1;
}

/* Asks logind to delay the shutdown briefly. systemd would otherwise kill the client that waits for the
 * result, and its ssh or Cockpit session. The power-off goes ahead if that does not work. */
static void delay_end_of_sessions(void)
{
    static const char *const command[] = {"systemd-inhibit",
                                          "--what=shutdown",
                                          "--mode=delay",
                                          "--who=clusterd",
                                          "--why=reporting the result of the cluster shutdown",
                                          "sh",
                                          "-c",
                                          "echo; exec sleep 2",
                                          NULL};
    int ends[2];
    pid_t pid;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    (void)process_start(&(struct process){.argv = command,
                                          .stdio = {PROCESS_NULL, ends[1], PROCESS_NULL},
                                          .new_session = true,
                                          .close_other_fds = true},
                        &pid);
    (void)close(ends[1]);
    (void)poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, DELAY_LOCK_MS);
    (void)close(ends[0]);
}

int local_stop_vms_and_host(void)
{
    static const char *const power_off[] = {"systemctl", "--no-block", "--check-inhibitors=no", "poweroff",
                                            NULL};
    int64_t deadline_ms = begin_action();
    struct err err = ERR_INIT;

    (void)stop_local_vms(deadline_ms, true);
    if (monotonic_ms() < deadline_ms) {
        power_await_inhibitors((long)MIN(deadline_ms - monotonic_ms(), INHIBITORS_MS));
    }
    if (monotonic_ms() < deadline_ms) {
        delay_end_of_sessions();
    }
    (void)files_replace(DONE_FILE, "", 0, 0600, &err);
    if (program_run(power_off, &err) != RC_OK) {
        (void)unlink(DONE_FILE);
        (void)fprintf(stderr, "ocf-exit-reason:%s\n", err.msg);
        return 1;
    }
    printf("this host is powering off\n");
    return 0;
}

int local_rescue_disks(void)
{
    char vm[256] = "";

    if (fgets(vm, sizeof vm, stdin) != NULL) {
        /* NOLINTNEXTLINE(clang-analyzer-optin.taint.GenericTaint): the script only compares the name */
        (void)execl(CLUSTERD_RESCUE_PROGRAM, CLUSTERD_RESCUE_PROGRAM, vm, (char *)NULL);
    }
    (void)fprintf(stderr, "ocf-exit-reason:cannot run '%s': %s\n", CLUSTERD_RESCUE_PROGRAM, strerror(errno));
    return 1;
}
