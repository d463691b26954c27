#include "replica/send/spool.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "common/units.h"
#include "volume/volume.h"

#define FOLDER   "%.4000s/.clusterd"
#define BACKUP   "backup."
#define PART_MIN (1ull << 20)

int spool_open(struct spool *s, const char *volume_path, const char *uuid, struct err *e)
{
    int n, rc;

    memset(s, 0, sizeof *s);
    s->fd = -1;
    s->part = SPOOL_PART;
    n = snprintf(s->folder, sizeof s->folder, FOLDER "/replica/%.40s", volume_path, uuid);
    if (n >= (int)sizeof s->folder) {
        return err_set(e, RC_BAD_INPUT, "volume path '%.100s…' is too long", volume_path);
    }
    rc = files_mkdirs(s->folder, 0711, e);
    if (rc == RC_OK) {
        char ours[4096];

        /* QEMU's user must be able to open files here by name, but not to list them. */
        (void)snprintf(ours, sizeof ours, FOLDER, volume_path);
        (void)chmod(ours, 0711);
    }
    return rc;
}

/* ---- writing ---- */

static void spool_file_path(const struct spool *s, uint64_t point, uint32_t part, char out[4200])
{
    (void)snprintf(out, 4200, "%s/%s%" PRIu64 ".%" PRIu32 ".delta", s->folder, s->backup ? BACKUP : "", point,
                   part);
}

static int finish_delta_file(struct spool *s, bool is_last_part, struct err *e)
{
    uint64_t stored, changed;
    int rc;

    delta_get_written_sizes(s->out, &stored, &changed);
    rc = delta_finish_writer(s->out, is_last_part, e);
    s->out = NULL;
    if (close(s->fd) < 0 && rc == RC_OK) {
        rc = err_set(e, RC_IO, "cannot write to '%s': %s", s->folder, strerror(errno));
    }
    s->fd = -1;
    s->stored += stored;
    s->changed += changed;
    s->head.part++;
    return rc;
}

void spool_close(struct spool *s)
{
    if (s->out != NULL) {
        delta_discard_writer(s->out);
        (void)close(s->fd);
        s->out = NULL;
    }
}

