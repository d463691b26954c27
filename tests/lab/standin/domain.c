/*
 * domain.c - a stand-in VM's process, its locks, and the files that libvirt keeps about it.
 *
 * Besides QEMU's image locks, a running VM holds a lock on running/UUID, which all hosts share. The kernel
 * releases it when the process dies, so a refused lock proves that the VM runs twice, however briefly.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "daemon.h"

#define RUN_DIR "/run/libvirt/qemu"
#define HOOK    "/etc/libvirt/hooks/qemu.d/clusterd"

/* The file descriptors of lab-qemu. */
#define RUN_LOCK_FD    3
#define FIRST_IMAGE_FD 4

/* The bytes of an image that QEMU locks. */
enum { USES_READ = 100, USES_WRITE = 101, FORBIDS_WRITE = 201 };

GHashTable *domains;
static GCond ended;
static int watched, record_fd;
static unsigned last_id;
static char *boot_id;

/* ---- files ---- */

/* One line for the auditor (lablib/auditor.py). */
static void record(const struct domain *d, const char *what)
{
    g_autofree char *line = g_strdup_printf("%.6f %s %s %d %s %s %s\n", (double)g_get_real_time() / 1e6,
                                            g_get_host_name(), boot_id, d->pid, d->uuid, d->name, what);

    if (write(record_fd, line, strlen(line)) != (ssize_t)strlen(line)) {
        g_error("cannot write the auditor's record: %s", g_strerror(errno));
    }
}

static char *log_path(const struct domain *d)
{
    return g_strdup_printf("/var/log/libvirt/qemu/%s.log", d->name);
}

static void write_log(const struct domain *d, const char *text, const char *detail)
{
    g_autofree char *path = log_path(d);
    g_autoptr(GDateTime) now = g_date_time_new_now_utc();
    g_autofree char *time = g_date_time_format(now, "%F %T");
    AUTO_CLOSE int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

    (void)dprintf(fd, "%s.%03d+0000: %s%s\n", time, g_date_time_get_microsecond(now) / 1000, text, detail);
}

static char *run_path(const struct domain *d, const char *extension)
{
    return g_strdup_printf(RUN_DIR "/%s.%s", d->name, extension);
}

/* clusterd watches this file, and a restarted daemon reads it. */
void domain_save(const struct domain *d)
{
    g_autofree char *path = run_path(d, "xml"), *temporary = run_path(d, "xml.new");
    AUTO_CLOSE int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    if (dprintf(fd, "<domstatus state='%d' reason='%d' pid='%d' id='%u'>\n%s</domstatus>\n", d->state,
                d->reason, d->pid, d->id, d->xml) < 0 ||
        rename(temporary, path) < 0) {
        g_error("cannot write %s: %s", path, g_strerror(errno));
    }
}

/* libvirt runs the hook at other moments too, at which clusterd's hook does nothing. */
static bool run_hook(const struct domain *d, const char *operation, const char *phase, GError **error)
{
    const char *argv[] = {HOOK, d->name, operation, phase, "-", NULL};
    AUTO_CLOSE int input = memfd_create("xml", MFD_CLOEXEC);
    AUTO_CLOSE int output = memfd_create("errors", MFD_CLOEXEC);
    posix_spawn_file_actions_t actions;
    char text[600] = "";
    int status = 0;
    pid_t pid;

    (void)!pwrite(input, d->xml, strlen(d->xml), 0);
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    (void)posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    g_mutex_unlock(&big_lock);
    if (posix_spawn(&pid, HOOK, &actions, NULL, (char **)(guintptr)argv, environ) == 0) {
        (void)waitpid(pid, &status, 0);
    }
    g_mutex_lock(&big_lock);
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)!pread(output, text, sizeof text - 1, 0);
    return status == 0 || FAIL(error, VIR_ERR_HOOK_SCRIPT_FAILED, "Hook script execution failed: %s", text);
}

/* ---- locks ---- */

/* The locks belong to QEMU's open files, so they end with QEMU and survive this daemon. */
static int borrow_fd(const struct domain *d, unsigned fd)
{
    return (int)syscall(SYS_pidfd_getfd, d->pidfd, fd, 0);
}

/* Returns the type of the conflicting lock for F_OFD_GETLK, or -1 on failure. */
static int lock_byte(int fd, int command, short type, off_t byte)
{
    struct flock l = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

    return fcntl(fd, command, &l) < 0 ? -1 : l.l_type;
}

void domain_unlock_images(const struct domain *d)
{
    for (unsigned i = 0; i < d->images->len; i++) {
        AUTO_CLOSE int fd = borrow_fd(d, FIRST_IMAGE_FD + i);

        (void)lock_byte(fd, F_OFD_SETLK, F_UNLCK, USES_WRITE);
        (void)lock_byte(fd, F_OFD_SETLK, F_UNLCK, FORBIDS_WRITE);
    }
}

