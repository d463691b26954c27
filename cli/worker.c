#include "worker.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/creation.h"
#include "common/file_io.h"
#include "common/rc.h"

#define ANSWER_MINUTES 10
#define POLL_MS        100
/* As for backups, in clusterd-replica.service */
#define NICE          5
#define IO_PRIORITY   (2 << 13 | 6) /* the class best-effort, level 6 */
#define IO_OF_PROCESS 1

/* Reads the file, and deletes it. */
static struct json_object *take_file(const struct worker *w, const char *name)
{
    AUTO_CLOSE int fd = openat(w->directory, name, O_RDONLY | O_CLOEXEC);

    if (fd < 0) {
        return NULL;
    }
    (void)unlinkat(w->directory, name, 0);
    return json_object_from_fd(fd);
}

static int create_file(const struct worker *w, const char *name)
{
    return openat(w->directory, name, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
}

/* Writes {key: value}, and takes over the value. A reader ignores the file until it is valid JSON. */
static bool write_file(const struct worker *w, const char *name, const char *key, struct json_object *value)
{
    AUTO_JSON struct json_object *o = json_object_new_object();
    AUTO_CLOSE int fd = create_file(w, name);

    put_json(o, key, value);
    return fd >= 0 && json_object_to_fd(fd, o, JSON_C_TO_STRING_PLAIN) == 0;
}

bool worker_init(struct worker *w, const char *op)
{
    struct json_object *words;

    *w = (struct worker){.op = strtoll(op, NULL, 10),
                         .directory = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0),
                         .daemon = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0)};
    w->order = take_file(w, CREATION_ORDER);
    words = get_json(w->order, "words");
    w->word = calloc(list_length(words) + 1, sizeof *w->word);
    while (w->word != NULL && w->words < list_length(words) && text_at(words, w->words) != NULL) {
        w->word[w->words] = (char *)(uintptr_t)text_at(words, w->words);
        w->words++;
    }
    if (w->words == 0 || freopen("/dev/null", "r", stdin) == NULL) {
        (void)fputs("the node has not received the command\n", stderr);
        return false;
    }
    return true;
}

static bool redirect(const struct worker *w, int fd, const char *name)
{
    AUTO_CLOSE int file = create_file(w, name);

    return file >= 0 && dup2(file, fd) == fd;
}

/* Without the user's directory, a relative path must find no file at all. */
static bool enter_empty_directory(void)
{
    static const char path[] = CREATION_DIR "/empty";

    return (mkdir(path, 0700) == 0 || errno == EEXIST) && chdir(path) == 0;
}

/* Makes the variable name a copy in memory of one of the user's files, if the order has it. */
static bool provide_file(const struct worker *w, const char *key, const char *variable)
{
    const char *path = get_text(w->order, key);
    const char *text = path != NULL ? get_text(get_json(w->order, "files"), path) : NULL;
    char copy[64];
    int fd;

    if (text == NULL) {
        return true;
    }
    fd = memfd_create(key, MFD_CLOEXEC); /* it stays open until the worker exits */
    (void)snprintf(copy, sizeof copy, "/proc/%d/fd/%d", (int)getpid(), fd);
    return fd >= 0 && file_write_all(fd, text, strlen(text)) && setenv(variable, copy, 1) == 0;
}

/* The worker has inherited clusterd's protection from the out-of-memory killer. That killer must choose the
 * worker and its programs, such as virt-v2v, before any guest. */
static void yield_to_guests(void)
{
    AUTO_CLOSE int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

    if (score >= 0) {
        (void)dprintf(score, "1000");
    }
    (void)setpriority(PRIO_PROCESS, 0, NICE);
    (void)syscall(SYS_ioprio_set, IO_OF_PROCESS, 0, IO_PRIORITY);
}

bool worker_begin(struct worker *w)
{
    const char *directory = get_text(w->order, "directory");
    char progress_fd[16];

    if ((directory == NULL || chdir(directory) < 0) && !enter_empty_directory()) {
        perror("cannot change the working directory");
        return false;
    }
    if (!provide_file(w, "netrc", "NETRC") || !provide_file(w, "certificates", "SSL_CERT_FILE")) {
        perror("cannot provide the files for the download");
        return false;
    }
    yield_to_guests();
    (void)snprintf(progress_fd, sizeof progress_fd, "%d", dup(STDOUT_FILENO));
    if (setenv(CREATION_PROGRESS_FD, progress_fd, 1) < 0 || !redirect(w, STDOUT_FILENO, CREATION_STDOUT) ||
        !redirect(w, STDERR_FILENO, CREATION_STDERR)) {
        perror("cannot write to " CREATION_DIR);
        return false;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    return true;
}

struct json_object *worker_ask(const struct worker *w, const char *topic, const char *text, struct err *err)
{
    if (get_bool(w->order, "detached")) {
        (void)err_set(err, RC_REFUSED, "no terminal follows the command, so nobody can answer this: %s",
                      text);
        return NULL;
    }
    if (!write_file(w, CREATION_QUESTION, topic, json_object_new_string(text))) {
        (void)err_set(err, RC_IO, "cannot write to " CREATION_DIR ": %s", strerror(errno));
        return NULL;
    }
    for (int waited_ms = 0; waited_ms < ANSWER_MINUTES * 60000; waited_ms += POLL_MS) {
        struct json_object *answer = take_file(w, CREATION_ANSWER);

        if (answer != NULL) {
            return answer;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    (void)err_set(err, RC_TIMED_OUT, "a prompt was not answered within %d minutes", ANSWER_MINUTES);
    return NULL;
}

void worker_fini(struct worker *w, int rc)
{
    char masked[sizeof w->error];

    if (getenv(CREATION_PROGRESS_FD) != NULL) { /* otherwise the user has not seen the error */
        (void)write_file(w, CREATION_RESULT, "rc", json_object_new_int(rc));
    }
    if (rc != 0 && w->error[0] != '\0') {
        creation_mask_urls(w->error, masked, sizeof masked);
        (void)dprintf(w->daemon, "ocf-exit-reason:%s\n", masked);
    }
    json_object_put(w->order);
    free(w->word);
}
