#include "base/bounded.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file_io.h"
#include "common/units.h"

#define ASK_MAX  (4u << 20)
#define KILL_MS  50
#define PRINT_MS 300 /* to print a child's output before the deadline */

static volatile sig_atomic_t cancelled;
static volatile sig_atomic_t forward_to;
static volatile sig_atomic_t
    called_off; /* in the agent: it has a last resort, and must not use it any more */

static long silence_ms; /* 0: the action's time-out counts */
static const char *silent;

void bounded_by_silence(long ms, const char *hangs)
{
    silence_ms = ms;
    silent = hangs;
}

void bounded_by_silence_if_long(long ms, const char *hangs)
{
    if (ocf_left_ms() > ms) {
        bounded_by_silence(ms, hangs);
    }
}

bool bounded_cancelled(void)
{
    return cancelled;
}

int bounded_pidfd(pid_t pid)
{
    return (int)syscall(SYS_pidfd_open, pid, 0u); /* glibc has no wrapper before 2.36 */
}

static void on_cancel(int sig)
{
    (void)sig;
    cancelled = 1;
}

static void on_forward(int sig)
{
    (void)sig;
    if (forward_to > 0) {
        (void)kill((pid_t)forward_to, SIGTERM);
    }
}

static void on_call_off(int sig)
{
    called_off = 1;
    on_forward(sig);
}

static void handle(int sig, void (*fn)(int))
{
    struct sigaction sa;

    memset(&sa, 0, sizeof sa);
    sa.sa_handler = fn;
    sa.sa_flags = SA_RESTART;
    (void)sigaction(sig, &sa, NULL);
}

static void become_child(pid_t parent, enum bounded_late late, int out, int err)
{
    bool leave = late == BOUNDED_LEAVE;

    handle(SIGTERM, on_cancel);
    handle(SIGINT, on_cancel);
    handle(SIGPIPE, SIG_IGN); /* nobody hears one that was left behind */
    (void)dup2(out, STDOUT_FILENO);
    (void)dup2(err, STDERR_FILENO);
    if (leave) {
        (void)setpgid(0, 0); /* a kill of the agent's group must not release the lock */
    }
    (void)prctl(PR_SET_PDEATHSIG, leave ? SIGTERM : SIGKILL);
    if (getppid() != parent) {
        (void)raise(leave ? SIGTERM : SIGKILL);
    }
}

static void close_all(const int fds[4])
{
    for (int i = 0; i < 4; i++) {
        if (fds[i] >= 0) {
            (void)close(fds[i]);
        }
    }
}

/* Starts fn in a child. False with errno when that is not possible. */
static bool spawn(struct bounded_child *c, int (*fn)(void), enum bounded_late late)
{
    int fds[4] = {-1, -1, -1, -1};
    pid_t parent = getpid();

    (void)fflush(NULL);
    if (pipe2(fds, O_CLOEXEC) < 0 || pipe2(fds + 2, O_CLOEXEC) < 0 || (c->pid = fork()) < 0) {
        close_all(fds);
        return false;
    }
    if (c->pid == 0) {
        int rc;

        become_child(parent, late, fds[1], fds[3]);
        close_all(fds);
        rc = fn();
        (void)fflush(NULL);
        _exit(rc);
    }
    (void)close(fds[1]);
    (void)close(fds[3]);
    c->out = fds[0];
    c->err = fds[2];
    (void)fcntl(c->out, F_SETFL, O_NONBLOCK);
    (void)fcntl(c->err, F_SETFL, O_NONBLOCK);
    c->pidfd = bounded_pidfd(c->pid);
    if (c->pidfd < 0) { /* a kernel before 5.3, or no descriptors left */
        (void)kill(c->pid, SIGKILL);
        return false;
    }
    return true;
}

/* Takes what is there: into b, or on to our own stream when b is NULL. Closes *fd (and sets it to -1) at its
 * end. True: there was something. */
static bool take(int *fd, int to, struct buf *b)
{
    bool heard = false;
    char chunk[4096];
    ssize_t n = 0;

    while (*fd >= 0 && (n = read(*fd, chunk, sizeof chunk)) > 0) {
        heard = true;
        if (!b) {
            (void)file_write_all(to, chunk, (size_t)n);
        } else if (b->len < ASK_MAX) {
            buf_raw(b, chunk, (size_t)n);
        }
    }
    if (*fd >= 0 && (n == 0 || (errno != EAGAIN && errno != EINTR))) {
        (void)close(*fd);
        *fd = -1;
    }
    return heard;
}

