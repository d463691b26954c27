#include "host/creation.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/files.h"
#include "common/clock.h"
#include "common/creation.h"
#include "common/json_access.h"
#include "common/process.h"
#include "common/rc.h"

#define FROM_USER    "from-user" /* exists if anyone but root has written a part of the order */
#define INTERRUPTED  "interrupted"
#define NO_OPERATION "0"
#define UNPOLLED_MS  15000 /* a worker without an operation ends this long after its client */
#define ORDER_MS     30000 /* for an order that clusterd sends after the operation has begun */
#define POLL_MS      50
#define KEEP_S       3600 /* for the files of a client that has died */

/* All functions work in the creation's directory. The worker holds a flock() on it. */

static int fail_io(const char *file, struct err *e)
{
    return err_set(e, RC_IO, "cannot access '%s' in " CREATION_DIR ": %s", file, strerror(errno));
}

static int enter_directory(const char *id, struct err *e)
{
    if (chdir(CREATION_DIR) < 0 || chdir(id) < 0) {
        return err_set(e, RC_NOT_FOUND, "the node no longer has the command; it may have rebooted");
    }
    return RC_OK;
}

/* Returns the descriptor that holds the lock, or -1. */
static int lock_directory(const char *path, int how)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0 && flock(fd, how) < 0) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool has_worker(const char *path)
{
    AUTO_CLOSE int fd = lock_directory(path, LOCK_EX | LOCK_NB);

    return fd < 0;
}

static bool is_unused_for(const char *path, time_t seconds)
{
    struct stat st;

    return stat(path, &st) < 0 || st.st_nlink == 0 || time(NULL) - st.st_mtime > seconds;
}

static int make_directory(const char *id, struct err *e)
{
    AUTO_CLOSEDIR DIR *all = NULL;
    const struct dirent *entry;

    if ((mkdir(CREATION_DIR, 0700) < 0 && errno != EEXIST) || chdir(CREATION_DIR) < 0) {
        return fail_io(id, e);
    }
    all = opendir(".");
    while (all != NULL && (entry = readdir(all)) != NULL) {
        if (creation_id_is_valid(entry->d_name) && is_unused_for(entry->d_name, KEEP_S) &&
            !has_worker(entry->d_name)) {
            files_remove_directory(entry->d_name);
        }
    }
    return mkdir(id, 0700) == 0 ? RC_OK : fail_io(id, e);
}

static void remove_directory(const char *id)
{
    if (chdir(CREATION_DIR) == 0) {
        files_remove_directory(id);
    }
}

/* ---- the worker ---- */

static void set_variable(const char *assignment)
{
    char *name = strndup(assignment, strcspn(assignment, "="));

    if (name != NULL && assignment[strlen(name)] == '=') {
        (void)setenv(name, assignment + strlen(name) + 1, 1);
    }
    free(name);
}

/* The worker has its own session, so that it can clean up after clusterd has killed this process group. Its
 * standard input is the directory. Returns 0 or an errno value. */
static int start_worker(int directory, const char *op, bool *is_detached, pid_t *pid)
{
    AUTO_JSON struct json_object *order = json_object_from_file(CREATION_ORDER);
    struct json_object *variables = get_json(order, "environment");
    const char *const argv[] = {CLUSTERD_CTL_PROGRAM, "_create", op, NULL};
    const struct process worker = {.argv = argv,
                                   .stdio = {directory, STDOUT_FILENO, STDERR_FILENO},
                                   .new_session = true,
                                   .unblock_signals = true,
                                   .default_signal = SIGINT};
    bool is_from_root = access(FROM_USER, F_OK) < 0;

    *is_detached = get_bool(order, "detached");
    if (!is_from_root) {
        set_variable("HOME=/nonexistent"); /* root's .netrc has root's passwords */
    }
    for (size_t i = 0; i < list_length(variables); i++) {
        const char *variable = text_at(variables, i);

        if (variable != NULL && (is_from_root || creation_passes_variable(variable))) {
            set_variable(variable);
        }
    }
    return process_start(&worker, pid);
}

