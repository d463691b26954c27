/*
 * upload.c - `volume upload`. It runs as a creation (docs/dev/creation.md), because only root may write to a
 * volume.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli.h"
#include "common/cleanup.h"
#include "common/free_space.h"
#include "common/progress_line.h"
#include "common/units.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "vm/choices.h"

#define PARTIAL    ".upload-" /* the prefix of an unfinished file */
#define CHUNK      (1u << 20)
#define SYNC_BYTES (64u << 20) /* the page cache holds no more than this of an upload */
#define SILENT_MS  120000

struct upload {
    struct cli *c;
    const char *name;
    char directory[PATH_MAX], partial[NAME_MAX + 1];
    int input, dir, output;
    uint64_t size, done;
    struct progress_line line;
};

static void upload_fini(struct upload *u)
{
    progress_line_erase(&u->line);
    if (u->output >= 0) {
        (void)unlinkat(u->dir, u->partial, 0);
    }
    cleanup_close(&u->output);
    cleanup_close(&u->dir);
    cleanup_close(&u->input);
}

/* ---- preparing ---- */

static int choose_name(struct upload *u, struct err *e)
{
    const char *file = u->c->arg[0], *slash = strrchr(file, '/');

    u->name = cli_flag(u->c, "name") ? cli_value(u->c, "name") : slash != NULL ? slash + 1 : file;
    if (!cli_flag(u->c, "name") &&
        (strcmp(file, "-") == 0 || strncmp(file, "/proc/", strlen("/proc/")) == 0)) {
        return err_set(e, RC_USAGE, "standard input needs --name");
    }
    if (u->name[0] == '\0' || u->name[0] == '.' || strchr(u->name, '/') != NULL ||
        strlen(PARTIAL) + strlen(u->name) > NAME_MAX) {
        (void)err_set(e, RC_USAGE, "the name is empty or too long, begins with '.', or contains '/'");
        err_hint(e, "choose another one with --name");
        return RC_USAGE;
    }
    (void)snprintf(u->partial, sizeof u->partial, PARTIAL "%s", u->name);
    return 0;
}

static int open_input(struct upload *u, struct err *e)
{
    const char *file = strcmp(u->c->arg[0], "-") == 0 ? "/dev/stdin" : u->c->arg[0];
    struct stat st;

    u->input = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (u->input < 0 || fstat(u->input, &st) < 0) {
        return err_set(e, RC_BAD_INPUT, "cannot open '%s': %s", file, strerror(errno));
    }
    if (!S_ISREG(st.st_mode) && !(S_ISFIFO(st.st_mode) && cli_flag(u->c, "size"))) {
        return err_set(e, RC_USAGE, "the input must be a regular file, or a pipe with --size");
    }
    u->size = cli_flag(u->c, "size") ? (uint64_t)cli_number(u->c, "size") : (uint64_t)st.st_size;
    return u->size > 0 ? 0 : err_set(e, RC_BAD_INPUT, "the file is empty");
}