/* Hears the child until `until` (monotonic_ms). True when it has ended; its status is then in *status. */
static bool hear(struct bounded_child *c, long until, struct buf *b, int *status)
{
    bool ended = false;

    while (!ended && !called_off) {
        struct pollfd p[3] = {{c->pidfd, POLLIN, 0}, {c->out, POLLIN, 0}, {c->err, POLLIN, 0}};
        long left = until - monotonic_ms();

        if (poll(p, 3, left > 0 ? (int)left : 0) == 0 && left <= 0) {
            return false;
        }
        ended = waitpid(c->pid, status, WNOHANG) == c->pid;
        if (take(&c->out, STDOUT_FILENO, b) && silence_ms > 0 && b == NULL) {
            until = monotonic_ms() + silence_ms;
        }
        (void)take(&c->err, STDERR_FILENO, NULL);
    }
    return ended;
}

static void release(struct bounded_child *c)
{
    if (c->out >= 0) {
        (void)close(c->out);
    }
    if (c->err >= 0) {
        (void)close(c->err);
    }
    (void)close(c->pidfd);
}

static int code(int status, const char *hangs)
{
    if (WIFEXITED(status)) {
        return WEXITSTATUS(status);
    }
    return ocf_fail(
        OCF_ERR_GENERIC,
        "%s: the agent's child process that accesses %s was killed by signal %d; check the system log",
        ocf_action(), hangs, WTERMSIG(status));
}

static int give_up(struct bounded_child *c, enum bounded_late late, const char *hangs, int said)
{
    long ms = silence_ms > 0 ? silence_ms : ocf_timeout_ms();
    int status;

    if (late == BOUNDED_LEAVE) {
        (void)kill(c->pid, SIGTERM);
        return said != OCF_SUCCESS
                   ? said
                   : ocf_fail(
                         OCF_ERR_GENERIC,
                         "%s: %s did not respond within %s; the request may still complete, so agent process "
                         "%d keeps waiting and blocks other actions on this resource; check or restart %s",
                         ocf_action(), hangs, duration_text(ms).text, (int)c->pid, hangs);
    }
    (void)kill(c->pid, SIGKILL);
    (void)hear(c, monotonic_ms() + KILL_MS, NULL,
               &status); /* one that hangs in the kernel outlives even this */
    return ocf_fail(OCF_ERR_GENERIC, "%s: %s did not respond within %s; check %s", ocf_action(), hangs,
                    duration_text(ms).text, hangs);
}

int bounded_run(int (*fn)(void), enum bounded_late late, const char *hangs, const struct bounded_last *last)
{
    long until = monotonic_ms() + (silence_ms > 0 ? silence_ms : ocf_left_ms());
    struct bounded_child c;
    bool ended;
    int status = 0, said = OCF_SUCCESS, rc;

    hangs = silence_ms > 0 ? silent : hangs;

    if (!spawn(&c, fn, late)) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "%s: cannot start a child process: %s; check the limits on processes and open files",
                        ocf_action(), strerror(errno));
    }
    forward_to = c.pid;
    handle(SIGTERM, last ? on_call_off : on_forward);
    handle(SIGINT, last ? on_call_off : on_forward);
    ended = hear(&c, last ? until - last->ms : until, NULL, &status);
    if (!ended && last && !called_off) {
        said = last->fn();
        ended = hear(&c, until, NULL, &status);
    }
    if (!ended && called_off) {
        said = ocf_fail(OCF_ERR_GENERIC,
                        "%s was cancelled, but agent process %d is still waiting for %s and blocks other "
                        "actions on this resource until it gets a response",
                        ocf_action(), (int)c.pid, hangs);
    }
    rc = ended ? code(status, hangs) : give_up(&c, late, hangs, said);
    release(&c);
    return rc;
}

bool bounded_begin(struct bounded_child *c, int (*fn)(void), long ms)
{
    c->until = monotonic_ms() + ms;
    return spawn(c, fn, BOUNDED_KILL);
}

int bounded_end(struct bounded_child *c, struct buf *out)
{
    int status = 0;
    bool ended = hear(c, c->until, out, &status);

    if (!ended) {
        (void)kill(c->pid, SIGKILL);
        (void)hear(c, monotonic_ms() + KILL_MS, out, &status);
    }
    release(c);
    return ended && !out->failed && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

int bounded_ask(int (*fn)(void), long ms, struct buf *out)
{
    struct bounded_child c;

    return bounded_begin(&c, fn, ms) ? bounded_end(&c, out) : -1;
}

int bounded_print(int (*fn)(void))
{
    CLEANUP(buf_fini) struct buf output = BUF_INIT;
    const int rc = bounded_ask(fn, ocf_left_ms() - PRINT_MS, &output);

    ocf_pass_on(&output);
    return rc;
}
