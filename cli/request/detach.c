#include "request/detach.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file_io.h"
#include "common/process.h"
#include "request/client.h"

#define INTERRUPT SIGUSR1 /* not SIGINT, which is ignored while a helper program runs */
#define POLL_MS   500

enum channel { OUTPUT, ERRORS, RESULT, CHANNELS };

/* The ends of the channels; -1 if closed. There is no ERRORS if both streams go to the same file. */
struct channels {
    int parent[CHANNELS], child[CHANNELS];
};

static bool is_same_file(int a, int b)
{
    struct stat x, y;

    return fstat(a, &x) == 0 && fstat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Progress is drawn differently on a terminal, so the child must see one too. */
static bool open_channel(struct channels *all, enum channel channel, bool is_terminal)
{
    struct termios raw = {};
    int ends[2];

    cfmakeraw(&raw);
    if (is_terminal ? openpty(&ends[0], &ends[1], NULL, &raw, NULL) < 0 : pipe(ends) < 0) {
        return false;
    }
    all->parent[channel] = ends[0];
    all->child[channel] = ends[1];
    return fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0 && fcntl(ends[1], F_SETFD, FD_CLOEXEC) == 0;
}

static bool open_channels(struct channels *all)
{
    return open_channel(all, OUTPUT, isatty(STDOUT_FILENO)) && open_channel(all, RESULT, false) &&
           (is_same_file(STDOUT_FILENO, STDERR_FILENO) || open_channel(all, ERRORS, isatty(STDERR_FILENO)));
}

static void close_ends(int ends[CHANNELS])
{
    for (int i = 0; i < CHANNELS; i++) {
        if (ends[i] >= 0) {
            (void)close(ends[i]);
        }
        ends[i] = -1;
    }
}

[[noreturn]] static void run_child(struct cli *c, int (*run)(struct cli *c), struct channels *all)
{
    int rc;

    (void)setsid();
    (void)signal(SIGPIPE, SIG_IGN);
    close_ends(all->parent);
    if (dup2(all->child[OUTPUT], STDOUT_FILENO) < 0 ||
        dup2(all->child[all->child[ERRORS] >= 0 ? ERRORS : OUTPUT], STDERR_FILENO) < 0 ||
        freopen("/dev/null", "r", stdin) == NULL) {
        _exit(EXIT_FAILURE);
    }
    rc = run(c);
    client_rest(c);
    (void)fflush(NULL);
    (void)file_write_all(all->child[RESULT], &rc, sizeof rc);
    exit(EXIT_SUCCESS);
}

/* Copies what the child has written so far, and stops polling the channel at its end. */
static void relay(struct pollfd *from, int to)
{
    char data[4096];
    ssize_t n;

    while ((n = read(from->fd, data, sizeof data)) > 0) {
        (void)file_write_all(to, data, (size_t)n);
    }
    if (n == 0 || errno != EAGAIN) {
        from->fd = -1;
    }
}

/* Returns false after Ctrl-C. The output may not end, because a helper program may leave a process
 * behind. */
static bool relay_until_result(const int ends[CHANNELS])
{
    struct pollfd fds[CHANNELS];

    for (int i = 0; i < CHANNELS; i++) {
        fds[i] = (struct pollfd){.fd = ends[i], .events = POLLIN};
    }
    while (fds[RESULT].revents == 0 && !client_was_interrupted()) {
        (void)poll(fds, CHANNELS, POLL_MS);
        relay(&fds[ERRORS], STDERR_FILENO);
        relay(&fds[OUTPUT], STDOUT_FILENO);
    }
    return fds[RESULT].revents != 0;
}

static int follow_child(struct cli *c, pid_t pid, const int ends[CHANNELS], const char *work)
{
    int rc;

    if (!relay_until_result(ends)) {
        (void)kill(pid, INTERRUPT);
        if (isatty(STDERR_FILENO)) {
            (void)fputc('\n', stderr); /* after the progress line */
        }
        return cli_refuse(
            c, RC_TIMED_OUT,
            cli_format("to see or cancel it: clusterctl ops list; without quorum: kill -- -%d", (int)pid)
                .text,
            "interrupted; the %s continues", work);
    }
    (void)process_wait(pid);
    if (read(ends[RESULT], &rc, sizeof rc) != sizeof rc) {
        return cli_refuse(c, RC_FAILED, "see its result: clusterctl ops list --all",
                          "the process that follows the %s was killed", work);
    }
    return rc;
}

int detach_run(struct cli *c, int (*run)(struct cli *c), const char *work)
{
    struct channels all = {{-1, -1, -1}, {-1, -1, -1}};
    pid_t pid;
    int rc;

    client_rest(c);
    client_catch_signal(SIGINT);
    client_catch_signal(INTERRUPT);
    (void)fflush(NULL);
    pid = open_channels(&all) ? fork() : -1;
    if (pid == 0) {
        run_child(c, run, &all);
    }
    rc = pid < 0 ? cli_refuse(c, RC_FAILED, NULL, "cannot start the %s: %s", work, strerror(errno)) : 0;
    close_ends(all.child);
    rc = rc != 0 ? rc : follow_child(c, pid, all.parent, work);
    close_ends(all.parent);
    return rc;
}

void detach_interrupt_self(void)
{
    (void)raise(INTERRUPT);
}
