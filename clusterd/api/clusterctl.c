#include "api/clusterctl.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/ipc.h"
#include "common/process.h"
#include "common/rc.h"

static int read_output(int fd, unsigned timeout_s, GString *output, struct err *err)
{
    const int64_t deadline_ms = monotonic_ms() + timeout_s * INT64_C(1000);
    char piece[16384];
    ssize_t n = 1;

    while (n > 0) {
        const int64_t left_ms = deadline_ms - monotonic_ms();

        if (left_ms <= 0 || poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)left_ms) == 0) {
            (void)err_set(err, RC_TIMED_OUT, "the command did not finish within %u s", timeout_s);
            err_hint(err, "it may still be carried out; check with: GET /v1/operations");
            return RC_TIMED_OUT;
        }
        n = read(fd, piece, sizeof piece);
        g_string_append_len(output, piece, MAX(n, 0));
        if (output->len > CLUSTERCTL_OUTPUT_MIB << 20) {
            (void)err_set(err, RC_USAGE, "the reply is larger than %d MiB", CLUSTERCTL_OUTPUT_MIB);
            err_hint(err, "request less data, for example with a later 'since'");
            return RC_USAGE;
        }
    }
    return 0;
}

/* Returns 0 or an errno value. */
static int start(const struct clusterctl_call *call, int output, pid_t *pid)
{
    g_auto(GStrv) environment = g_environ_setenv(g_get_environ(), IPC_TOKEN_VARIABLE, call->token, TRUE);
    AUTO_CLOSE int input =
        call->input != NULL ? process_input_file(call->input->str, call->input->len) : PROCESS_NULL;

    return process_start(&(struct process){.argv = call->argv,
                                           .stdio = {input, output, PROCESS_NULL},
                                           .env = environment,
                                           .new_session = true,
                                           .close_other_fds = true,
                                           .unblock_signals = true},
                         pid);
}

int clusterctl_run(const struct clusterctl_call *call, GString *output, struct err *err)
{
    int ends[2] = {-1, -1}, status, rc;
    const int pipe_error = pipe2(ends, O_CLOEXEC) == 0 ? 0 : errno;
    AUTO_CLOSE int read_end = ends[0];
    pid_t pid = 0;
    const int error = pipe_error != 0 ? pipe_error : start(call, ends[1], &pid);

    cleanup_close(&ends[1]);
    if (error != 0) {
        return err_set(err, RC_IO, "cannot run clusterctl: %s", g_strerror(error));
    }
    rc = read_output(read_end, call->timeout_s, output, err);
    if (rc != 0) {
        (void)kill(-pid, SIGKILL);
    }
    status = process_wait(pid);
    if (rc == 0 && !WIFEXITED(status)) {
        return err_set(err, RC_IO, "clusterctl was terminated by signal %d", WTERMSIG(status));
    }
    return rc != 0 ? rc : WEXITSTATUS(status);
}
