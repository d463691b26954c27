#include "vm/cause.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "base/qemu.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"

#define GUESTS_LIST "/var/lib/libvirt/libvirt-guests"
#define GUESTS_S    3600 /* max. seconds for libvirt-guests to stop all VMs, at up to 5 minutes each */
#define OVERTAKEN_S 15   /* a job can begin this long after a shutdown that the cluster has not noticed */
#define WATCHDOG_S  600  /* a guest can take this long to shut down at its watchdog's request */
#define LIST_MAX    65536
#define LINE_SHOWN  160

static const struct {
    const char *word, *text;
} causes[CAUSE_KINDS] = {
#define X(kind, word, text) [kind] = {word, text},
    CAUSES(X)
#undef X
};

const char *cause_keyword(enum cause_kind kind)
{
    return causes[kind].word;
}

static void set_cause(struct cause *c, enum cause_kind kind)
{
    c->kind = kind;
    (void)snprintf(c->text, sizeof c->text, "%s", causes[kind].text);
}

/* What the domain's log says about the last QEMU run. */
struct last_run {
    char reason[32];       /* libvirt's shutdown reason */
    int signal;            /* the signal that terminated QEMU; 0: none */
    long pid;              /* the process that sent the signal */
    char who[64];          /* the name of the program that sent the signal, as logged by QEMU */
    char last[LINE_SHOWN]; /* QEMU's last message, which may explain its exit */
    char kvm[LINE_SHOWN];  /* the last error from KVM */
};

/* Returns true for a message from QEMU itself. Excludes libvirt's lines, the command line, and QEMU's
 * startup warnings. */
static bool is_qemu_message(const char *line)
{
    size_t len = strlen(line);

    return len > 0 && *line != '-' && line[len - 1] != '\\' && strstr(line, "+0000: ") == NULL &&
           strstr(line, "warning: ") == NULL && strstr(line, "char device redirected") == NULL &&
           strstr(line, POWER_BUTTON_TRACE) == NULL;
}

/* Returns the log line without its timestamp and program name. */
static const char *strip_log_prefix(const char *line)
{
    const char *colon = strstr(line, ": "), *qemu = strstr(line, "qemu");

    return qemu != NULL && colon != NULL && qemu < colon ? colon + 2 : line;
}

static bool is_kvm_error(const char *line)
{
    return strstr(line, "KVM internal error") != NULL || strstr(line, "KVM: ") != NULL ||
           strstr(line, "kvm run failed") != NULL;
}

static void parse_log_line(char *line, struct last_run *run)
{
    static const char shut[] = ": shutting down, reason=", term[] = ": terminating on signal ";
    const char *said = strstr(line, shut), *ended = strstr(line, term);

    if (is_kvm_error(line)) {
        (void)snprintf(run->kvm, sizeof run->kvm, "%.*s", LINE_SHOWN - 1, strip_log_prefix(line));
    }
    if (said != NULL) {
        (void)snprintf(run->reason, sizeof run->reason, "%s", said + sizeof shut - 1);
    } else if (ended != NULL) {
        (void)sscanf(ended + sizeof term - 1, "%d from pid %ld (%63[^)]", &run->signal, &run->pid, run->who);
    } else if (run->reason[0] == '\0' && is_qemu_message(line)) {
        (void)snprintf(run->last, sizeof run->last, "%s", strip_log_prefix(line));
    }
}

static void parse_last_run_from_log(const char *log, struct last_run *run)
{
    const char *begin = log;
    char line[1024];

    for (const char *at = log; (at = strstr(at, ": starting up libvirt")) != NULL; at++) {
        begin = at + strcspn(at, "\n");
    }
    memset(run, 0, sizeof *run);
    while (*begin != '\0') {
        size_t len = strcspn(begin, "\n");

        (void)snprintf(line, sizeof line, "%.*s", (int)(len < sizeof line ? len : sizeof line - 1), begin);
        parse_log_line(line, run);
        begin += len + (begin[len] == '\n');
    }
}

static bool was_qemu_signalled_by_libvirt(const struct last_run *run)
{
    return strstr(run->who, "libvirtd") != NULL || strstr(run->who, "virtqemud") != NULL;
}

static void set_killed_cause(const struct last_run *run, struct cause *c)
{
    set_cause(c, run->pid == 1 ? CAUSE_HOST : CAUSE_KILLED);
    if (run->pid == 1) {
        (void)snprintf(c->text, sizeof c->text,
                       "systemd on the host terminated QEMU (signal %d), as happens during a host shutdown",
                       run->signal);
    } else {
        bool known = run->who[0] != '\0' && run->who[0] != '<'; /* "<…>" if the sender had exited */

        (void)snprintf(c->text, sizeof c->text, "process %ld%s%s%s on the host terminated QEMU (signal %d)",
                       run->pid, known ? " (" : "", known ? run->who : "", known ? ")" : "", run->signal);
    }
}

