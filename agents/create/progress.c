#include "create/progress.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/ocf.h"
#include "common/clock.h"
#include "common/creation.h"
#include "common/progress_line.h"
#include "common/rc.h"

#define REPORT_MS 500
#define WATCH_MS  2000

static const int cancelling[] = {SIGINT, SIGTERM, SIGHUP};
static volatile sig_atomic_t cancelled;

static struct {
    const char *vm_name;
    char step[128];
    bool quiet;
    struct progress_line line;
    long watched_ms;
    pid_t parent;
    int (*watch)(void *ctx, struct err *e);
    void *ctx;
    struct err stopped; /* why the work must stop */
} now;

static void on_signal(int number)
{
    (void)number;
    cancelled = 1;
}

void progress_init(const char *vm_name, bool quiet, int (*watch)(void *ctx, struct err *e), void *ctx)
{
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};

    now.vm_name = vm_name;
    now.quiet = quiet;
    now.parent = getppid();
    now.watch = watch;
    now.ctx = ctx;
    now.watched_ms = monotonic_ms();
    for (size_t i = 0; i < sizeof cancelling / sizeof *cancelling; i++) {
        (void)sigaction(cancelling[i], &action, NULL);
    }
    (void)signal(SIGPIPE, SIG_IGN);
}

void progress_begin_step(const char *fmt, ...)
{
    va_list ap;

    progress_end_step();
    va_start(ap, fmt);
    (void)vsnprintf(now.step, sizeof now.step, fmt, ap);
    va_end(ap);
    if (!now.quiet) {
        progress_line_show(&now.line, "%s: %s", now.vm_name, now.step);
    }
}

bool progress_report_to_operation(double fraction)
{
    const char *fd = getenv(CREATION_PROGRESS_FD);
    static long reported_ms;

    if (fd != NULL && (monotonic_ms() - reported_ms >= REPORT_MS || fraction >= 1)) {
        (void)dprintf((int)strtol(fd, NULL, 10), "progress: %.6f\n", fraction);
        reported_ms = monotonic_ms();
    }
    return fd != NULL;
}

void progress_show(double fraction)
{
    if (!progress_report_to_operation(fraction) && !now.quiet && now.step[0] != '\0' &&
        progress_line_is_due(&now.line)) {
        progress_line_show(&now.line, "%s: %s: %.0f %%", now.vm_name, now.step, 100 * fraction);
    }
}

void progress_end_step(void)
{
    progress_line_erase(&now.line);
    now.step[0] = '\0';
}

/* A point-in-time read of a running VM blocks the signals, so they are only pending. */
static bool is_cancelled(void)
{
    sigset_t pending;

    (void)sigpending(&pending);
    for (size_t i = 0; i < sizeof cancelling / sizeof *cancelling; i++) {
        cancelled = cancelled || sigismember(&pending, cancelling[i]) == 1;
    }
    return cancelled || getppid() != now.parent;
}

int progress_check(struct err *e)
{
    if (now.stopped.rc == RC_OK && is_cancelled()) {
        (void)err_set(&now.stopped, RC_FAILED, "the command was cancelled");
    }
    if (now.stopped.rc == RC_OK && now.watch != NULL && monotonic_ms() - now.watched_ms >= WATCH_MS) {
        struct err problem = ERR_INIT;

        if (now.watch(now.ctx, &problem) != RC_OK) {
            now.stopped = problem;
        }
        now.watched_ms = monotonic_ms();
    }
    if (now.stopped.rc != RC_OK && e != NULL) {
        *e = now.stopped;
    }
    return now.stopped.rc;
}

int progress_show_and_check(double fraction, struct err *e)
{
    progress_show(fraction);
    return progress_check(e);
}

static bool on_qemu_img_report(double fraction)
{
    if (fraction >= 0) {
        progress_show(fraction);
    }
    return progress_check(NULL) == RC_OK;
}

int progress_convert_image(struct qemu_img_convert convert, struct err *e)
{
    int rc;

    convert.on_progress = on_qemu_img_report;
    rc = qemu_img_convert(&convert, e);
    return progress_check(e) != RC_OK ? now.stopped.rc : rc;
}
