#include "copy_method.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "config/model.h"
#include "output/output.h"
#include "common/cleanup.h"
#include "common/json_access.h"
#include "common/origin.h"

#define ANSWER_MS 5000

/* The prediction for one file, which the child process sends through a pipe. It is smaller than PIPE_BUF,
 * so that it is read in one piece. */
struct finding {
    char method[1400], kept_file[1024];
    int64_t kept_bytes; /* allocated size of `kept_file`; -1 if no file is reused */
};

static bool image_has_internal_snapshots(const char *path)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char header[64];
    bool whole = fd >= 0 && read(fd, header, sizeof header) == (ssize_t)sizeof header;

    /* Drop the cached pages, because another host might write to the file. */
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return whole && memcmp(header, "QFI\xfb", 4) == 0 && memcmp(header + 60, "\0\0\0\0", 4) != 0;
}

static void predict_file_copy_method(struct json_object *file, bool may_overwrite, struct finding *out)
{
    const char *path = out_text(file, "path");
    char volume[PATH_MAX];
    struct origin kept;

    *out = (struct finding){.kept_bytes = -1};
    if (!out_is_null(file, "method") || out_is_null(file, "data_bytes")) {
        return;
    }
    (void)snprintf(volume, sizeof volume, VOLUME_DIR "/%s", out_text(file, "to"));
    if (!origin_find_kept_file(path, volume, &kept) || (kept.obstacle != NULL && !may_overwrite)) {
        if (image_has_internal_snapshots(path)) {
            (void)snprintf(out->method, sizeof out->method,
                           "exact copy of the file, because '%.1000s' has internal snapshots", path);
        }
        return;
    }
    (void)snprintf(out->kept_file, sizeof out->kept_file, "%.1023s", kept.path);
    if (kept.obstacle != NULL) {
        (void)snprintf(out->method, sizeof out->method, "full copy, because the kept file '%s' %s",
                       out->kept_file, kept.obstacle);
    } else if (!may_overwrite) {
        (void)snprintf(out->method, sizeof out->method,
                       "the kept file '%s' stays, because --reuse is not given", out->kept_file);
    } else {
        (void)snprintf(out->method, sizeof out->method,
                       "compare with the kept file '%s' and write only the changes to it, unless something "
                       "else uses that file",
                       out->kept_file);
        out->kept_bytes = (int64_t)kept.st.st_blocks * 512;
    }
}

static void put_predicted_copy_method(struct json_object *file, const struct finding *f)
{
    if (f->method[0] != '\0') {
        put_text(file, "method", f->method);
    }
    if (f->kept_file[0] != '\0') {
        put_text(file, "kept_file", f->kept_file);
    }
    if (f->kept_bytes >= 0) {
        put_json(file, "kept_bytes", json_object_new_int64(f->kept_bytes));
    }
}

/* Examines the files in a child process, because the storage may hang. */
void copy_method_predict_for_plan_row(struct json_object *row, bool may_overwrite)
{
    struct json_object *files = out_get(row, "files");
    size_t n = out_length(files), i = 0;
    struct finding f;
    int ends[2];
    pid_t child;

    if (n == 0 || pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    child = fork();
    if (child == 0) {
        do {
            predict_file_copy_method(json_object_array_get_idx(files, i), may_overwrite, &f);
        } while (write(ends[1], &f, sizeof f) == (ssize_t)sizeof f && ++i < n);
        _exit(0);
    }
    (void)close(ends[1]);
    while (child > 0 && i < n && poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, ANSWER_MS) == 1 &&
           read(ends[0], &f, sizeof f) == (ssize_t)sizeof f) {
        put_predicted_copy_method(json_object_array_get_idx(files, i++), &f);
    }
    (void)close(ends[0]);
    if (child > 0) {
        (void)kill(child, SIGKILL);
        (void)waitpid(child, NULL, i == n ? 0 : WNOHANG);
    }
}
