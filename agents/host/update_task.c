/*
 * update_task.c - runs the long tasks of an update (list, download, install) in a separate process, so
 * that a restart of clusterd neither kills nor repeats them.
 *
 * Each task has a state file, UPDATE_DIR/TASK.json. It first holds the task's id and request, then also a
 * "started" flag, and finally the result. It is written only under the lock TASK.lock, which the task
 * holds while it runs.
 */
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/process.h"
#include "common/rc.h"
#include "host/read.h"
#include "host/update.h"

#define POLL_MS       200
#define START_MS      10000 /* time for the new process to start its task */
#define START_TRIES   3
#define LOG_TAIL_SIZE 4096
#define NAME_BYTES    (sizeof UPDATE_DIR + 64)

static char log_path[NAME_BYTES]; /* log of the task that this process runs */

static const char *task_file_path(const char *name, const char *extension, char out[NAME_BYTES])
{
    (void)snprintf(out, NAME_BYTES, UPDATE_DIR "/%.32s%.16s", name, extension);
    return out;
}

struct json_object *update_load_state_file(const char *name)
{
    char path[NAME_BYTES];

    return json_object_from_file(task_file_path(name, ".json", path));
}

int update_save_state_file(const char *name, struct json_object *value, struct err *err)
{
    const char *text = json_object_to_json_string_ext(value, JSON_C_TO_STRING_PLAIN);
    char path[NAME_BYTES];
    int rc = files_mkdirs(UPDATE_DIR, 0700, err);

    return rc != 0 ? rc : files_replace(task_file_path(name, ".json", path), text, strlen(text), 0600, err);
}

void update_remove_state_file(const char *name)
{
    char path[NAME_BYTES];

    (void)unlink(task_file_path(name, ".json", path));
}

/* ---- starting a task and waiting for it ---- */

static int start_task_process(const char *name, struct err *err)
{
    char unit[64];
    const char *const by_systemd[] = {
        "systemd-run", "--quiet", "--collect", "--property=KillMode=process", unit, CLUSTERD_HOST_PROGRAM,
        "update-task", name,      NULL};
    const char *const detached[] = {"setsid", "--fork", CLUSTERD_HOST_PROGRAM, "update-task", name, NULL};

    (void)snprintf(unit, sizeof unit, "--unit=clusterd-update-%s", name);
    return program_run(access("/run/systemd/system", F_OK) == 0 ? by_systemd : detached, err);
}

/* Reads the task's result from its state file. If that file is not for this id, replaces it with the id
 * and the request. The caller holds the task's lock. Returns RC_NOT_FOUND if the task has not started yet. */
static int read_task_result_or_register_task(const char *name, const char *id, struct json_object *request,
                                             struct json_object *result, struct err *err)
{
    AUTO_JSON struct json_object *task = update_load_state_file(name);
    char path[NAME_BYTES];

    if (get_text(task, "id") == NULL || strcmp(get_text(task, "id"), id) != 0) {
        AUTO_JSON struct json_object *fresh = json_object_new_object();

        put_text(fresh, "id", id);
        put_json(fresh, "request", json_object_get(request));
        return update_save_state_file(name, fresh, err) != 0 ? RC_IO : RC_NOT_FOUND;
    }
    if (get_json(task, "result") != NULL) {
        copy_all_json_members(result, get_json(task, "result"));
        return 0;
    }
    if (!get_bool(task, "started")) {
        return RC_NOT_FOUND;
    }
    return err_set(err, RC_FAILED, "%.220s (log: %s)",
                   get_text(task, "error") != NULL ? get_text(task, "error")
                                                   : "the step was interrupted, for example by a reboot",
                   task_file_path(name, ".log", path));
}

int task_start_and_await_result(const char *name, const char *id, struct json_object *request, long wait_ms,
                                struct json_object *result, struct err *err)
{
    int64_t until_us = g_get_monotonic_time() + wait_ms * INT64_C(1000), start_us = 0;
    struct err not_started = ERR_INIT;
    unsigned starts = 0;
    int rc = files_mkdirs(UPDATE_DIR, 0700, err);