void cause_from_domain_log(const char *log, struct cause *c)
{
    static const struct {
        const char *reason;
        enum cause_kind kind;
    } said[] = {{"shutdown", CAUSE_SHUTDOWN}, {"destroyed", CAUSE_DESTROYED}, {"saved", CAUSE_SAVED},
                {"migrated", CAUSE_MOVED},    {"crashed", CAUSE_CRASHED},     {"daemon", CAUSE_CRASHED},
                {"failed", CAUSE_NO_LIFE}};
    struct last_run life;

    parse_last_run_from_log(log, &life);
    set_cause(c, CAUSE_UNKNOWN);
    for (size_t i = 0; i < sizeof said / sizeof *said; i++) {
        if (strcmp(life.reason, said[i].reason) == 0) {
            set_cause(c, said[i].kind);
        }
    }
    /* If an incoming QEMU exits before libvirt has aborted the migration, libvirt logs a crash. */
    if (c->kind == CAUSE_CRASHED && g_str_has_prefix(life.last, QEMU_LOAD_FAILED)) {
        set_cause(c, CAUSE_NO_LIFE);
    }
    if (c->kind != CAUSE_NO_LIFE && life.signal != 0 && !was_qemu_signalled_by_libvirt(&life)) {
        set_killed_cause(&life, c);
    } else if (c->kind == CAUSE_CRASHED && life.signal != 0) {
        set_cause(c, CAUSE_PANICKED); /* the guest crashed, and libvirt terminated QEMU */
    } else if (c->kind == CAUSE_CRASHED && life.last[0] != '\0') {
        (void)snprintf(c->text, sizeof c->text, "QEMU crashed or was killed; its last log line was: %s",
                       life.last);
    }
}

bool cause_read_last_qemu_message(const char *domain_name, char *line, size_t size)
{
    char log[ENDING_TAIL];
    struct last_run life;
    time_t ended;

    if (!ending_tail(domain_name, log, sizeof log, &ended)) {
        return false;
    }
    parse_last_run_from_log(log, &life);
    (void)snprintf(line, size, "%s", life.last);
    return life.last[0] != '\0';
}

bool cause_matches_libvirt_guests_stop(const char *list_contents, time_t list_mtime, const char *uuid,
                                       time_t vm_start_time, time_t vm_stop_time)
{
    return strcasestr(list_contents, uuid) != NULL && list_mtime >= vm_start_time &&
           vm_stop_time >= list_mtime && vm_stop_time - list_mtime <= GUESTS_S;
}

static bool stopped_by_libvirt_guests(const char *uuid, time_t vm_start_time, time_t vm_stop_time)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    struct stat st;

    return stat(GUESTS_LIST, &st) == 0 && files_read(GUESTS_LIST, LIST_MAX, &b, NULL) == RC_OK &&
           cause_matches_libvirt_guests_stop((const char *)b.data, st.st_mtime, uuid, vm_start_time,
                                             vm_stop_time);
}

/* Refines the cause of a crash from the kernel log, because QEMU had no time to log anything. */
static void refine_cause_from_kernel_log(const char *name, time_t vm_stop_time, struct cause *c)
{
    char line[LINE_SHOWN];

    switch (kernlog_find_qemu_crash_on_host(name, vm_stop_time, line, sizeof line)) {
    case KERNLOG_MEMORY:
        set_cause(c, CAUSE_MEMORY);
        break;
    case KERNLOG_LIMIT:
        set_cause(c, CAUSE_MEMORY);
        (void)snprintf(c->text, sizeof c->text,
                       "QEMU exceeded the memory limit of its cgroup, and the kernel killed it");
        break;
    case KERNLOG_FAULT:
        (void)snprintf(c->text, sizeof c->text, "QEMU crashed; kernel log: %s", line);
        break;
    case KERNLOG_NOTHING:
        break;
    }
}

/* Quotes KVM's error line instead of the log's last line, because QEMU logs many lines of registers after
 * the error. */
void cause_describe_kvm_internal_error(const char *log, struct cause *c)
{
    struct last_run life;

    parse_last_run_from_log(log, &life);
    set_cause(c, CAUSE_INTERNAL_ERROR);
    if (life.kvm[0] != '\0') {
        (void)snprintf(c->text, sizeof c->text, "%s; QEMU's log says: %s", causes[c->kind].text, life.kvm);
    }
}