struct last_poll {
    struct timespec mtime;
    int64_t seen_ms;
};

/* Each poll of the client touches the directory. Only the change counts, because the wall clock may jump. */
static bool client_has_stopped_polling(struct last_poll *last)
{
    struct stat st;

    if (stat(".", &st) < 0 || st.st_nlink == 0) {
        return true;
    }
    if (st.st_mtim.tv_sec != last->mtime.tv_sec || st.st_mtim.tv_nsec != last->mtime.tv_nsec) {
        *last = (struct last_poll){st.st_mtim, monotonic_ms()};
    }
    return monotonic_ms() - last->seen_ms > UNPOLLED_MS;
}

/* Runs the worker, and interrupts it as Ctrl-C would when nobody waits for its result any more. */
static int supervise_worker(int directory, const char *id, const char *op)
{
    const pid_t parent = getppid();
    struct last_poll polled = {.seen_ms = monotonic_ms()};
    bool was_interrupted = false, is_detached = false;
    sigset_t awaited;
    int status = 0;
    pid_t worker = 0;

    (void)sigemptyset(&awaited);
    (void)sigaddset(&awaited, SIGTERM);
    (void)sigaddset(&awaited, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &awaited, NULL);
    errno = start_worker(directory, op, &is_detached, &worker);
    if (errno != 0) {
        perror("cannot run '" CLUSTERD_CTL_PROGRAM "'");
        return 1;
    }
    while (waitpid(worker, &status, WNOHANG) == 0) {
        bool is_cancelled = sigtimedwait(&awaited, NULL, &(struct timespec){.tv_sec = 1}) == SIGTERM;
        bool is_abandoned =
            strcmp(op, NO_OPERATION) == 0 ? client_has_stopped_polling(&polled) : getppid() != parent;

        if ((is_cancelled || is_abandoned) && !was_interrupted) {
            (void)files_replace(INTERRUPTED, "", 0, 0600, NULL);
            (void)kill(-worker, SIGINT);
            was_interrupted = true;
        }
    }
    if (is_detached) {
        remove_directory(id);
    }
    if (was_interrupted && status != 0) { /* an operation that the operator has cancelled ignores this */
        (void)fputs(
            "ocf-exit-reason:the node cancelled the command, for example because clusterd is stopping\n",
            stderr);
    }
    if (!WIFEXITED(status)) {
        (void)fprintf(stderr, "the command was terminated by signal %d\n", WTERMSIG(status));
        return 1;
    }
    return WEXITSTATUS(status);
}