    while (rc == 0 && g_get_monotonic_time() < until_us) {
        struct err busy = ERR_INIT;
        int lock = lock_take(UPDATE_DIR, name, 0, &busy);

        if (lock < 0 && lock != RC_BUSY) {
            *err = busy;
            return lock;
        }
        if (lock >= 0) {
            rc = read_task_result_or_register_task(name, id, request, result, err);
            (void)close(lock);
            if (rc != RC_NOT_FOUND) {
                return rc;
            }
            rc = 0;
        }
        if (lock >= 0 && g_get_monotonic_time() >= start_us) {
            if (starts++ == START_TRIES) {
                return err_set(err, RC_FAILED, "cannot start a process for the update: %s", not_started.msg);
            }
            start_us = g_get_monotonic_time() +
                       (start_task_process(name, &not_started) == 0 ? START_MS : POLL_MS) * INT64_C(1000);
        }
        (void)usleep(POLL_MS * 1000);
    }
    return rc != 0 ? rc : err_set(err, RC_BUSY, "the step is still running");
}

/* ---- the task's process ---- */

/* Extracts the cause of a failure from the log. Prefers dpkg's own error, because apt's last line says
 * only that dpkg failed. */
static void read_failure_cause(char *out, size_t size)
{
    char tail[LOG_TAIL_SIZE];
    AUTO_CLOSE int fd = open(log_path, O_RDONLY | O_CLOEXEC);
    off_t end = lseek(fd, 0, SEEK_END);
    ssize_t n = pread(fd, tail, sizeof tail - 1, end > LOG_TAIL_SIZE - 1 ? end - (LOG_TAIL_SIZE - 1) : 0);
    const char *line;

    while (n > 0 && (tail[n - 1] == '\n' || tail[n - 1] == '\r')) {
        n--;
    }
    tail[n > 0 ? n : 0] = '\0';
    line = strstr(tail, "dpkg: error processing");
    line = line != NULL ? line : strstr(tail, "\nE: ") != NULL ? strstr(tail, "\nE: ") + 1 : NULL;
    line = line != NULL ? line : strrchr(tail, '\n') != NULL ? strrchr(tail, '\n') + 1 : tail;
    (void)snprintf(out, size, "%.*s", (int)strcspn(line, "\r\n"), line);
}

int task_run_program(const char *const *args, struct err *err)
{
    char cause[160];
    int status = 0;
    pid_t pid;
    int failure = process_start(&(struct process){.argv = args, .stdio = PROCESS_OUR_STDIO}, &pid);

    if (failure != 0) {
        return err_set(err, RC_FAILED, "cannot run '%s': %s", args[0], strerror(failure));
    }
    status = process_wait(pid);
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        return 0;
    }
    read_failure_cause(cause, sizeof cause);
    return err_set(err, RC_FAILED, "'%s' %s %d%s%s", args[0],
                   WIFEXITED(status) ? "exited with status" : "was killed by signal",
                   WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status), cause[0] != '\0' ? ": " : "",
                   cause);
}

static bool redirect_output_to_task_log(const char *name)
{
    AUTO_CLOSE int log =
        open(task_file_path(name, ".log", log_path), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    return dup2(log, STDOUT_FILENO) >= 0 && dup2(log, STDERR_FILENO) >= 0;
}

int task_run_and_save_result(const char *name, task_work *work)
{
    struct err err = ERR_INIT;
    AUTO_CLOSE int lock = lock_take(UPDATE_DIR, name, START_MS, &err);
    AUTO_JSON struct json_object *task = lock >= 0 ? update_load_state_file(name) : NULL;
    AUTO_JSON struct json_object *result = json_object_new_object();

    if (task == NULL || get_bool(task, "started")) {
        return 1;
    }
    put_bool(task, "started", true);
    if (!redirect_output_to_task_log(name) || update_save_state_file(name, task, &err) != 0) {
        return 1;
    }
    (void)fcntl(lock, F_SETFD, FD_CLOEXEC); /* a daemon started by the update must not inherit the lock */
    (void)setenv("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", 1);
    if (work(get_json(task, "request"), result, &err) == 0) {
        put_json(task, "result", json_object_get(result));
    } else {
        put_text(task, "error", err.msg);
    }
    return update_save_state_file(name, task, &err) == 0 ? 0 : 1;
}
