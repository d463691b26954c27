#include "adapters/log.h"

#include "adapters/log_writer.h"
#include "adapters/slow_call.h"
#include "common/rc.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <glob.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

#define LOG_NAME          "clusterd"
#define LOG_LINE_MAX      1024
#define LOG_BLACKBOX_SIZE (128 * 1024)
#define LOG_CLOSE_MS      2000
#define LOG_DUMP_MS       200

static struct log_writer *writer; /* of the log file or standard error; NULL with the system's log */
static struct slow_call *dump;    /* the last dump of the blackbox, or NULL */

/* Our own lines down to `priority`, the libraries' only when something is wrong. */
static void enable(int32_t target, int priority)
{
    (void)qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, LOG_NAME, (uint8_t)priority);
    (void)qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*", LOG_ERR);
    (void)qb_log_ctl(target, QB_LOG_CONF_MAX_LINE_LEN, LOG_LINE_MAX);
    (void)qb_log_ctl(target, QB_LOG_CONF_ENABLED, QB_TRUE);
}

static int syslog_open(void)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX, .sun_path = "/dev/log"};
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd >= 0 && connect(fd, (struct sockaddr *)(void *)&to, sizeof to) < 0) {
        (void)close(fd);
        fd = -1;
    }
    return fd;
}

/* syslog(3) waits where nobody reads, as it is while journald hangs on its disk: this daemon would be silent,
 * and its host be fenced (N2). A line that finds no room is lost here; the blackbox has it. */
static void syslog_write(int32_t target, struct qb_log_callsite *cs, struct timespec *when, const char *text)
{
    static int fd = -1;
    char line[LOG_LINE_MAX + 64];
    int len = snprintf(line, sizeof line, "<%d>" LOG_NAME "[%d]: %s", LOG_DAEMON | cs->priority,
                       (int)getpid(), text);

    (void)target;
    (void)when;
    for (int tries = 0; tries < 2; tries++) {
        if (fd >= 0 && (send(fd, line, (size_t)len, MSG_NOSIGNAL) >= 0 || errno == EAGAIN)) {
            return;
        }
        if (fd >= 0) {
            (void)close(fd); /* its reader has begun anew */
        }
        fd = syslog_open();
    }
}

static void file_write(int32_t target, struct qb_log_callsite *cs, struct timespec *when, const char *text)
{
    char line[LOG_LINE_MAX + 1] = "";

    qb_log_target_format(target, cs, when, text, line);
    log_writer_add(writer, line);
}

static int open_file(const char *file)
{
    int fd = open(file, O_WRONLY | O_APPEND | O_CLOEXEC); /* O_CREAT would wait on a frozen file system */

    return fd >= 0 || errno != ENOENT ? fd : open(file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
}

/* 0, or the errno of a file that cannot be opened, with nothing changed. */
static int open_target(const char *file, bool foreground, int priority)
{
    int32_t target;

    if (file[0] || (foreground && !getenv("JOURNAL_STREAM"))) {
        int fd = file[0] ? open_file(file) : fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);

        if (fd < 0 && file[0]) {
            return errno;
        }
        writer = fd >= 0 ? log_writer_new(fd) : NULL;
    }
    if (writer) {
        target = qb_log_custom_open(file_write, NULL, NULL, NULL);
        qb_log_format_set(target, "%T [%p] %b");
    } else {
        target = qb_log_custom_open(syslog_write, NULL, NULL, NULL); /* systemd's journal keeps the levels */
        qb_log_format_set(target, "%b");
    }
    (void)qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
    enable(target, priority);
    return 0;
}

/* A daemon that was killed leaves its blackbox in memory; there is only one of us on a host (host_lock). */
static void remove_old_blackboxes(void)
{
    glob_t g = {0};

    if (glob("/dev/shm/qb-" LOG_NAME "-*-blackbox-*", GLOB_NOSORT, NULL, &g) == 0) {
        for (size_t i = 0; i < g.gl_pathc; i++) {
            (void)unlink(g.gl_pathv[i]);
        }
    }
    globfree(&g);
}

