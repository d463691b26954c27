#include "base/qemu.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file_io.h"
#include "common/rc.h"

#define ARGS_MAX      (2u << 20) /* more than the kernel lets a process have */
#define RUN_DIR       "/run/libvirt/qemu"
#define BLIND_MS      1000
#define BLIND_POLL_MS 20

static char likely_pid_file[PATH_MAX];

bool qemu_uuid(const char *s, char out[QEMU_UUID_SIZE])
{
    if (!g_uuid_string_is_valid(s)) {
        return false;
    }
    for (int i = 0; i < QEMU_UUID_SIZE; i++) {
        out[i] = g_ascii_tolower(s[i]);
    }
    return true;
}

/* libvirt writes "guest=NAME,debug-threads=on" with commas of the name doubled; by hand it may be just
 * "NAME". */
static void parse_name(const char *arg, char *out, size_t size)
{
    size_t n = 0;

    if (strncmp(arg, "guest=", 6) == 0) {
        arg += 6;
    }
    for (; *arg && n + 1 < size; arg++) {
        if (*arg == ',' && *++arg != ',') {
            break;
        }
        out[n++] = *arg;
    }
    out[n] = '\0';
}

/* "fd=4,prefix=UUID …": the log of a TPM's emulator, each line of which begins with the VM's UUID. */
static bool parse_tpm_log(const char *arg, char uuid[QEMU_UUID_SIZE])
{
    char word[QEMU_UUID_SIZE];

    if (strncmp(arg, QEMU_TPM_LOG, sizeof QEMU_TPM_LOG - 1) != 0) {
        return false;
    }
    (void)snprintf(word, sizeof word, "%s", arg + sizeof QEMU_TPM_LOG - 1);
    return qemu_uuid(word, uuid);
}

bool qemu_parse(const char *args, size_t len, struct qemu *q)
{
    const char *end = args + len, *prev = "";
    bool found = false;

    q->name[0] = '\0';
    q->emulates_tpm = false;
    for (const char *a = args; a < end; a += strlen(a) + 1) {
        if (!memchr(a, '\0', (size_t)(end - a))) {
            break;
        }
        if (strcmp(prev, "-uuid") == 0 && qemu_uuid(a, q->uuid)) {
            found = true;
        } else if (strcmp(prev, "-name") == 0) {
            parse_name(a, q->name, sizeof q->name);
        } else if (strcmp(prev, "--log") == 0 && parse_tpm_log(a, q->uuid)) {
            found = q->emulates_tpm = true;
        }
        prev = a;
    }
    return found;
}

/* Reads a whole file of /proc into b. 0, or -1 with errno. Its locks are killable, so it never outlives our
 * deadline. */
static int slurp(int dir, const char *name, struct buf *b)
{
    AUTO_CLOSE int fd = openat(dir, name, O_RDONLY | O_CLOEXEC);

    buf_reset(b);
    return fd >= 0 && file_read_bounded(fd, ARGS_MAX, b) ? 0 : -1;
}

/* A number among the fields of /proc/PID/stat, which count from 1; 0 when it cannot be read. */
static unsigned long long stat_field(int dir, int field, struct buf *b)
{
    const char *at;

    if (slurp(dir, "stat", b) < 0) {
        return 0;
    }
    at = strrchr((const char *)b->data, ')'); /* the name, the second, may hold anything */
    for (int i = 2; at && i < field; i++) {
        at = strchr(at + 1, ' ');
    }
    return at ? strtoull(at, NULL, 10) : 0;
}

/* PF_EXITING among the kernel's flags: a zombie has it too. */
static bool is_exiting(int dir, struct buf *b)
{
    return (stat_field(dir, 9, b) & 4) != 0;
}

bool qemu_pidfile(const char *link, char *name, size_t size)
{
    static const char run[] = RUN_DIR "/";
    const char *file = link + sizeof run - 1, *end;

    if (strncmp(link, run, sizeof run - 1) != 0 || strchr(file, '/') != NULL) {
        return false;
    }
    end = strrchr(file, '.');
    return end != NULL && (strcmp(end, ".pid") == 0 || strcmp(end, ".pid (deleted)") == 0) &&
           snprintf(name, size, "%.*s", (int)(end - file), file) < (int)size;
}

