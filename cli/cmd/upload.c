/*
 * upload.c - `volume upload`. It runs as a creation (docs/dev/creation.md), because only root may write to a
 * volume.
 */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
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
#include "common/clock.h"
#include "common/file_io.h"
#include "common/free_space.h"
#include "common/progress_line.h"
#include "common/units.h"
#include "common/uploads.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "vm/creation.h"
#include "vm/import_reader.h"

#define CHUNK      (1u << 20)
#define SYNC_BYTES (64u << 20) /* the page cache holds no more than this of an upload */
#define SILENT_MS  (UPLOAD_SILENT_S * INT64_C(1000))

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
        uploads_unlink(u->dir, u->partial, u->output);
    }
    cleanup_close(&u->output);
    cleanup_close(&u->dir);
    cleanup_close(&u->input);
}

/* ---- preparing ---- */

static const char *name_on_volume(const struct cli *c)
{
    const char *slash = strrchr(c->arg[0], '/');

    if (cli_flag(c, "name")) {
        return cli_value(c, "name");
    }
    return slash != NULL ? slash + 1 : c->arg[0];
}

static bool is_valid_name(const char *name)
{
    return name[0] != '\0' && name[0] != '.' && strpbrk(name, "/\n\t") == NULL &&
           strlen(UPLOAD_PARTIAL) + strlen(name) <= NAME_MAX && strcmp(out_utf8(out_clean(name)), name) == 0;
}

int upload_check(struct cli *c)
{
    const char *file = c->arg[0];
    const struct cli_text shown = import_reader_display_name(file);

    if (strstr(file, "://") != NULL) {
        return cli_refuse(
            c, RC_BAD_INPUT,
            "download it first, or give the address to clusterctl vm create with --image or --iso",
            "cannot upload '%s': an upload needs a file, not an address", shown.text);
    }
    if (creation_check_source(c, "upload") != 0) {
        return RC_BAD_INPUT;
    }
    if (!cli_flag(c, "name") &&
        (strcmp(file, "-") == 0 || fnmatch("/@(proc/*|dev/stdin|dev/fd/*)", file, FNM_EXTMATCH) == 0)) {
        return cli_refuse(c, RC_USAGE, NULL, "cannot upload '%s': standard input needs --name", file);
    }
    if (!is_valid_name(name_on_volume(c))) {
        return cli_refuse(c, RC_USAGE, "choose another one with --name",
                          "cannot upload '%s': the name is empty, too long or not UTF-8, begins with '.', or "
                          "contains '/' or a control character",
                          shown.text);
    }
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
    uploads_delete_abandoned(out_text(place, "home"), 0);
    return 0;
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
    const int64_t until_ms = monotonic_ms() + SILENT_MS;
    struct pollfd input = {.fd = u->input, .events = POLLIN};

    while (!client_was_interrupted() && monotonic_ms() < until_ms) {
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

    if (!file_write_all(u->output, data, len)) {
        return fail_to_write(u, e);
    }
    u->done += len;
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

/* Unlike a rename, a link never replaces a file. It is made from the descriptor, because on a file system
 * without shared locks, another host's upload can have taken over the unfinished file's name. */
static int publish(struct upload *u, struct err *e)
{
    const struct cli_text own = cli_format("/proc/self/fd/%d", u->output);

    if (fsync(u->output) < 0 || linkat(AT_FDCWD, own.text, u->dir, u->name, AT_SYMLINK_FOLLOW) < 0) {
        return errno == ENOENT ? err_set(e, RC_IO, "the unfinished file was deleted meanwhile")
                               : fail_to_write(u, e);
    }
    uploads_unlink(u->dir, u->partial, u->output);
    cleanup_close(&u->output);
    u->output = -1;
    return fsync(u->dir) == 0 ? 0 : fail_to_write(u, e);
}

static int run_upload(struct cli *c)
{
    static int (*const steps[])(struct upload *, struct err *) = {open_input, open_directory, create_output,
                                                                  copy_data, publish};
    CLEANUP(upload_fini)
    struct upload u = {.c = c, .name = name_on_volume(c), .input = -1, .dir = -1, .output = -1};
    AUTO_JSON struct json_object *result = json_object_new_object();
    char path[PATH_MAX + NAME_MAX + 2];
    struct err e = ERR_INIT;

    (void)snprintf(u.partial, sizeof u.partial, UPLOAD_PARTIAL "%s", u.name);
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
