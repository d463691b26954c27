#include "replica_runner.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/helper_reply.h"
#include "common/process.h"
#include "request/client.h"
#include "output/output.h"
#include "read_file.h"

#define ANSWER_MAX    (4u << 20)
#define POLL_MS       500
#define FIRST_POLL_MS 5 /* many actions take no time */

const char *replica_runner_program(const char *action)
{
    static const struct {
        const char *action, *program;
    } others[] = {
        {"backup", CLUSTERD_DISKS_PROGRAM},
        {"backups", CLUSTERD_DISKS_PROGRAM},
        {"restore", CLUSTERD_DISKS_PROGRAM},
        {"verify", CLUSTERD_DISKS_PROGRAM},
        {"hand-over", CLUSTERD_DISKS_PROGRAM},
        {"create-disks", CLUSTERD_DISKS_PROGRAM},
        {"settle-disks", CLUSTERD_DISKS_PROGRAM},
        {"go", CLUSTERD_REPLICA_PROGRAM}, /* a migration to another site needs the replicator's connection */
    };

    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        if (strcmp(action, others[i].action) == 0) {
            return others[i].program;
        }
    }
    return CLUSTERD_REPLICAS_PROGRAM;
}

static int spawn_action(const char *action, int stdin_fd, int stdout_fd, pid_t *pid)
{
    const char *const argv[] = {replica_runner_program(action), action, NULL};
    /* clusterctl ignores SIGINT, but the child must not. */
    const struct process p = {
        .argv = argv, .stdio = {stdin_fd, stdout_fd, STDERR_FILENO}, .default_signal = SIGINT};

    return process_start(&p, pid);
}

/* Waits for the process. Returns true if it was killed because should_continue() returned false. */
static bool wait_for_action(struct cli *c, pid_t pid, bool (*should_continue)(struct cli *c),
                            int *wait_status)
{
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    struct sigaction old;
    bool ended = false;
    int pause_ms = FIRST_POLL_MS;

    (void)sigaction(SIGINT, &ignore, &old);
    while (waitpid(pid, wait_status, WNOHANG) == 0) {
        if (!ended && should_continue != NULL && !should_continue(c)) {
            (void)kill(pid, SIGKILL);
            ended = true;
        }
        client_pause(c, pause_ms);
        pause_ms = pause_ms < POLL_MS ? pause_ms + FIRST_POLL_MS : POLL_MS;
    }
    (void)sigaction(SIGINT, &old, NULL);
    return ended;
}

static int read_action_result(int fd, int wait_status, struct json_object **result, struct err *err)
{
    size_t len = 0;
    AUTO_FREE char *text = lseek(fd, 0, SEEK_SET) == 0 ? read_all(fd, ANSWER_MAX, &len) : NULL;

    if (!helper_reply_parse(text, result, err)) {
        (void)err_set(err, RC_FAILED, "the operation was interrupted%s",
                      WIFSIGNALED(wait_status) && WTERMSIG(wait_status) != SIGINT ? " by a signal" : "");
    }
    return *result != NULL ? 0 : err->rc;
}

int replica_runner_run_action(struct cli *c, const char *action, struct json_object *request,
                              bool (*should_continue)(struct cli *c), struct json_object **result,
                              struct err *err)
{
    const char *text = json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN);
    AUTO_CLOSE int in = process_input_file(text, strlen(text));
    AUTO_CLOSE int out = memfd_create("answer", MFD_CLOEXEC);
    pid_t pid = 0;
    int status = 0, error = spawn_action(action, in, out, &pid);

    *result = NULL;
    if (error != 0) {
        return err_set(err, RC_FAILED, "cannot run '%s': %s", replica_runner_program(action),
                       strerror(error));
    }
    if (wait_for_action(c, pid, should_continue, &status)) {
        return err_set(err, RC_BUSY, "the operation was aborted");
    }
    return read_action_result(out, status, result, err);
}
