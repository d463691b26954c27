#include "base/program.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "common/units.h"

#define STDERR_MAX       4096
#define EXIT_NOT_FOUND   127 /* the shell's "command not found" status */
#define TIMED_OUT        124 /* the exit status of timeout(1) */
#define ARGS_MAX         24
#define FIRST_FD         3
#define PROGRESS_POLL_MS 500

static int held = -1;

int program_inherit_fd(int fd)
{
    int before = held;

    held = fd;
    return before;
}

static void exec_child(const char *const *args, char *const *env, int stdout_fd, int stderr_fd)
{
    int null = open("/dev/null", O_RDWR);

    /* The descriptor from program_inherit_fd() replaces standard input, which the program does not read. */
    if (dup2(held >= 0 ? held : null, STDIN_FILENO) < 0 ||
        dup2(stdout_fd >= 0 ? stdout_fd : null, STDOUT_FILENO) < 0 || dup2(stderr_fd, STDERR_FILENO) < 0 ||
        close_range(FIRST_FD, ~0U, 0) < 0) {
        _exit(1);
    }
    (void)signal(SIGPIPE, SIG_DFL);
    (void)signal(SIGUSR1, SIG_IGN); /* ignore progress requests until the program installs a handler */
    (void)execvpe(args[0], (char *const *)(uintptr_t)args, env);
    _exit(EXIT_NOT_FOUND);
}

/* Reads fd until end of file, and keeps the first STDERR_MAX - 1 bytes without trailing newlines. */
static void read_stderr(int fd, char stderr_text[STDERR_MAX])
{
    char chunk[STDERR_MAX];
    size_t len = 0;
    ssize_t n;

    while ((n = read(fd, chunk, sizeof chunk)) > 0 || (n < 0 && errno == EINTR)) {
        size_t take = n < 0 ? 0 : (size_t)n < STDERR_MAX - 1 - len ? (size_t)n : STDERR_MAX - 1 - len;

        memcpy(stderr_text + len, chunk, take);
        len += take;
    }
    while (len > 0 && stderr_text[len - 1] == '\n') {
        len--;
    }
    stderr_text[len] = '\0';
}

/* Sends SIGUSR1 to request progress reports until the program closes fd, the pipe of its standard error.
 * Passes each report to the callback, and keeps the latest one in `stderr_text`. */
static void poll_program_progress(int fd, pid_t pid, bool (*on_progress)(const char *stderr_text),
                                  char stderr_text[STDERR_MAX])
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    ssize_t n = 1;

    stderr_text[0] = '\0';
    while (n != 0) {
        bool spoke = poll(&p, 1, PROGRESS_POLL_MS) > 0;

        n = spoke ? read(fd, stderr_text, STDERR_MAX - 1) : -1;
        if (n > 0) {
            stderr_text[n - (stderr_text[n - 1] == '\n')] = '\0';
        }
        (void)kill(pid, on_progress(n > 0 ? stderr_text : "") ? SIGUSR1 : SIGTERM);
        if (n > 0) {
            (void)poll(NULL, 0, PROGRESS_POLL_MS);
        }
    }
}

/* Runs the program and stores its wait status. `stdout_fd` is its standard output, or -1 for /dev/null. The
 * callback is as in program_run_with_progress(), or NULL. `stderr_text` receives the start of the program's
 * standard error or, if there is a callback, its last part. Returns RC_OK, or RC_FAILED if the program
 * could not be started. */
static int spawn_and_wait(const char *const *args, char *const *env, int stdout_fd,
                          bool (*on_progress)(const char *stderr_text), char stderr_text[STDERR_MAX],
                          int *status, struct err *e)
{
    int fds[2];
    pid_t pid;

    if (pipe2(fds, O_CLOEXEC) < 0) {
        return err_set(e, RC_FAILED, "cannot start '%s': %s", args[0], strerror(errno));
    }
    pid = fork();
    if (pid == 0) {
        exec_child(args, env, stdout_fd, fds[1]);
    }
    (void)close(fds[1]);
    if (pid < 0) {
        (void)close(fds[0]);
        return err_set(e, RC_FAILED, "cannot start '%s': %s", args[0], strerror(errno));
    }
    if (on_progress != NULL) {
        poll_program_progress(fds[0], pid, on_progress, stderr_text);
    } else {
        read_stderr(fds[0], stderr_text);
    }
    (void)close(fds[0]);
    while (waitpid(pid, status, 0) < 0 && errno == EINTR) {
    }
    return RC_OK;
}