static char *watchdog_note_path(const char *lock_dir, const char *uuid, enum cause_kind looks_like)
{
    return g_strdup_printf("%s/%s.watchdog-%s", lock_dir, uuid, cause_keyword(looks_like));
}

void cause_note_watchdog(const char *lock_dir, const char *uuid, enum cause_kind looks_like)
{
    g_autofree char *path = watchdog_note_path(lock_dir, uuid, looks_like);
    AUTO_CLOSE int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    (void)futimens(fd, NULL);
}

static bool stopped_by_watchdog(const char *lock_dir, const char *uuid, enum cause_kind looks_like,
                                time_t vm_start_time, time_t vm_stop_time)
{
    g_autofree char *path = watchdog_note_path(lock_dir, uuid, looks_like);
    struct stat st;

    return stat(path, &st) == 0 && st.st_mtime > vm_start_time && vm_stop_time - st.st_mtime <= WATCHDOG_S;
}

static void set_watchdog_cause(struct cause *c, const char *effect)
{
    c->kind = CAUSE_WATCHDOG;
    (void)snprintf(c->text, sizeof c->text, "%s and %s", causes[c->kind].text, effect);
}

/* `note` is the VM's lock file, in which failed_guest_stop() records why it destroys a VM. */
static void refine_cause_of_destroy(const char *note, const char *log, struct cause *c)
{
    if (strstr(note, cause_keyword(CAUSE_INTERNAL_ERROR)) != NULL) {
        cause_describe_kvm_internal_error(log, c);
    } else if (strstr(note, cause_keyword(CAUSE_WATCHDOG)) != NULL) {
        set_watchdog_cause(c, "paused the guest");
    } else if (strstr(note, cause_keyword(CAUSE_PANICKED)) != NULL) {
        set_cause(c, CAUSE_PANICKED);
    }
}

/* Whether the lock file names an action that only works on an existing QEMU, and so begins no new run. */
static bool action_needs_running_vm(const char *note)
{
    static const char *const actions[] = {"(save)",      "(migrate_to)",   "(mirror)",
                                          "(hand_over)", "(change_disks)", "(update)",
                                          "(resume)",    "(reset)",        "(wake)"};

    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        if (strstr(note, actions[i]) != NULL) {
            return true;
        }
    }
    return false;
}

bool cause_log_is_current(const char *log, time_t ended, const char *note, time_t noted)
{
    return ended >= noted || (noted - ended <= OVERTAKEN_S && action_needs_running_vm(note) &&
                              ending_reason_is(log, "shutdown"));
}

bool cause_find_why_vm_stopped(const char *lock_dir, const char *uuid, const char *name, struct cause *c)
{
    char log[ENDING_TAIL], last[128];
    time_t ended = 0, noted, began;
    struct lock_time when;

    set_cause(c, CAUSE_UNKNOWN);
    noted = lock_last(lock_dir, uuid, last, sizeof last, &when) ? when.modified : ending_boot_time();
    if (!ending_tail(name, log, sizeof log, &ended)) {
        return true;
    }
    began = ending_life_began(log);
    if (ending_was_ordered(last, noted, began, ended)) {
        return false;
    }
    if (!cause_log_is_current(log, ended, last, noted)) {
        return true; /* the log is from an earlier run */
    }
    if (strstr(last, "(migrate_to)") != NULL && ending_reason_is(log, "migrated")) {
        set_cause(c, CAUSE_SENT);
        return true;
    }
    cause_from_domain_log(log, c);
    if (c->kind == CAUSE_DESTROYED) {
        refine_cause_of_destroy(last, log, c);
    } else if (stopped_by_watchdog(lock_dir, uuid, c->kind, began, ended)) {
        set_watchdog_cause(c, c->kind == CAUSE_SHUTDOWN ? "shut the guest down" : "powered the VM off");
    } else if (c->kind == CAUSE_CRASHED) {
        refine_cause_from_kernel_log(name, ended, c);
    } else if ((c->kind == CAUSE_SHUTDOWN || c->kind == CAUSE_SAVED) &&
               stopped_by_libvirt_guests(uuid, began, ended)) {
        set_cause(c, CAUSE_HOST);
    }
    return c->kind != CAUSE_NO_LIFE && !(c->kind == CAUSE_SAVED && strstr(last, "(save)") != NULL);
}

/* ---- the kernel log ---- */