static bool lock_images(const struct domain *d, GError **error)
{
    for (unsigned i = 0; i < d->images->len; i++) {
        AUTO_CLOSE int fd = borrow_fd(d, FIRST_IMAGE_FD + i);

        if (fd < 0) {
            return FAIL(error, VIR_ERR_OPERATION_INVALID,
                        "Requested operation is not valid: domain is not running");
        }
        (void)lock_byte(fd, F_OFD_SETLK, F_RDLCK, USES_READ);
        (void)lock_byte(fd, F_OFD_SETLK, F_RDLCK, USES_WRITE);
        (void)lock_byte(fd, F_OFD_SETLK, F_RDLCK, FORBIDS_WRITE);
        if (lock_byte(fd, F_OFD_GETLK, F_WRLCK, FORBIDS_WRITE) != F_UNLCK ||
            lock_byte(fd, F_OFD_GETLK, F_WRLCK, USES_WRITE) != F_UNLCK) {
            domain_unlock_images(d);
            record(d, "lock-refused");
            return FAIL(
                error, VIR_ERR_INTERNAL_ERROR,
                "internal error: process exited while connecting to monitor: Failed to get \"write\" lock\n"
                "Is another process using the image [%s]?",
                (char *)d->images->pdata[i]);
        }
    }
    return true;
}

/* ---- states ---- */

static void set_state(struct domain *d, int state, int reason)
{
    d->state = state;
    d->reason = reason;
    domain_save(d);
}

bool domain_run(struct domain *d, int reason, GError **error)
{
    AUTO_CLOSE int fd = borrow_fd(d, RUN_LOCK_FD);

    if (!lock_images(d, error)) {
        return false;
    }
    record(d, flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK ? "two-running" : "running");
    set_state(d, VIR_DOMAIN_RUNNING, reason);
    return true;
}

void domain_pause(struct domain *d, int reason)
{
    AUTO_CLOSE int fd = borrow_fd(d, RUN_LOCK_FD);

    record(d, "stopped");
    (void)flock(fd, LOCK_UN);
    set_state(d, VIR_DOMAIN_PAUSED, reason);
}

void domain_end(struct domain *d, const char *reason)
{
    if (d->state != VIR_DOMAIN_SHUTOFF && d->end_reason == NULL) {
        d->end_reason = reason;
        (void)syscall(SYS_pidfd_send_signal, d->pidfd, SIGTERM, NULL, 0);
    }
    while (d->state != VIR_DOMAIN_SHUTOFF) {
        g_cond_wait(&ended, &big_lock);
    }
}

static void clear(void *domain)
{
    struct domain *d = domain;

    g_free(d->xml);
    g_free(d->name);
    g_free(d->uuid);
    g_ptr_array_unref(d->images);
}

void domain_release(struct domain *d)
{
    if (d != NULL) {
        g_rc_box_release_full(d, clear);
    }
}

/* ---- the process ---- */

static bool watch(struct domain *d)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = d};

    d->pidfd = (int)syscall(SYS_pidfd_open, d->pid, 0);
    (void)g_hash_table_insert(domains, d->uuid, g_rc_box_acquire(d));
    return epoll_ctl(watched, EPOLL_CTL_ADD, d->pidfd, &event) == 0;
}

static int spawn_qemu(struct domain *d, int ready_fd)
{
    g_autofree char *name = g_strdup_printf("guest=%s,debug-threads=on", d->name), *log = log_path(d);
    g_autofree char *run_lock = g_strdup_printf(STANDIN_DIR "/running/%s", d->uuid);
    const char *argv[] = {"/usr/bin/qemu-system-x86_64", "-name", name, "-uuid", d->uuid, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t term;
    int rc;

    (void)sigemptyset(&term);
    (void)sigaddset(&term, SIGTERM);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setsigmask(&attributes, &term);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSID);
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, ready_fd, STDIN_FILENO);
    (void)posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, log, O_WRONLY | O_APPEND, 0);
    (void)posix_spawn_file_actions_addopen(&actions, RUN_LOCK_FD, run_lock, O_RDWR | O_CREAT, 0600);
    for (unsigned i = 0; i < d->images->len; i++) {
        (void)posix_spawn_file_actions_addopen(&actions, FIRST_IMAGE_FD + (int)i, d->images->pdata[i], O_RDWR,
                                               0);
    }
    rc = posix_spawn(&d->pid, STANDIN_DIR "/lab-qemu", &actions, &attributes, (char **)(guintptr)argv,
                     environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    return rc;
}