static DIR *open_dir_at(int dir, const char *name)
{
    int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *d = fd >= 0 ? fdopendir(fd) : NULL;

    if (!d && fd >= 0) {
        (void)close(fd);
    }
    return d;
}

/* By the files of a thread: 1 the process is some VM's QEMU, 0 it is not, -1 it is, and nothing tells whose.
 */
static int look_at_files(int task, const char *thread, struct qemu *q)
{
    char path[300], root[320], link[PATH_MAX];
    struct dirent *de;
    AUTO_CLOSEDIR DIR *d = NULL;
    int rc = 0;

    (void)snprintf(path, sizeof path, "%s/fd", thread);
    (void)snprintf(root, sizeof root, "/proc/self/fd/%d/%s/root", task, thread); /* a container has its own */
    d = open_dir_at(task, path);
    while (d && rc == 0 && (de = readdir(d))) {
        ssize_t n = readlinkat(dirfd(d), de->d_name, link, sizeof link - 1);

        link[n > 0 ? n : 0] = '\0';
        if (qemu_pidfile(link, q->name, sizeof q->name)) {
            rc = ending_whose(root, q->name, q->uuid) ? 1 : -1;
            if (rc < 0 && readlinkat(dirfd(d), de->d_name, link, sizeof link) < 0) {
                rc = 0; /* it has ended meanwhile */
            }
        }
    }
    return rc;
}

/*
 * A QEMU that exits has no arguments, and yet it may still write (C4) when its storage does not answer. Where
 * a thread hangs in a write, that one still has them. Where the kernel has writes of it (aio=native), the
 * exit waits for these when the arguments have gone with all of the memory, and closes the files later: one
 * of them is the pid file that libvirt has it hold. libvirt itself forgets such a VM after a minute.
 */
static int look_at_threads(int dir, struct buf *b, struct qemu *q)
{
    AUTO_CLOSEDIR DIR *d = open_dir_at(dir, "task");
    struct dirent *de;
    char name[300];
    int rc = 0;

    while (d && rc == 0 && (de = readdir(d))) {
        (void)snprintf(name, sizeof name, "%s/cmdline", de->d_name);
        if (de->d_name[0] != '.' && slurp(dirfd(d), name, b) == 0) {
            rc = b->len ? qemu_parse((const char *)b->data, b->len, q)
                        : look_at_files(dirfd(d), de->d_name, q);
        }
    }
    return rc;
}

