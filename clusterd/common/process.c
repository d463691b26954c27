#include "common/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/wait.h>

#define FIRST_OTHER_FD 3

/* Copies the descriptors first, because one may have the number that another is to get. */
static bool redirect_stdio(const int stdio[3])
{
    int copy[3];

    for (int i = 0; i < 3; i++) {
        int fd = stdio[i] == PROCESS_NULL ? open("/dev/null", O_RDWR | O_CLOEXEC) : stdio[i];

        copy[i] = fcntl(fd, F_DUPFD_CLOEXEC, FIRST_OTHER_FD);
        if (copy[i] < 0 && fd != i) { /* our own stream may be closed, and then stays so */
            return false;
        }
    }
    for (int i = 0; i < 3; i++) {
        if (copy[i] >= 0 && dup2(copy[i], i) < 0) {
            return false;
        }
    }
    return true;
}

static bool close_other_fds(unsigned except)
{
    return (except == FIRST_OTHER_FD || close_range(FIRST_OTHER_FD, except - 1, 0) == 0) &&
           close_range(except + 1, ~0U, 0) == 0;
}

static void set_signals(const struct process *p)
{
    sigset_t none;

    (void)signal(SIGPIPE, SIG_DFL);
    if (p->default_signal != 0) {
        (void)signal(p->default_signal, SIG_DFL);
    }
    if (p->ignored_signal != 0) {
        (void)signal(p->ignored_signal, SIG_IGN);
    }
    if (p->unblock_signals) {
        (void)sigemptyset(&none);
        (void)sigprocmask(SIG_SETMASK, &none, NULL);
    }
}

/* Runs in the child. A successful exec closes `report`; otherwise it carries errno. */
[[noreturn]] static void execute(const struct process *p, int report)
{
    int error;

    if (report < FIRST_OTHER_FD) {
        report = fcntl(report, F_DUPFD_CLOEXEC, FIRST_OTHER_FD);
    }
    set_signals(p);
    if (redirect_stdio(p->stdio) && (!p->new_session || setsid() >= 0) &&
        (!p->close_other_fds || close_other_fds((unsigned)report))) {
        (void)execvpe(p->argv[0], (char *const *)(uintptr_t)p->argv, p->env != NULL ? p->env : environ);
    }
    error = errno;
    _exit(write(report, &error, sizeof error) < 0 ? 126 : 127);
}

/* posix_spawn() cannot make a program ignore a signal. */
int process_start(const struct process *p, pid_t *pid)
{
    int report[2], error = 0;
    pid_t child;

    if (pipe2(report, O_CLOEXEC) != 0) {
        return errno;
    }
    child = fork();
    if (child == 0) {
        execute(p, report[1]);
    }
    if (child < 0) {
        error = errno;
    }
    (void)close(report[1]);
    while (read(report[0], &error, sizeof error) < 0 && errno == EINTR) {
    }
    (void)close(report[0]);
    if (error == 0) {
        *pid = child;
    } else if (child > 0) {
        (void)process_wait(child);
    }
    return error;
}

int process_wait(pid_t pid)
{
    int status = -1;

    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

bool process_succeeds(const struct process *p)
{
    pid_t pid = 0;

    return process_start(p, &pid) == 0 && process_wait(pid) == 0;
}

int process_run_on_terminal(const char *const *argv, int *wait_status)
{
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    const struct process p = {.argv = argv, .stdio = PROCESS_OUR_STDIO, .default_signal = SIGINT};
    struct sigaction old;
    pid_t pid = 0;
    int error;

    (void)sigaction(SIGINT, &ignore, &old);
    error = process_start(&p, &pid);
    *wait_status = process_wait(pid);
    (void)sigaction(SIGINT, &old, NULL);
    return error;
}

int process_input_file(const void *data, size_t len)
{
    int fd = memfd_create("input", MFD_CLOEXEC);

    if (fd >= 0 && pwrite(fd, data, len, 0) != (ssize_t)len) {
        (void)close(fd);
        errno = ENOMEM;
        return -1;
    }
    return fd;
}
