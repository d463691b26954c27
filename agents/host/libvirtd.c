/* libvirtd.c - finds out why libvirt's daemon does not respond, and restarts it if that can help (N6). */
#include <errno.h>
#include <glob.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "base/program.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "common/clock.h"
#include "common/rc.h"
#include "common/units.h"
#include "host/configure.h"
#include "host/read.h"

#define ANSWER_MS 10000
#define START_MS  60000 /* time for libvirtd to start; it first reconnects to each QEMU */
#define RETRY_MS  500
#define SAMPLES   10 /* a thread is stuck if it is blocked in every sample */
#define SAMPLE_MS 100

#define ACTIVE_SAMPLES 3  /* samples that must show activity; fewer might be a timer or a new client */
#define LOOP_PERCENT   75 /* of one CPU */
#define TREE_DEPTH     8  /* generations of helper processes that are checked */

struct daemon {
    const char *name; /* libvirtd, or virtqemud with modular daemons */
    char service[32];
    bool systemd;
    pid_t pid; /* 0 if it is not running */
};

static int print_verdict(const char *verdict, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static int print_verdict(const char *verdict, const char *fmt, ...)
{
    char text[360];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    printf("libvirtd: %s\ntrouble: %s\n", verdict, text);
    return fflush(stdout) == 0 ? 0 : 1;
}

/* ---- checking for a response ---- */

/* Tests whether libvirt responds, with the request that clusterd makes first when it lists the VMs. That
 * request needs a worker thread of the daemon, but no reply from QEMU. */
static int query_domain_states(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    virDomainStatsRecordPtr *records = NULL;

    if (virt_open("qemu:///system", true, &conn, NULL) != RC_OK ||
        virConnectGetAllDomainStats(conn, VIR_DOMAIN_STATS_STATE, &records,
                                    VIR_CONNECT_GET_ALL_DOMAINS_STATS_ACTIVE) < 0) {
        return 1;
    }
    virDomainStatsRecordListFree(records);
    return 0;
}

static bool libvirt_responds_within_ms(long ms)
{
    for (long until = monotonic_ms() + ms; ms > 0; ms = until - monotonic_ms()) {
        CLEANUP(buf_fini) struct buf unused = BUF_INIT;

        if (bounded_ask(query_domain_states, ms, &unused) == 0) {
            return true;
        }
        ocf_sleep_ms(RETRY_MS);
    }
    return false;
}

/* ---- diagnosing a hang ---- */

/* Returns the state letter from a `stat` file in /proc, or 0 if the thread is gone. */
static char thread_state(const char *stat_file_path)
{
    char line[512];
    const char *end = read_first_line_of_file(stat_file_path, line, sizeof line) ? strrchr(line, ')') : NULL;

    return end != NULL && end[1] == ' ' ? end[2] : '\0';
}

static char process_state(pid_t pid)
{
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    return thread_state(path);
}

static bool is_process_stopped(pid_t pid)
{
    char state = process_state(pid);

    return state == 'T' || state == 't';
}

/* Whether a thread of the process is in one of these states. */
static bool process_has_thread_in_state(pid_t pid, const char *state_letters)
{
    char pattern[64];
    glob_t threads;
    bool found = false;

    (void)snprintf(pattern, sizeof pattern, "/proc/%d/task/*/stat", (int)pid);
    if (glob(pattern, GLOB_NOSORT, NULL, &threads) != 0) {
        return false;
    }
    for (size_t i = 0; i < threads.gl_pathc && !found; i++) {
        char state = thread_state(threads.gl_pathv[i]);

        found = state != '\0' && strchr(state_letters, state) != NULL;
    }
    globfree(&threads);
    return found;
}

/* Like process_has_thread_in_state(), but also checks `depth` generations of descendants. libvirt opens files
 * on NFS in a child, and a great-grandchild compiles a VM's AppArmor profile. QEMU runs detached. */
static bool process_tree_has_thread_in_state(pid_t pid, const char *state_letters, int depth)
{
    char pattern[64], children[512];
    glob_t lists;
    bool found = process_has_thread_in_state(pid, state_letters);

    (void)snprintf(pattern, sizeof pattern, "/proc/%d/task/*/children", (int)pid);
    if (found || depth == 0 || glob(pattern, GLOB_NOSORT, NULL, &lists) != 0) {
        return found;
    }
    for (size_t i = 0; i < lists.gl_pathc && !found; i++) {
        char *at = children;

        (void)read_first_line_of_file(lists.gl_pathv[i], children, sizeof children);
        for (long child; !found && (child = strtol(at, &at, 10)) > 0;) {
            found = process_tree_has_thread_in_state((pid_t)child, state_letters, depth - 1);
        }
    }
    globfree(&lists);
    return found;
}

/* True if a thread of the process or of a descendant is in uninterruptible sleep, as on hung storage. */
static bool process_tree_waits_in_kernel(pid_t pid)
{
    return process_tree_has_thread_in_state(pid, "D", TREE_DEPTH);
}

/* Returns the user and system CPU time that the process has used, or 0 if the process is gone. */
static long process_cpu_time_ms(pid_t pid)
{
    char path[64], line[512];
    const char *end;
    long user, system;

    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    end = read_first_line_of_file(path, line, sizeof line) ? strrchr(line, ')') : NULL;
    if (end == NULL ||
        sscanf(end, ") %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %ld %ld", &user, &system) != 2) {
        return 0;
    }
    return (user + system) * 1000 / sysconf(_SC_CLK_TCK);
}

/*
 * Tells a slow daemon from a hung one. A slow daemon has threads or descendants that run, or that wait for a
 * CPU or a disk. In a deadlock they all sleep, and in an endless loop the daemon itself uses most of a
 * CPU.
 */
static bool is_daemon_slow_but_working(pid_t pid)
{
    long began = monotonic_ms(), used = process_cpu_time_ms(pid);
    int active = 0;

    for (int i = 0; i < SAMPLES; i++) {
        active += process_tree_has_thread_in_state(pid, "RD", TREE_DEPTH);
        ocf_sleep_ms(SAMPLE_MS);
    }
    return active >= ACTIVE_SAMPLES &&
           (process_cpu_time_ms(pid) - used) * 100 < (monotonic_ms() - began) * LOOP_PERCENT;
}

/* Checks only QEMU's main thread, which serves the monitor. The other threads routinely wait for disks. */
static bool is_qemu_monitor_blocked(pid_t pid)
{
    return process_state(pid) == 'D' || is_process_stopped(pid);
}

static bool holds_in_repeated_checks_of_process(bool (*predicate)(pid_t pid), pid_t pid)
{
    for (int i = 0; i < SAMPLES; i++) {
        if (!predicate(pid)) {
            return false;
        }
        ocf_sleep_ms(SAMPLE_MS);
    }
    return true;
}

static bool find_stuck_qemu(struct qemu *out)
{
    AUTO_FREE struct qemu *all = NULL;
    int n = qemu_scan(&all);

    for (int i = 0; i < n; i++) {
        if (holds_in_repeated_checks_of_process(is_qemu_monitor_blocked, all[i].pid)) {
            *out = all[i];
            return true;
        }
    }
    return false;
}

static bool service_property_is(const struct daemon *d, const char *property, const char *value)
{
    const char *const args[] = {"systemctl", "show", "--value", "--property", property, d->service, NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    size_t len = strlen(value);

    return d->systemd && program_capture_output(args, &out, NULL) == RC_OK && out.len == len + 1 &&
           memcmp(out.data, value, len) == 0;
}

/* True if systemd shows the service as failed for a reason other than a timeout. A stop that times out is
 * not a crash, and systemd retries a start that times out. */
static bool daemon_has_crashed(const struct daemon *d)
{
    return service_property_is(d, "ActiveState", "failed") && !service_property_is(d, "Result", "timeout");
}

/* True if a restart cannot help or is not wanted; `why` receives the reason. */
static bool should_skip_restart(const struct daemon *d, char *why, size_t size)
{
    struct qemu q;

    if (service_property_is(d, "ActiveState", "deactivating")) {
        (void)snprintf(why, size, "systemd is stopping %s", d->name);
        return true;
    }
    if (d->pid == 0) { /* an operator might have stopped the daemon */
        (void)snprintf(why, size, "%s is not running; to start it, run on that host: systemctl start %s",
                       d->name, d->name);
        return !daemon_has_crashed(d);
    }
    if (process_state(d->pid) == 'T') {
        return false;
    }
    if (process_state(d->pid) == 't') {
        (void)snprintf(why, size, "%s is stopped by a debugger", d->name);
    } else if (holds_in_repeated_checks_of_process(process_tree_waits_in_kernel, d->pid)) {
        (void)snprintf(why, size,
                       "%s is blocked in the kernel, probably by hung storage, so a restart would not help",
                       d->name);
    } else if (find_stuck_qemu(&q)) {
        (void)snprintf(why, size,
                       "%s is probably waiting for the QEMU process of VM '%.64s' (pid %d), which is stopped "
                       "or blocked by storage, so a restart would not help",
                       d->name, q.name, (int)q.pid);
    } else if (time(NULL) - qemu_began(d->pid) < START_MS / 1000) {
        (void)snprintf(why, size, "%s is still starting", d->name);
    } else if (is_daemon_slow_but_working(d->pid)) {
        (void)snprintf(
            why, size,
            "%s is slow but still working, so a restart would not help; check the load on that host",
            d->name);
    } else {
        return false;
    }
    return true;
}

/* ---- the restart ---- */

/* Returns 0 if the pid file is missing, or if its pid now belongs to another program. */
static pid_t read_daemon_pid_file(const char *name)
{
    char path[64], program[32];
    int64_t pid;

    (void)snprintf(path, sizeof path, "/run/%s.pid", name);
    pid = read_number_from_file(path);
    (void)snprintf(path, sizeof path, "/proc/%lld/comm", (long long)pid);
    return pid > 1 && read_first_line_of_file(path, program, sizeof program) && strcmp(program, name) == 0
               ? (pid_t)pid
               : 0;
}

static void find_daemon(struct daemon *d)
{
    d->systemd = access("/run/systemd/system", F_OK) == 0;
    d->name = read_daemon_pid_file("virtqemud") != 0 ||
                      (d->systemd && read_daemon_pid_file("libvirtd") == 0 &&
                       configure_quiet_command_succeeds("systemctl", "is-enabled", "virtqemud.socket"))
                  ? "virtqemud"
                  : "libvirtd";
    d->pid = read_daemon_pid_file(d->name);
    (void)snprintf(d->service, sizeof d->service, "%s.service", d->name);
}

/* Uses SIGKILL, because a hung daemon does not handle SIGTERM. Without systemd, a supervisor must start
 * the daemon again. */
static int restart_daemon(const struct daemon *d, struct err *err)
{
    AUTO_CLOSE int pidfd = d->pid != 0 ? bounded_pidfd(d->pid) : -1;
    char socket[32];

    if (pidfd >= 0 && read_daemon_pid_file(d->name) == d->pid &&
        syscall(SYS_pidfd_send_signal, pidfd, SIGKILL, NULL, 0u) != 0 && errno != ESRCH) {
        return err_set(err, RC_FAILED, "cannot kill process %d: %s", (int)d->pid, strerror(errno));
    }
    if (!d->systemd) {
        return RC_OK;
    }
    (void)snprintf(socket, sizeof socket, "%s.socket", d->name);
    /* Clear systemd's start limit. Only the service is then restarted: its sockets stay open, so clients
     * wait instead of failing. */
    (void)configure_run_program((const char *const[]){"systemctl", "reset-failed", socket, d->service, NULL},
                                NULL);
    return configure_run_program(
        (const char *const[]){"systemctl", "restart", "--no-block", d->service, NULL}, err);
}

/* `why` completes a sentence about the daemon. */
static int restart_and_print_verdict(const struct daemon *d, const char *why)
{
    struct err err = ERR_INIT;

    if (restart_daemon(d, &err) != RC_OK) {
        return print_verdict("failed", "%s %s and could not be restarted: %.200s", d->name, why, err.msg);
    }
    if (!libvirt_responds_within_ms(START_MS)) {
        return print_verdict("failed", "%s was restarted, but did not respond within %s", d->name,
                             duration_text(START_MS).text);
    }
    return print_verdict("restarted", "%s %s and was restarted; the VMs kept running", d->name, why);
}

int diagnose_and_restart_libvirtd(bool may_restart)
{
    struct daemon d;
    char why[320];

    if (libvirt_responds_within_ms(ANSWER_MS)) {
        return print_verdict("ok", "%s", "");
    }
    find_daemon(&d);
    if (should_skip_restart(&d, why, sizeof why)) {
        return print_verdict("left", "%s", why);
    }
    return may_restart ? restart_and_print_verdict(&d, "did not respond") : print_verdict("hung", "%s", "");
}

int reset_libvirtd(void)
{
    struct daemon d;

    find_daemon(&d);
    if (d.pid == 0) { /* an operator might have stopped it; its next start is enough */
        return print_verdict("ok", "%s", "");
    }
    return restart_and_print_verdict(&d, "kept a domain without a QEMU process");
}