void log_open(const char *file, bool foreground, int priority)
{
    int error;

    qb_log_init(LOG_NAME, LOG_DAEMON, LOG_ERR);
    (void)qb_log_filter_ctl(QB_LOG_SYSLOG, QB_LOG_FILTER_CLEAR_ALL, QB_LOG_FILTER_FILE, "*", LOG_TRACE);
    error = open_target(file, foreground, priority);
    if (error) {
        (void)open_target("", foreground, priority);
        log_error("cannot open the log file '%s': %s; logging to the system log or standard error instead",
                  file, strerror(error));
    }
    remove_old_blackboxes();
    (void)qb_log_filter_ctl(QB_LOG_BLACKBOX, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, LOG_NAME, LOG_DEBUG);
    (void)qb_log_filter_ctl(QB_LOG_BLACKBOX, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*", LOG_INFO);
    (void)qb_log_ctl(QB_LOG_BLACKBOX, QB_LOG_CONF_SIZE, LOG_BLACKBOX_SIZE);
    (void)qb_log_ctl(QB_LOG_BLACKBOX, QB_LOG_CONF_ENABLED, QB_TRUE);
}

void log_close(void)
{
    qb_log_fini();
    if (dump) {
        (void)slow_call_wait(dump, LOG_CLOSE_MS);
    }
    slow_call_free(g_steal_pointer(&dump));
    log_writer_free(g_steal_pointer(&writer), LOG_CLOSE_MS);
}

/* ---- the blackbox ---- */

struct blackbox_copy {
    char path[PATH_MAX];
    int memory; /* a file in memory that holds the blackbox; the copy closes it */
    int error;
};

static void copy_blackbox(void *ctx)
{
    struct blackbox_copy *c = ctx;
    int fd = open(c->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    ssize_t n = fd >= 0 ? 1 : -1;

    while (n > 0) {
        n = sendfile(fd, c->memory, NULL, LOG_BLACKBOX_SIZE);
    }
    c->error = n < 0 ? errno : 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    (void)close(c->memory);
}

/* Returns 0 or an errno value. */
static int start_dump(const char *path)
{
    struct blackbox_copy c = {.memory = memfd_create("blackbox", MFD_CLOEXEC)};
    char name[32];
    ssize_t n;

    if (c.memory < 0) {
        return errno;
    }
    (void)snprintf(name, sizeof name, "/proc/self/fd/%d", c.memory);
    n = qb_log_blackbox_write_to_file(name);
    if (n < 0) {
        (void)close(c.memory);
        return (int)-n;
    }
    (void)g_strlcpy(c.path, path, sizeof c.path);
    dump = slow_call_start(copy_blackbox, &c, sizeof c);
    return 0;
}

void log_dump(const char *path)
{
    const struct blackbox_copy *copy;
    int error = 0;

    if (!dump || slow_call_wait(dump, 0)) {
        slow_call_free(g_steal_pointer(&dump));
        error = start_dump(path);
    }
    copy = dump ? slow_call_wait(dump, LOG_DUMP_MS) : NULL;
    error = copy ? copy->error : error;
    if (error) {
        log_error("cannot write the blackbox (debug trace) to '%s': %s", path, strerror(error));
    } else if (!copy) {
        log_warning("still writing the blackbox (debug trace) to '%s', because the disk is slow", path);
    } else {
        log_notice("wrote the blackbox (debug trace) to '%s'; read it with qb-blackbox", path);
    }
}

/* ---- lines ---- */

void log_write(int priority, const char *fmt, ...)
{
    char text[LOG_LINE_MAX];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    /* One call site for each level, as far as libqb can tell: filters look at the file's name. */
    qb_log_from_external_source("log_write", LOG_NAME, "%s", (uint8_t)priority, (uint32_t)priority, 0, text);
}

void log_line(void *ctx, enum log_level level, const char *text)
{
    static const int priority[] = {LOG_ERR, LOG_WARNING, LOG_NOTICE, LOG_INFO, LOG_DEBUG};

    (void)ctx;
    log_write(priority[level], "%s", text);
}