static bool launch(struct domain *d, GError **error)
{
    g_autofree char *pid_file = run_path(d, "pid");
    char text[16];
    int ready[2], rc;

    if (g_hash_table_contains(domains, d->uuid)) {
        return FAIL(error, VIR_ERR_OPERATION_INVALID,
                    "Requested operation is not valid: domain '%s' is already active", d->name);
    }
    if (pipe2(ready, O_CLOEXEC) < 0) {
        return FAIL(error, VIR_ERR_SYSTEM_ERROR, "Unable to create a pipe: %s", g_strerror(errno));
    }
    write_log(d, "starting up libvirt (stand-in)\n-uuid ", d->uuid);
    rc = spawn_qemu(d, ready[1]);
    (void)close(ready[1]);
    (void)!read(ready[0], text, 1);
    (void)close(ready[0]);
    if (rc != 0) {
        write_log(d, "shutting down, reason=", "failed");
        return FAIL(error, VIR_ERR_SYSTEM_ERROR, "Cannot access storage file or start QEMU: %s",
                    g_strerror(rc));
    }
    if (!watch(d)) {
        g_error("cannot watch process %d: %s", d->pid, g_strerror(errno));
    }
    (void)g_snprintf(text, sizeof text, "%d", d->pid);
    (void)g_file_set_contents_full(pid_file, text, -1, G_FILE_SET_CONTENTS_NONE, 0644, NULL);
    return true;
}

struct domain *domain_start(const char *xml, bool incoming, GError **error)
{
    struct domain *d = g_rc_box_new0(struct domain);

    d->id = ++last_id;
    if (definition_read(d, xml, error) && (!incoming || run_hook(d, "migrate", "begin", error)) &&
        run_hook(d, "prepare", "begin", error) && launch(d, error)) {
        record(d, incoming ? "incoming" : "started");
        set_state(d, VIR_DOMAIN_PAUSED,
                  incoming ? VIR_DOMAIN_PAUSED_MIGRATION : VIR_DOMAIN_PAUSED_STARTING_UP);
        if (incoming || domain_run(d, VIR_DOMAIN_RUNNING_BOOTED, error)) {
            return d;
        }
        domain_end(d, "failed");
    }
    domain_release(d);
    return NULL;
}

static void handle_exit(struct domain *d)
{
    g_autofree char *status_file = run_path(d, "xml"), *pid_file = run_path(d, "pid");
    int status = 0;
    bool clean = waitpid(d->pid, &status, WNOHANG) > 0 && WIFEXITED(status);

    write_log(d, "shutting down, reason=",
              d->end_reason != NULL ? d->end_reason
              : clean               ? "shutdown"
                                    : "crashed");
    record(d, "gone");
    (void)g_hash_table_remove(domains, d->uuid);
    (void)close(d->pidfd);
    d->pidfd = -1;
    d->state = VIR_DOMAIN_SHUTOFF;
    (void)unlink(pid_file);
    (void)unlink(status_file);
    g_cond_broadcast(&ended);
    (void)run_hook(d, "release", "end", NULL);
    domain_release(d);
}

void domains_watch(void)
{
    for (;;) {
        struct epoll_event event;

        if (epoll_wait(watched, &event, 1, -1) == 1) {
            g_mutex_lock(&big_lock);
            handle_exit(event.data.ptr);
            g_mutex_unlock(&big_lock);
        }
    }
}

/* Takes over a domain of the previous daemon. Either end of an interrupted migration stays paused. */
static void reconnect(const char *status_file)
{
    g_autofree char *text = NULL;
    struct domain *d = g_rc_box_new0(struct domain);
    char *end = g_file_get_contents(status_file, &text, NULL, NULL) ? strstr(text, "</domstatus>") : NULL;
    int start = 0;

    /* NOLINTNEXTLINE(cert-err34-c): domain_save() wrote these numbers */
    if (end == NULL || sscanf(text, "<domstatus state='%d' reason='%d' pid='%d' id='%u'>%n", &d->state,
                              &d->reason, &d->pid, &d->id, &start) != 4) {
        g_error("cannot read %s", status_file);
    }
    *end = '\0';
    last_id = MAX(last_id, d->id);
    (void)definition_read(d, text + start, NULL);
    if (!watch(d)) {
        handle_exit(d);
    }
    domain_release(d);
}

void domains_init(void)
{
    glob_t files;

    domains = g_hash_table_new(g_str_hash, g_str_equal);
    watched = epoll_create1(EPOLL_CLOEXEC);
    record_fd = open(STANDIN_DIR "/record", O_WRONLY | O_APPEND | O_CLOEXEC);
    if (record_fd < 0 || g_mkdir_with_parents(RUN_DIR, 0755) < 0 ||
        !g_file_get_contents("/proc/sys/kernel/random/boot_id", &boot_id, NULL, NULL)) {
        g_error("this is not a stand-in host of the lab: %s", g_strerror(errno));
    }
    (void)g_strchomp(boot_id);
    g_mutex_lock(&big_lock);
    if (glob(RUN_DIR "/*.xml", 0, NULL, &files) == 0) {
        for (size_t i = 0; i < files.gl_pathc; i++) {
            reconnect(files.gl_pathv[i]);
        }
        globfree(&files);
    }
    g_mutex_unlock(&big_lock);
}