uint64_t spool_free_bytes(const struct spool *s)
{
    struct statvfs fs;

    return statvfs(s->folder, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : UINT64_MAX;
}

/* Limits the size of the next delta file to half of the free space above the volume's reserve. The spool
 * shares a volume with VMs, which pause when it is full. */
static int limit_part_size_to_free_space(struct spool *s, struct err *e)
{
    uint64_t free_bytes = spool_free_bytes(s);

    if (free_bytes < VOLUME_RESERVE + 2 * PART_MIN) {
        (void)err_set(e, RC_IO,
                      "cannot write temporary files in '%.200s': the volume is full (%s free, %s reserved "
                      "for running VMs)",
                      s->folder, size_text(free_bytes).text, size_text(VOLUME_RESERVE).text);
        err_hint(e, "free some space on that volume; none of the VM's disk changes are lost");
        return RC_IO;
    }
    s->fits = (free_bytes - VOLUME_RESERVE) / 2;
    return RC_OK;
}

static int create_delta_file(struct spool *s, struct err *e)
{
    char path[4200];
    int rc;

    spool_file_path(s, s->head.point, s->head.part, path);
    s->fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (s->fd < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", path, strerror(errno));
    }
    rc = delta_open_writer(&s->out, s->fd, &s->head, e);
    if (rc != RC_OK) {
        (void)close(s->fd);
    }
    return rc;
}

void spool_begin_delta(struct spool *s, const struct delta_head *head)
{
    s->head = *head;
    s->stored = s->changed = 0;
}

bool spool_current_part_is_full(const struct spool *s)
{
    uint64_t stored = 0, changed;

    if (s->out != NULL) {
        delta_get_written_sizes(s->out, &stored, &changed);
    }
    return stored >= s->part || (s->out != NULL && stored >= s->fits);
}

int spool_write_disk_range(struct spool *s, unsigned disk_index, uint64_t offset, const void *data,
                           uint64_t len, struct err *e)
{
    int rc = spool_current_part_is_full(s) ? finish_delta_file(s, false, e) : RC_OK;

    if (rc == RC_OK && s->out == NULL) {
        rc = limit_part_size_to_free_space(s, e);
        rc = rc == RC_OK ? create_delta_file(s, e) : rc;
    }
    if (rc != RC_OK) {
        return rc;
    }
    return data != NULL ? delta_write_block(s->out, disk_index, offset, data, (uint32_t)len, e)
                        : delta_write_zero_range(s->out, disk_index, offset, len, e);
}

int spool_finish_delta_part(struct spool *s, bool is_last_part, struct err *e)
{
    int rc = s->out == NULL ? create_delta_file(s, e) : RC_OK;

    return rc == RC_OK ? finish_delta_file(s, is_last_part, e) : rc;
}

/* ---- the spooled files ---- */

/* Calls see() for each spooled file, in no particular order. */
static void for_each_spooled_file(const struct spool *s,
                                  void (*see)(void *ctx, const char *path, uint64_t point, uint32_t part),
                                  void *ctx)
{
    AUTO_CLOSEDIR DIR *dir = opendir(s->folder);
    const struct dirent *d;
    uint64_t point;
    uint32_t part;
    char path[4400];
    int n;

    while (dir != NULL && (d = readdir(dir)) != NULL) {
        bool backup = strncmp(d->d_name, BACKUP, sizeof BACKUP - 1) == 0;
        const char *name = d->d_name + (backup ? sizeof BACKUP - 1 : 0);

        n = 0;
        if (backup == s->backup && sscanf(name, "%" SCNu64 ".%" SCNu32 ".delta%n", &point, &part, &n) == 2 &&
            n > 0 && name[n] == '\0') {
            (void)snprintf(path, sizeof path, "%s/%s", s->folder, d->d_name);
            see(ctx, path, point, part);
        }
    }
}

struct oldest_file {
    uint64_t point;
    uint32_t part;
    bool found;
};

static void track_oldest_file(void *ctx, const char *path, uint64_t point, uint32_t part)
{
    struct oldest_file *f = ctx;

    (void)path;
    if (!f->found || point < f->point || (point == f->point && part < f->part)) {
        *f = (struct oldest_file){point, part, true};
    }
}

int spool_open_oldest_delta(const struct spool *s, struct delta_head *head, int *fd, struct err *e)
{
    struct oldest_file f = {0, 0, false};
    struct delta_reader *r;
    char path[4200];
    int rc;

    for_each_spooled_file(s, track_oldest_file, &f);
    if (!f.found) {
        return RC_NOT_FOUND;
    }
    spool_file_path(s, f.point, f.part, path);
    *fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (*fd < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    rc = delta_open_reader(&r, *fd, head, e);
    delta_close_reader(r);
    if (rc != RC_OK) {
        (void)close(*fd);
    }
    return rc;
}

void spool_remove_sent_delta(const struct spool *s, const struct delta_head *head)
{
    char path[4200];

    spool_file_path(s, head->point, head->part, path);
    (void)unlink(path);
}

static void delete_spooled_file(void *ctx, const char *path, uint64_t point, uint32_t part)
{
    (void)ctx;
    (void)point;
    (void)part;
    (void)unlink(path);
}

void spool_delete_all_deltas(const struct spool *s)
{
    for_each_spooled_file(s, delete_spooled_file, NULL);
}

static void add_file_size_to_total(void *ctx, const char *path, uint64_t point, uint32_t part)
{
    struct stat st;

    (void)point;
    (void)part;
    *(uint64_t *)ctx += stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

uint64_t spool_pending_bytes(const struct spool *s)
{
    uint64_t bytes = 0;

    for_each_spooled_file(s, add_file_size_to_total, &bytes);
    return bytes;
}
