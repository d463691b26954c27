#include "replica_runner.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "request/client.h"
#include "output/output.h"
#include "read_file.h"

#define ANSWER_MAX    (4u << 20)
#define POLL_MS       500
#define FIRST_POLL_MS 5 /* many actions take no time */

extern char **environ;

/* Returns the program that implements the action. That is `replicas`, except for "go" (migrate a VM to
 * another site), which belongs to the replicator because it connects to that site. */
static const char *program_path_for_action(const char *action)
{
    if (strcmp(action, "go") == 0) {
        return CLUSTERD_REPLICA_PROGRAM;
    }
    return CLUSTERD_REPLICAS_PROGRAM;
}

static int spawn_action(const char *action, int stdin_fd, int stdout_fd, pid_t *pid)
{
    const char *const argv[] = {program_path_for_action(action), action, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t how;
    sigset_t interrupt;
    int rc = posix_spawn_file_actions_init(&files);

    (void)sigemptyset(&interrupt);
    (void)sigaddset(&interrupt, SIGINT); /* clusterctl ignores SIGINT, but the child must not */
    rc = rc ? rc : posix_spawnattr_init(&how);
    rc = rc ? rc : posix_spawnattr_setsigdefault(&how, &interrupt);
    rc = rc ? rc : posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGDEF);
    rc = rc ? rc : posix_spawn_file_actions_adddup2(&files, stdin_fd, STDIN_FILENO);
    rc = rc ? rc : posix_spawn_file_actions_adddup2(&files, stdout_fd, STDOUT_FILENO);
    rc = rc ? rc : posix_spawn(pid, argv[0], &files, &how, (char *const *)(uintptr_t)argv, environ);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)posix_spawnattr_destroy(&how);
    return rc;
}

/* Waits for the process. Returns true if it was killed because goes_on() returned false. */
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
    char *text = lseek(fd, 0, SEEK_SET) == 0 ? read_all(fd, ANSWER_MAX, &len) : NULL;
    struct json_object *answer = text != NULL ? json_tokener_parse(text) : NULL,
                       *error = out_get(answer, "error");

    *result = json_object_get(out_get(answer, "result"));
    if (*result == NULL && error != NULL) {
        (void)err_set(err, rc_from_key(out_text(error, "code")), "%s", out_text(error, "message"));
        err_hint(err, "%s", out_is_null(error, "hint") ? "" : out_text(error, "hint"));
    } else if (*result == NULL) {
        (void)err_set(err, RC_FAILED, "the operation was interrupted%s",
                      WIFSIGNALED(wait_status) && WTERMSIG(wait_status) != SIGINT ? " by a signal" : "");
    }
    json_object_put(answer);
    free(text);
    return *result != NULL ? 0 : err->rc;
}

int replica_runner_run_action(struct cli *c, const char *action, struct json_object *request,
                              bool (*should_continue)(struct cli *c), struct json_object **result,
                              struct err *err)
{
    const char *text = json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN);
    int in = memfd_create("request", MFD_CLOEXEC), out = memfd_create("answer", MFD_CLOEXEC), status = 0, rc;
    size_t len = strlen(text);
    pid_t pid = 0;

    *result = NULL;
    rc = in < 0 || out < 0 || write(in, text, len) != (ssize_t)len || lseek(in, 0, SEEK_SET) != 0
             ? errno
             : spawn_action(action, in, out, &pid);
    if (rc != 0) {
        rc = err_set(err, RC_FAILED, "cannot run '%s': %s", program_path_for_action(action), strerror(rc));
    } else if (wait_for_action(c, pid, should_continue, &status)) {
        rc = err_set(err, RC_BUSY, "the operation was aborted");
    } else {
        rc = read_action_result(out, status, result, err);
    }
    if (in >= 0) {
        (void)close(in);
    }
    if (out >= 0) {
        (void)close(out);
    }
    return rc;
}