static bool wait_for_order(const char *id)
{
    const int64_t until = monotonic_ms() + ORDER_MS;

    while (enter_directory(id, &(struct err)ERR_INIT) != RC_OK || access(CREATION_ORDER, F_OK) < 0) {
        if (monotonic_ms() > until) {
            return false;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    return true;
}

int creation_run_job(void)
{
    AUTO_CLOSE int directory = -1;
    char id[16], op[24];

    if (scanf("%15s %23s", id, op) != 2 || !creation_id_is_valid(id)) {
        (void)fputs("the request is not valid\n", stderr);
        return 1;
    }
    if (!wait_for_order(id)) {
        (void)fputs("ocf-exit-reason:the node has not received the command\n", stderr);
        return 1;
    }
    directory = lock_directory(".", LOCK_SH);
    return supervise_worker(directory, id, op);
}

static int start_worker_without_operation(const char *id, struct err *e)
{
    AUTO_CLOSE int directory = lock_directory(".", LOCK_SH);
    pid_t pid = directory >= 0 ? fork() : -1;

    if (pid < 0) {
        return err_set(e, RC_IO, "cannot start the command: %s", strerror(errno));
    }
    if (pid > 0) {
        return RC_OK;
    }
    if (setsid() < 0 || freopen("/dev/null", "w", stdout) == NULL ||
        freopen("/dev/null", "w", stderr) == NULL) {
        _exit(1);
    }
    _exit(supervise_worker(directory, id, NO_OPERATION));
}

/* ---- the files ---- */

static int store_piece_of_order(struct json_object *request, const struct buf *data, struct err *e)
{
    AUTO_CLOSE int fd = open(CREATION_ORDER, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    uint64_t offset = json_object_get_uint64(get_json(request, "offset"));

    if (offset > CREATION_ORDER_MAX) {
        return err_set(e, RC_BAD_INPUT, "the command and its files are too large");
    }
    if (json_object_get_int64(get_json(request, "uid")) != 0 &&
        files_replace(FROM_USER, "", 0, 0600, e) != RC_OK) {
        return e->rc;
    }
    if (fd < 0 || pwrite(fd, data->data, data->len, (off_t)offset) != (ssize_t)data->len) {
        return fail_io(CREATION_ORDER, e);
    }
    return RC_OK;
}

/* Each repetition of a request sends the order again, but the worker may already have taken the first. */
static int store_whole_order(const char *id, struct json_object *order, struct err *e)
{
    const char *text = json_object_to_json_string_ext(order, JSON_C_TO_STRING_PLAIN);

    if (make_directory(id, e) != RC_OK) {
        return enter_directory(id, &(struct err)ERR_INIT) == RC_OK ? RC_OK : e->rc;
    }
    if (enter_directory(id, e) != RC_OK || files_replace(FROM_USER, "", 0, 0600, e) != RC_OK) {
        return e->rc;
    }
    return files_replace(CREATION_ORDER, text, strlen(text), 0600, e);
}

static void put_piece(const char *file, struct json_object *offsets, struct json_object *result)
{
    static char data[CREATION_PIECE], text[2 * CREATION_PIECE + 1];
    AUTO_CLOSE int fd = open(file, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? pread(fd, data, sizeof data, json_object_get_int64(get_json(offsets, file))) : 0;

    creation_encode(data, n > 0 ? (size_t)n : 0, text);
    put_text(result, file, text);
}

/* The output is read last, so that it is complete up to the end or the question. */
static void poll_worker(struct json_object *request, struct json_object *result)
{
    (void)utimensat(AT_FDCWD, ".", NULL, 0);
    put_bool(result, "running", has_worker("."));
    put_bool(result, INTERRUPTED, access(INTERRUPTED, F_OK) == 0);
    put_json(result, CREATION_RESULT, json_object_from_file(CREATION_RESULT));
    put_json(result, CREATION_QUESTION, json_object_from_file(CREATION_QUESTION));
    put_piece(CREATION_STDOUT, request, result);
    put_piece(CREATION_STDERR, request, result);
}

int creation_exchange(struct json_object *request, struct json_object *result, struct err *e)
{
    const char *id = get_text(request, "id"), *step = get_text(request, "step"),
               *text = get_text(request, "data");
    CLEANUP(buf_fini) struct buf data = BUF_INIT;
    bool is_first;

    if (!creation_id_is_valid(id) || step == NULL || (text != NULL && !creation_decode(text, &data))) {
        return err_set(e, RC_BAD_INPUT, "the request is not valid");
    }
    if (strcmp(step, "deliver") == 0) {
        return store_whole_order(id, get_json(request, "order"), e);
    }
    is_first = strcmp(step, "order") == 0 && json_object_get_int64(get_json(request, "offset")) == 0;
    if ((is_first && make_directory(id, e) != RC_OK) || enter_directory(id, e) != RC_OK) {
        return e->rc;
    }
    if (strcmp(step, "order") == 0) {
        return store_piece_of_order(request, &data, e);
    }
    if (strcmp(step, "try") == 0) {
        return start_worker_without_operation(id, e);
    }
    if (strcmp(step, "answer") == 0) {
        (void)unlink(CREATION_QUESTION);
        return files_replace(CREATION_ANSWER, data.data, data.len, 0600, e);
    }
    if (strcmp(step, "remove") == 0) {
        remove_directory(id);
    } else {
        poll_worker(request, result);
    }
    return RC_OK;
}