#define RECORD_MAX  8192
#define RECORDS_MAX 100000 /* more than the largest kernel log buffer holds */
#define SLACK_US    5000000LL
#define DRIFT       10000 /* allow for a kernel log clock error of uptime / DRIFT */

/* Returns true if a systemd scope such as "machine-qemu\x2d3\x2dweb1.scope" belongs to the domain.
 * Compares only letters and digits, and allows for a truncated name. */
static bool is_systemd_scope_of_domain(const char *scope, const char *name)
{
    const char *end = strstr(scope, ".scope");
    size_t same = 0;

    while (scope < end && !isdigit((unsigned char)*scope)) { /* \x2d is an escaped hyphen, not a digit */
        scope += strncmp(scope, "\\x2d", 4) == 0 ? 4 : 1;
    }
    while (scope < end && isdigit((unsigned char)*scope)) {
        scope++;
    }
    while (scope < end) {
        if (strncmp(scope, "\\x2d", 4) == 0) {
            scope += 4;
        } else if (!isalnum((unsigned char)*scope)) {
            scope++;
        } else {
            while (*name && !isalnum((unsigned char)*name)) {
                name++;
            }
            if (*scope++ != *name++) {
                return false;
            }
            same++;
        }
    }
    return same >= 40 || (same > 0 && strpbrk(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                                    "0123456789") == NULL);
}

static enum kernlog_verdict classify_kernel_message(const char *text, const char *domain_name)
{
    if (strncmp(text, "oom-kill:", 9) == 0) {
        const char *scope = strstr(text, "machine-qemu"), *group = strstr(text, "task_memcg=");

        if (scope != NULL && group != NULL && scope > group ? !is_systemd_scope_of_domain(scope, domain_name)
                                                            : strstr(text, "task=qemu") == NULL) {
            return KERNLOG_NOTHING;
        }
        return strstr(text, "CONSTRAINT_MEMCG") != NULL ? KERNLOG_LIMIT : KERNLOG_MEMORY;
    }
    return strstr(text, " in qemu") != NULL &&
                   (strstr(text, "segfault at") != NULL || strncmp(text, "traps: ", 7) == 0)
               ? KERNLOG_FAULT
               : KERNLOG_NOTHING;
}

enum kernlog_verdict kernlog_find_qemu_crash(const char *records, const char *domain_name,
                                             long long exit_time_us, long long tolerance_us, char *line,
                                             size_t size)
{
    enum kernlog_verdict found = KERNLOG_NOTHING;
    char text[1024];

    for (const char *at = records, *nl; *at != '\0'; at = nl + (*nl == '\n')) {
        const char *semi = strchr(at, ';');
        enum kernlog_verdict said;
        long long us;

        nl = at + strcspn(at, "\n");
        if (semi == NULL || semi > nl || sscanf(at, "%*u,%*u,%lld,", &us) != 1 ||
            llabs(us - exit_time_us) > tolerance_us) {
            continue;
        }
        (void)snprintf(text, sizeof text, "%.*s", (int)(nl - semi - 1), semi + 1);
        said = classify_kernel_message(text, domain_name);
        if (said != KERNLOG_NOTHING) {
            found = said;
            (void)snprintf(line, size, "%s", text);
        }
    }
    return found;
}

/* Collects the first line of each kernel log record that mentions QEMU. Each read() returns one record;
 * its further lines are metadata. */
static void read_qemu_kernel_log_records(struct buf *out)
{
    AUTO_CLOSE int fd = open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    char record[RECORD_MAX + 1];

    for (unsigned i = 0; fd >= 0 && i < RECORDS_MAX; i++) {
        ssize_t n = read(fd, record, sizeof record - 1);

        if (n < 0 && errno == EPIPE) {
            continue; /* the record was overwritten; read the next one */
        }
        if (n <= 0) {
            break;
        }
        record[n] = '\0';
        record[strcspn(record, "\n")] = '\0';
        if (strstr(record, "qemu") != NULL) {
            buf_raw(out, record, strlen(record));
            buf_u8(out, '\n');
        }
    }
    buf_u8(out, 0);
}

enum kernlog_verdict kernlog_find_qemu_crash_on_host(const char *domain_name, time_t vm_stop_time, char *line,
                                                     size_t size)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    const long long now_us = monotonic_ms() / 1000 * 1000000; /* whole seconds, like time() */

    read_qemu_kernel_log_records(&b);
    return b.failed ? KERNLOG_NOTHING
                    : kernlog_find_qemu_crash((const char *)b.data, domain_name,
                                              now_us - (long long)(time(NULL) - vm_stop_time) * 1000000,
                                              SLACK_US + now_us / DRIFT, line, size);
}