static int open_directory(struct upload *u, struct err *e)
{
    AUTO_JSON struct json_object *place = NULL;

    if (client_call(u->c, "disks target", client_args("volume", cli_value(u->c, "storage"), NULL), &place,
                    e) != 0) {
        return e->rc;
    }
    if (cli_flag(u->c, "storage") && !out_is_null(place, "storage")) {
        return err_set(e, RC_REFUSED, "volume '%s' holds no files", out_text(place, "volume"));
    }
    (void)snprintf(u->directory, sizeof u->directory, "%s/" IMAGES_DIRECTORY, out_text(place, "home"));
    (void)umask(022);
    (void)mkdir(u->directory, 0755);
    u->dir = open(u->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (u->dir < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", u->directory, strerror(errno));
    }
    if (faccessat(u->dir, u->name, F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
        (void)err_set(e, RC_REFUSED, "'%s' already has a file with this name", u->directory);
        err_hint(e, "choose another name with --name");
        return RC_REFUSED;
    }
    return 0;
}

/* A running upload holds a lock on its file. One without a lock was interrupted by a crash. */
static void delete_abandoned_uploads(const struct upload *u)
{
    AUTO_CLOSEDIR DIR *entries = opendir(u->directory);

    for (const struct dirent *f; entries != NULL && (f = readdir(entries)) != NULL;) {
        const bool is_partial = strncmp(f->d_name, PARTIAL, strlen(PARTIAL)) == 0;
        AUTO_CLOSE int fd = is_partial ? openat(u->dir, f->d_name, O_RDWR | O_CLOEXEC | O_NOFOLLOW) : -1;

        if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0) {
            (void)unlinkat(u->dir, f->d_name, 0);
        }
    }
}

static int check_space(const struct upload *u, struct err *e)
{
    struct free_space space;

    if (!free_space_read(u->dir, &space)) {
        return err_set(e, RC_IO, "cannot read the free space of '%s': %s", u->directory, strerror(errno));
    }
    if (space.available >= u->size - u->done + space.reserve) {
        return 0;
    }
    (void)err_set(e, RC_REFUSED, "it needs %s, but the volume has only %s free, and %s must stay free",
                  size_text(u->size - u->done).text, size_text(space.available).text,
                  size_text(space.reserve).text);
    err_hint(e, "free some space, or choose another volume with --storage");
    return RC_REFUSED;
}

/* QEMU reads an ISO image in place. A disk image may hold secrets, and only root copies it. */
static int create_output(struct upload *u, struct err *e)
{
    const char *suffix = strrchr(u->name, '.');
    const mode_t mode = suffix != NULL && strcasecmp(suffix, ".iso") == 0 ? 0644 : 0600;

    delete_abandoned_uploads(u);
    if (check_space(u, e) != 0) {
        return e->rc;
    }
    u->output = openat(u->dir, u->partial, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (u->output < 0 && errno == EEXIST) {
        return err_set(e, RC_BUSY, "another upload with this name is in progress");
    }
    if (u->output < 0 || flock(u->output, LOCK_EX | LOCK_NB) < 0) {
        return err_set(e, RC_IO, "cannot create a file in '%s': %s", u->directory, strerror(errno));
    }
    return 0;
}

/* ---- copying ---- */

/* Sets *len to 0 at the end of the input. */
static int read_chunk(struct upload *u, char *data, size_t *len, struct err *e)
{
    const int64_t until_ms = client_now_ms() + SILENT_MS;
    struct pollfd input = {.fd = u->input, .events = POLLIN};

    while (!client_was_interrupted() && client_now_ms() < until_ms) {
        ssize_t n = read(u->input, data, CHUNK);

        if (n >= 0) {
            *len = (size_t)n;
            return 0;
        }
        if (errno != EAGAIN && errno != EINTR) {
            return err_set(e, RC_IO, "cannot read the input: %s", strerror(errno));
        }
        (void)poll(&input, 1, 200);
    }
    return client_was_interrupted()
               ? err_set(e, RC_FAILED, "the upload was cancelled")
               : err_set(e, RC_TIMED_OUT, "no data has arrived for %s", duration_text(SILENT_MS).text);
}

static int fail_to_write(const struct upload *u, struct err *e)
{
    return err_set(e, RC_IO, "cannot write to '%s': %s", u->directory, strerror(errno));
}

static int write_chunk(struct upload *u, const char *data, size_t len, struct err *e)
{
    const uint64_t before = u->done;

    while (u->done < before + len) {
        ssize_t n = write(u->output, data + (u->done - before), before + len - u->done);

        if (n < 0 && errno != EINTR) {
            return fail_to_write(u, e);
        }
        u->done += n > 0 ? (uint64_t)n : 0;
    }
    if (before / SYNC_BYTES == u->done / SYNC_BYTES) {
        return 0;
    }
    if (fdatasync(u->output) < 0) {
        return fail_to_write(u, e);
    }
    (void)posix_fadvise(u->output, 0, 0, POSIX_FADV_DONTNEED);
    return check_space(u, e); /* VMs and other uploads use the volume too */
}

static int copy_data(struct upload *u, struct err *e)
{
    static char data[CHUNK];
    size_t len = 0;

    while (read_chunk(u, data, &len, e) == 0 && len > 0) {
        if (len > u->size - u->done) {
            return err_set(e, RC_BAD_INPUT, "the input has more than %llu bytes",
                           (unsigned long long)u->size);
        }
        if (write_chunk(u, data, len, e) != 0) {
            return e->rc;
        }
        if (!u->c->json && !u->c->xml && progress_line_is_due(&u->line)) {
            progress_line_show(&u->line, "%s: uploaded %s of %s", out_clean(u->name), size_text(u->done).text,
                               size_text(u->size).text);
        }
    }
    if (e->rc == 0 && u->done < u->size) {
        return err_set(e, RC_BAD_INPUT, "the input ends after %llu of %llu bytes",
                       (unsigned long long)u->done, (unsigned long long)u->size);
    }
    return e->rc;
}

/* Unlike a rename, a link never replaces a file. */
static int publish(struct upload *u, struct err *e)
{
    if (fsync(u->output) < 0 || linkat(u->dir, u->partial, u->dir, u->name, 0) < 0) {
        return fail_to_write(u, e);
    }
    cleanup_close(&u->output);
    u->output = -1;
    (void)unlinkat(u->dir, u->partial, 0);
    return fsync(u->dir) == 0 ? 0 : fail_to_write(u, e);
}

static int run_upload(struct cli *c)
{
    static int (*const steps[])(struct upload *, struct err *) = {choose_name,   open_input, open_directory,
                                                                  create_output, copy_data,  publish};
    CLEANUP(upload_fini) struct upload u = {.c = c, .input = -1, .dir = -1, .output = -1};
    AUTO_JSON struct json_object *result = json_object_new_object();
    char path[PATH_MAX + NAME_MAX + 2];
    struct err e = ERR_INIT;

    client_catch_signal(SIGINT);
    client_catch_signal(SIGTERM);
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        if (steps[i](&u, &e) != 0) {
            progress_line_erase(&u.line);
            return cli_fail(c, &e, "cannot upload '%.200s'", out_clean(u.name));
        }
    }
    progress_line_erase(&u.line);
    (void)snprintf(path, sizeof path, "%s/%s", u.directory, u.name);
    put_text(result, "path", path);
    put_int(result, "bytes", (int64_t)u.size);
    if (!output_document(c, result, "upload")) {
        printf("uploaded %s to %s\n", size_text(u.size).text, out_clean(path));
    }
    return 0;
}

const struct cli_handler cmd_upload[] = {
    {"volume upload", run_upload},
    {NULL, NULL},
};