/* 1 the process is some VM's QEMU, 0 it is not or has gone, -1: cannot tell. */
static int look(int proc, const char *pid, struct buf *b, struct qemu *q)
{
    AUTO_CLOSE int dir = openat(proc, pid, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc;

    if (dir < 0) {
        return errno == ENOENT || errno == ESRCH ? 0 : -1;
    }
    rc = slurp(dir, "cmdline", b);
    if (rc < 0) {
        rc = errno == ENOENT || errno == ESRCH ? 0 : -1;
    } else if (b->len) {
        rc = qemu_parse((const char *)b->data, b->len, q);
    } else {
        rc = is_exiting(dir, b) ? look_at_threads(dir, b, q) : 0;
    }
    q->exits = rc == 1 && (q->emulates_tpm || is_exiting(dir, b));
    return rc;
}

/* A shortcut for look(), which reads more files: whether the arguments show that the process is not this
 * VM's. */
static bool has_other_arguments(int proc, const char *pid, const char *uuid, struct buf *b)
{
    char name[300];
    struct qemu q;

    (void)snprintf(name, sizeof name, "%s/cmdline", pid);
    return slurp(proc, name, b) == 0 && b->len > 0 &&
           (!qemu_parse((const char *)b->data, b->len, &q) || strcmp(q.uuid, uuid) != 0);
}

static int add(struct qemu **list, int n, const struct qemu *q)
{
    struct qemu *more = n % 32 ? *list : realloc(*list, (size_t)(n + 32) * sizeof **list);

    if (!more) {
        return RC_NO_MEMORY;
    }
    *list = more;
    more[n] = *q;
    return n + 1;
}

/* The emulator of a TPM counts only when the VM's QEMU has gone. */
static int drop_emulators(struct qemu *list, int n)
{
    int kept = 0;

    for (int i = 0; i < n; i++) {
        bool has_qemu = false;

        for (int k = 0; list[i].emulates_tpm && k < n && !has_qemu; k++) {
            has_qemu = !list[k].emulates_tpm && strcmp(list[k].uuid, list[i].uuid) == 0;
        }
        if (!has_qemu) {
            struct qemu one = list[i];

            list[i] = list[kept];
            list[kept++] = one;
        }
    }
    return kept;
}

int qemu_scan_in(const char *path, const char *uuid, struct qemu **out)
{
    AUTO_CLOSEDIR DIR *proc = opendir(path);
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    bool blind = false;
    struct qemu q = {.pid = 0};
    struct dirent *de;
    int n = 0;

    *out = NULL;
    if (!proc) {
        return RC_IO;
    }
    while (n >= 0 && (de = readdir(proc))) {
        int is;

        if (!isdigit((unsigned char)de->d_name[0]) ||
            (uuid && has_other_arguments(dirfd(proc), de->d_name, uuid, &b))) {
            continue;
        }
        q.pid = (pid_t)strtol(de->d_name, NULL, 10);
        is = look(dirfd(proc), de->d_name, &b, &q);
        if (is < 0) {
            blind = true;
        } else if (is && (!uuid || strcmp(uuid, q.uuid) == 0)) {
            n = add(out, n, &q);
        }
    }
    n = n > 0 ? drop_emulators(*out, n) : n;
    if (blind && (n == 0 || (n > 0 && !uuid))) {
        n = RC_IO; /* S1: what cannot be seen is not absent; but whom we see is there (S2) */
    }
    if (n < 0) {
        free(*out);
        *out = NULL;
    }
    return n;
}

int qemu_scan(struct qemu **out)
{
    return qemu_scan_in("/proc", NULL, out);
}

void qemu_set_likely_name(const char *name)
{
    (void)snprintf(likely_pid_file, sizeof likely_pid_file, RUN_DIR "/%s.pid", name);
}

/* libvirt's pid file can show that a VM is here, but never that it is not (S1). */
static bool get_by_pid_file(const char *uuid, struct qemu *out)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char process[40];

    if (likely_pid_file[0] == '\0' || slurp(AT_FDCWD, likely_pid_file, &b) < 0) {
        return false;
    }
    out->pid = (pid_t)strtol((const char *)b.data, NULL, 10);
    (void)snprintf(process, sizeof process, "/proc/%d", (int)out->pid);
    return look(AT_FDCWD, process, &b, out) == 1 && !out->exits && strcmp(out->uuid, uuid) == 0;
}

int qemu_get(const char *uuid, struct qemu *out)
{
    const long until = monotonic_ms() + BLIND_MS;
    struct qemu *list, likely;
    int n;

    if (get_by_pid_file(uuid, &likely)) {
        *out = likely;
        return 1;
    }
    /* Another VM's QEMU can be unidentifiable for a moment while it exits. */
    while ((n = qemu_scan_in("/proc", uuid, &list)) == RC_IO && monotonic_ms() < until) {
        ocf_sleep_ms(BLIND_POLL_MS);
    }
    if (n > 0) {
        *out = list[0];
        free(list);
    }
    return n > 0 ? 1 : n;
}

int qemu_find(const char *uuid)
{
    struct qemu q;
    int n = qemu_get(uuid, &q);

    return n > 0 ? q.pid : n;
}

