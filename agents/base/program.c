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
#include "common/clock.h"
#include "common/process.h"
#include "common/rc.h"
#include "common/units.h"

#define STDERR_MAX       4096
#define EXIT_NOT_FOUND   127 /* the shell's "command not found" status */
#define ARGS_MAX         24
#define PROGRESS_POLL_MS 500

static int held = -1;

int program_inherit_fd(int fd)
{
    int before = held;

    held = fd;
    return before;
}

static int fail_to_start(const char *program, int error, struct err *e)
{
    if (error == ENOENT) {
        return err_set(e, RC_NOT_FOUND, "program '%s' is not installed on this host", program);
    }
    return err_set(e, RC_FAILED, "cannot start '%s': %s", program, strerror(error));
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

/* Runs the program and stores its wait status. `stdout_fd` is its standard output, or PROCESS_NULL. The
 * callback is as in program_run_with_progress(), or NULL. `stderr_text` receives the start of the program's
 * standard error or, if there is a callback, its last part. Returns RC_OK, or an error if the program
 * could not be started. */
static int spawn_and_wait(const char *const *args, char *const *env, int stdout_fd,
                          bool (*on_progress)(const char *stderr_text), char stderr_text[STDERR_MAX],
                          int *status, struct err *e)
{
    /* The descriptor from program_inherit_fd() replaces standard input, which the program does not read. */
    struct process p = {.argv = args,
                        .stdio = {held >= 0 ? held : PROCESS_NULL, stdout_fd},
                        .env = env,
                        .close_other_fds = true,
                        .ignored_signal = SIGUSR1};
    int fds[2], error;
    pid_t pid = 0;

    if (pipe2(fds, O_CLOEXEC) < 0) {
        return fail_to_start(args[0], errno, e);
    }
    p.stdio[STDERR_FILENO] = fds[1];
    error = process_start(&p, &pid);
    (void)close(fds[1]);
    if (error != 0) {
        (void)close(fds[0]);
        return fail_to_start(args[0], error, e);
    }
    if (on_progress != NULL) {
        poll_program_progress(fds[0], pid, on_progress, stderr_text);
    } else {
        read_stderr(fds[0], stderr_text);
    }
    (void)close(fds[0]);
    *status = process_wait(pid);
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
        return fail_to_start(args[0], ENOENT, e);
    }
    return err_set(e, RC_FAILED, "'%s' failed: %s", args[0], last_stderr_line(said));
}

int program_run_for_exit_status(const char *const *args, char *const *env, struct err *e)
{
    char said[STDERR_MAX];
    int status = 0, rc = spawn_and_wait(args, env, PROCESS_NULL, NULL, said, &status, e);

    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? EXIT_NOT_FOUND : -1;
    }
    (void)err_set(e, RC_FAILED, "%s", last_stderr_line(said));
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

int program_run(const char *const *args, struct err *e)
{
    return run_and_check_exit_status(args, PROCESS_NULL, NULL, e);
}

static void format_first_words_of_command(const char *const *args, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (unsigned i = 0; i < 3 && args[i] != NULL && len < size; i++) {
        len += (size_t)snprintf(out + len, size - len, "%s%s", i > 0 ? " " : "", args[i]);
    }
}

static int run_with_timeout(const char *const *args, int seconds, int stdout_fd, int *code, struct err *e)
{
    char limit[16], command[256], said[STDERR_MAX];
    const char *bounded[ARGS_MAX + 1] = {"timeout", "-k1", limit};
    int64_t deadline_ms = monotonic_ms() + seconds * 1000LL;
    int status = 0, rc;

    (void)snprintf(limit, sizeof limit, "%d", seconds);
    for (unsigned i = 0; i + 3 < ARGS_MAX && args[i] != NULL; i++) {
        bounded[i + 3] = args[i];
    }
    rc = spawn_and_wait(bounded, environ, stdout_fd, NULL, said, &status, e);
    if (rc != RC_OK) {
        return rc;
    }
    if (WIFEXITED(status)) {
        *code = WEXITSTATUS(status);
    } else if (monotonic_ms() > deadline_ms) { /* timeout(1) kills itself together with the program */
        *code = PROGRAM_TIMED_OUT;
    }
    if (*code == 0) {
        return RC_OK;
    }
    if (*code == EXIT_NOT_FOUND) {
        return fail_to_start(args[0], ENOENT, e);
    }
    format_first_words_of_command(args, command, sizeof command);
    if (*code == PROGRAM_TIMED_OUT) {
        return err_set(e, RC_FAILED, "'%s' timed out after %s%s%s", command,
                       duration_text(seconds * 1000LL).text, *said ? ": " : "",
                       *said ? last_stderr_line(said) : "");
    }
    return err_set(e, RC_FAILED, "'%s' failed: %s", command, last_stderr_line(said));
}

int program_run_with_timeout(const char *const *args, int seconds, struct err *e)
{
    int status;

    return program_capture_with_timeout(args, seconds, NULL, &status, e);
}

int program_run_verbose(const char *const *args, struct err *e)
{
    return run_and_check_exit_status(args, STDERR_FILENO, NULL, e);
}

int program_run_with_progress(const char *const *args, bool (*on_progress)(const char *said), struct err *e)
{
    return run_and_check_exit_status(args, PROCESS_NULL, on_progress, e);
}

static int append_output(int fd, struct buf *out, struct err *e)
{
    char chunk[STDERR_MAX];
    ssize_t n;

    for (off_t at = 0; (n = pread(fd, chunk, sizeof chunk, at)) > 0; at += n) {
        buf_raw(out, chunk, (size_t)n);
    }
    return out->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
}

int program_capture_output(const char *const *args, struct buf *out, struct err *e)
{
    AUTO_CLOSE int fd = memfd_create(args[0], MFD_CLOEXEC);
    int rc;

    if (fd < 0) {
        return fail_to_start(args[0], errno, e);
    }
    rc = run_and_check_exit_status(args, fd, NULL, e);
    return rc == RC_OK ? append_output(fd, out, e) : rc;
}

int program_capture_with_timeout(const char *const *args, int seconds, struct buf *out, int *status,
                                 struct err *e)
{
    AUTO_CLOSE int fd = -1;
    int rc;

    *status = -1;
    if (out == NULL) {
        return run_with_timeout(args, seconds, PROCESS_NULL, status, e);
    }
    fd = memfd_create(args[0], MFD_CLOEXEC);
    if (fd < 0) {
        return fail_to_start(args[0], errno, e);
    }
    rc = run_with_timeout(args, seconds, fd, status, e);
    return rc == RC_OK ? append_output(fd, out, e) : rc;
}