static const char *last_stderr_line(const char *stderr_text)
{
    const char *last = strrchr(stderr_text, '\n');

    last = last != NULL ? last + 1 : stderr_text;
    last += strspn(last, " ");
    return *last ? last : "no error message";
}

static int run_and_check_exit_status(const char *const *args, int stdout_fd,
                                     bool (*on_progress)(const char *said), struct err *e)
{
    char said[STDERR_MAX];
    int status = 0, rc = spawn_and_wait(args, environ, stdout_fd, on_progress, said, &status, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        return RC_OK;
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_NOT_FOUND) {
        return err_set(e, RC_NOT_FOUND, "program '%s' is not installed on this host", args[0]);
    }
    return err_set(e, RC_FAILED, "'%s' failed: %s", args[0], last_stderr_line(said));
}

int program_run_for_exit_status(const char *const *args, char *const *env, struct err *e)
{
    char said[STDERR_MAX];
    int status = 0;

    if (spawn_and_wait(args, env, -1, NULL, said, &status, e) != RC_OK) {
        return -1;
    }
    (void)err_set(e, RC_FAILED, "%s", last_stderr_line(said));
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

int program_run(const char *const *args, struct err *e)
{
    return run_and_check_exit_status(args, -1, NULL, e);
}

static void format_first_words_of_command(const char *const *args, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (unsigned i = 0; i < 3 && args[i] != NULL && len < size; i++) {
        len += (size_t)snprintf(out + len, size - len, "%s%s", i > 0 ? " " : "", args[i]);
    }
}

int program_run_with_timeout(const char *const *args, int seconds, struct err *e)
{
    char limit[16], command[256], said[STDERR_MAX];
    const char *bounded[ARGS_MAX + 1] = {"timeout", limit};
    int status = 0, rc, code;

    (void)snprintf(limit, sizeof limit, "%d", seconds);
    for (unsigned i = 0; i + 2 < ARGS_MAX && args[i] != NULL; i++) {
        bounded[i + 2] = args[i];
    }
    rc = spawn_and_wait(bounded, environ, -1, NULL, said, &status, e);
    code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    if (rc != RC_OK || code == 0) {
        return rc;
    }
    if (code == EXIT_NOT_FOUND) {
        return err_set(e, RC_NOT_FOUND, "program '%s' is not installed on this host", args[0]);
    }
    format_first_words_of_command(args, command, sizeof command);
    if (code == TIMED_OUT) {
        return err_set(e, RC_FAILED, "'%s' timed out after %s%s%s", command,
                       duration_text(seconds * 1000LL).text, *said ? ": " : "",
                       *said ? last_stderr_line(said) : "");
    }
    return err_set(e, RC_FAILED, "'%s' failed: %s", command, last_stderr_line(said));
}

int program_run_verbose(const char *const *args, struct err *e)
{
    return run_and_check_exit_status(args, STDERR_FILENO, NULL, e);
}

int program_run_with_progress(const char *const *args, bool (*on_progress)(const char *said), struct err *e)
{
    return run_and_check_exit_status(args, -1, on_progress, e);
}

int program_capture_output(const char *const *args, struct buf *out, struct err *e)
{
    AUTO_CLOSE int fd = memfd_create(args[0], MFD_CLOEXEC);
    char chunk[STDERR_MAX];
    ssize_t n;
    int rc;

    if (fd < 0) {
        return err_set(e, RC_FAILED, "cannot start '%s': %s", args[0], strerror(errno));
    }
    rc = run_and_check_exit_status(args, fd, NULL, e);
    for (off_t at = 0; rc == RC_OK && (n = pread(fd, chunk, sizeof chunk, at)) > 0; at += n) {
        buf_raw(out, chunk, (size_t)n);
    }
    return rc == RC_OK && out->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : rc;
}