/* libvirt gives QEMU a /dev of its own: a device there is another file, with the same number. */
static bool is_same(const struct stat *a, const struct stat *b)
{
    return S_ISBLK(a->st_mode) ? S_ISBLK(b->st_mode) && a->st_rdev == b->st_rdev
                               : a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

#define CLOSE_TO_EXIT_MS 2000

int qemu_has_open(pid_t pid, const struct stat *file)
{
    char path[64];
    struct dirent *de;
    struct stat st;
    AUTO_CLOSEDIR DIR *d = NULL;
    int found = 0;

    (void)snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    d = opendir(path);
    while (d && !found && (de = readdir(d))) {
        found = fstatat(dirfd(d), de->d_name, &st, 0) == 0 && is_same(file, &st);
    }
    return found;
}

bool qemu_runs_without_file(pid_t pid, const struct stat *file)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    struct qemu q;
    char process[40];

    (void)snprintf(process, sizeof process, "/proc/%d", (int)pid);
    if (qemu_has_open(pid, file) != 0 || look(AT_FDCWD, process, &b, &q) != 1 ||
        qemu_wait_end(q.uuid, CLOSE_TO_EXIT_MS) != pid) {
        return false;
    }
    return look(AT_FDCWD, process, &b, &q) == 1 && !q.exits;
}

int qemu_with_file(const char *path, struct qemu *out)
{
    struct stat file;
    struct qemu *list;
    int n, found = 0;

    if (stat(path, &file) < 0 || (n = qemu_scan(&list)) < 0) {
        return RC_IO;
    }
    for (int i = 0; i < n && !found; i++) {
        *out = list[i];
        found = qemu_has_open(list[i].pid, &file);
    }
    free(list);
    return found;
}

time_t qemu_began(pid_t pid)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    unsigned long long ticks;
    char path[64];
    AUTO_CLOSE int dir = -1;

    (void)snprintf(path, sizeof path, "/proc/%d", (int)pid);
    dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    ticks = dir >= 0 ? stat_field(dir, 22, &b) : 0; /* since the boot */
    return ticks ? ending_boot_time() + (time_t)(ticks / (unsigned long long)sysconf(_SC_CLK_TCK)) : 0;
}

unsigned long long qemu_memory(pid_t pid)
{
    static const char *const keys[] = {"\nVmRSS:", "\nVmSwap:", "\nHugetlbPages:"};
    unsigned long long kib = 0;
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    if (slurp(AT_FDCWD, path, &b) == 0) {
        for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
            const char *at = strstr((const char *)b.data, keys[i]);

            kib += at != NULL ? strtoull(at + strlen(keys[i]), NULL, 10) : 0;
        }
    }
    return kib * 1024;
}

int qemu_user(pid_t pid, uid_t *uid, gid_t *gid)
{
    const char *user = NULL, *group = NULL;
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    if (slurp(AT_FDCWD, path, &b) == 0) {
        user = strstr((const char *)b.data, "\nUid:");
        group = strstr((const char *)b.data, "\nGid:");
    }
    if (user != NULL && group != NULL && sscanf(user, " Uid: %*u %*u %*u %u", uid) == 1 &&
        sscanf(group, " Gid: %*u %*u %*u %u", gid) == 1) {
        return RC_OK;
    }
    return RC_IO;
}

int qemu_open(const char *uuid, pid_t *pid)
{
    int found = qemu_find(uuid), fd;

    *pid = found > 0 ? found : 0;
    if (found <= 0) {
        return found ? found : -1;
    }
    fd = bounded_pidfd(found);
    /* The number may have gone to another process between the look and the open. */
    if (fd >= 0 && qemu_find(uuid) != found) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

int qemu_wait_end(const char *uuid, long ms)
{
    long until = monotonic_ms() + ms;

    for (;;) {
        long left = until - monotonic_ms();
        pid_t pid;
        AUTO_CLOSE int fd = qemu_open(uuid, &pid);
        struct pollfd p = {fd, POLLIN, 0};
        int n;

        if (fd < -1) {
            return fd;
        }
        if (pid == 0) {
            return 0;
        }
        if (left <= 0) {
            return pid;
        }
        if (fd < 0) {
            ocf_sleep_ms(5);
            continue;
        }
        n = poll(&p, 1, (int)left);
        if (n < 0 && errno == EINTR && bounded_cancelled()) {
            until = 0;
        }
        if (n == 0) {
            return pid; /* whatever is left of it in /proc */
        }
        ocf_sleep_ms(1); /* dead to a pidfd and still in /proc: let its parent reap it */
    }
}

bool qemu_signal_opened(int pidfd, int sig)
{
    return syscall(SYS_pidfd_send_signal, pidfd, sig, NULL, 0u) == 0 || errno == ESRCH;
}

void qemu_signal(const char *uuid, int sig)
{
    pid_t pid;
    AUTO_CLOSE int fd = qemu_open(uuid, &pid);

    if (fd >= 0) {
        (void)qemu_signal_opened(fd, sig);
    }
}

/* ---- libvirt's log of a QEMU process ---- */

#define LOG_MAX        (16u << 20) /* virtlogd begins another one after 2 MiB */
#define SIGNAL_DELAY_S 2
#define SHUT           ": shutting down, reason="
#define HEARD_S        600 /* what a guest may take to shut down once it was asked to */

static bool line_has(const char *line, size_t len, const char *what)
{
    return memmem(line, len, what, strlen(what)) != NULL;
}

static bool line_ends(const char *line, size_t len, const char *with)
{
    size_t n = strlen(with);

    return len >= n && memcmp(line + len - n, with, n) == 0;
}

/* The last line of text[0..*len), which is then cut off; its length in *line_len. */
static const char *take_last(const char *text, size_t *len, size_t *line_len)
{
    const char *nl = memrchr(text, '\n', *len), *line = nl != NULL ? nl + 1 : text;

    *line_len = (size_t)(text + *len - line);
    *len = nl != NULL ? (size_t)(nl - text) : 0;
    return line;
}

/* Returns the time at the start of a line of libvirt ("DATE TIME") or QEMU ("DATETTIME"), or 0. */
static time_t line_time(const char *line)
{
    struct tm t = {0};
    const char *rest = strptime(line, "%Y-%m-%d", &t);

    return rest != NULL && *rest != '\0' && strptime(rest + 1, "%H:%M:%S", &t) != NULL ? timegm(&t) : 0;
}

static bool line_gives_reason(const char *line, size_t len, const char *reason)
{
    const char *said = memmem(line, len, SHUT, strlen(SHUT));

    return said != NULL && (size_t)(line + len - said) == strlen(SHUT) + strlen(reason) &&
           line_ends(line, len, reason);
}

/* Returns true if the log ends with libvirt's reason and QEMU's immediate response to the signal that
 * follows. Without that response, libvirtd may have died before it sent the signal, and the guest ran on.
 * If it died, the next libvirtd may have sent the signal. That one first logs "crashed" because it cannot
 * reach the monitor, so it has not resumed the guest (S7). */
static bool ends_with_reason_and_exit(const char *log, size_t left, const char *reason)
{
    size_t exit_len, shut_len;
    const char *exit_line = take_last(log, &left, &exit_len), *shut_line = take_last(log, &left, &shut_len);

    if (strcmp(reason, "crashed") != 0 && line_gives_reason(shut_line, shut_len, "crashed")) {
        shut_line = take_last(log, &left, &shut_len);
    }
    return line_has(exit_line, exit_len, "terminating on signal") &&
           line_gives_reason(shut_line, shut_len, reason) &&
           line_time(exit_line) - line_time(shut_line) <= SIGNAL_DELAY_S;
}

bool ending_reason_is(const char *log, const char *reason)
{
    size_t left = strlen(log), len;

    if (left > 0 && log[left - 1] == '\n') {
        left--;
    }
    if (ends_with_reason_and_exit(log, left, reason)) {
        return true;
    }
    while (left > 0) {
        const char *line = take_last(log, &left, &len);

        /* If libvirtd dies while it stops QEMU, the next one logs a second reason when it finds QEMU gone. */
        if (line_has(line, len, SHUT)) { /* QEMU may have had a word after it */
            return line_gives_reason(line, len, reason) || ends_with_reason_and_exit(log, left, reason);
        }
        if (line_has(line, len, ": starting up libvirt")) {
            break;
        }
    }
    return false;
}

time_t ending_life_began(const char *log)
{
    size_t left = strlen(log), len;

    while (left > 0) {
        const char *line = take_last(log, &left, &len), *rest;
        struct tm t = {0};

        if (line_has(line, len, ": starting up libvirt")) {
            rest = strptime(line, "%Y-%m-%d %H:%M:%S", &t); /* .882+0000: it is always UTC */
            return rest != NULL && strspn(rest, ".0123456789") == 4 &&
                           strncmp(rest + 4, "+0000: starting", 15) == 0
                       ? timegm(&t)
                       : 0;
        }
    }
    return 0;
}

/* libvirt writes QEMU's arguments there, each option on a line of its own: "-uuid UUID \". */
bool ending_uuid(const char *log, char uuid[QEMU_UUID_SIZE])
{
    size_t left = strlen(log), len;

    while (left > 0) {
        const char *line = take_last(log, &left, &len);
        char word[QEMU_UUID_SIZE] = "";

        if (line_has(line, len, ": starting up libvirt")) {
            return false;
        }
        if (len >= 6 + sizeof word - 1 && strncmp(line, "-uuid ", 6) == 0) {
            memcpy(word, line + 6, sizeof word - 1);
            return qemu_uuid(word, uuid);
        }
    }
    return false;
}

bool ending_was_ordered(const char *note, time_t noted, time_t began, time_t ended)
{
    return strstr(note, "(stop)") != NULL && noted >= began && ended - noted <= HEARD_S;
}

bool ending_tail(const char *name, char *out, size_t size, time_t *when)
{
    char path[512];
    struct stat st;
    ssize_t n = -1;
    AUTO_CLOSE int fd = -1;

    if (strchr(name, '/') != NULL ||
        snprintf(path, sizeof path, QEMU_LOG_DIR "/%s.log", name) >= (int)sizeof path) {
        return false;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
        off_t at = st.st_size > (off_t)size - 1 ? st.st_size - (off_t)size + 1 : 0;

        n = pread(fd, out, size - 1, at);
        *when = st.st_mtime;
    }
    out[n > 0 ? n : 0] = '\0';
    return n > 0;
}

bool ending_was(const char *name, const char *reason, time_t since)
{
    char log[4096];
    time_t when;

    return ending_tail(name, log, sizeof log, &when) && when >= since && ending_reason_is(log, reason);
}

/* libvirt's file of an active domain: its <domain> begins with the name and the UUID. */
static bool status_uuid(const char *xml, char uuid[QEMU_UUID_SIZE])
{
    const char *at = strstr(xml, "<domain ");
    char word[QEMU_UUID_SIZE];

    at = at != NULL ? strstr(at, "<uuid>") : NULL;
    return at != NULL && sscanf(at, "<uuid>%36s", word) == 1 && qemu_uuid(word, uuid);
}

static bool uuid_in(const char *path, bool (*find)(const char *, char *), char uuid[QEMU_UUID_SIZE])
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;

    return files_read(path, LOG_MAX, &text, NULL) == RC_OK && find((const char *)text.data, uuid);
}

bool ending_whose(const char *root, const char *name, char uuid[QEMU_UUID_SIZE])
{
    static const char *const older[] = {"", ".0", ".1", ".2"}; /* virtlogd's, and logrotate's */
    char path[PATH_MAX];
    bool found = snprintf(path, sizeof path, "%s" RUN_DIR "/%s.xml", root, name) < (int)sizeof path &&
                 uuid_in(path, status_uuid, uuid);

    for (size_t i = 0; !found && i < sizeof older / sizeof *older; i++) {
        found = snprintf(path, sizeof path, "%s" QEMU_LOG_DIR "/%s.log%s", root, name, older[i]) <
                    (int)sizeof path &&
                uuid_in(path, ending_uuid, uuid);
    }
    return found;
}

time_t ending_boot_time(void)
{
    return time(NULL) - clock_ms(CLOCK_BOOTTIME) / 1000;
}
