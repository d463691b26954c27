/* store_take.c - what comes over the line: judged before anything else opens it (H3). */
#include "store_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"

#define SECTOR      512
#define DISK_MAX    (64ull << 40)
#define DUE_WAITING 20
#define FILE_MODE   0600

/* ---- which one may come next ---- */

/* With its parts, one after the other. */
static bool is_here(const struct store *s, uint64_t point, uint32_t part)
{
    return (point != 0 && point <= s->newest) || (point == s->coming && part < s->parts);
}

static int check_order(const struct store *s, uint64_t point, uint64_t base, uint32_t part, struct err *e)
{
    bool fits = part > 0 ? point == s->coming && part == s->parts
                         : point > s->coming && (base == 0 || base == s->newest || base == s->coming);

    if (fits) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED,
                  "part %" PRIu32 " of point %" PRIu64 " on point %" PRIu64
                  " does not fit: the replica is at point %" PRIu64 ", and has %" PRIu32
                  " parts of point %" PRIu64,
                  part, point, base, s->newest, s->parts, s->coming);
    err_hint(e, "the next cycle compares everything, and sends what differs");
    return RC_REFUSED;
}

static void name_part(const struct store *s, uint64_t point, uint32_t part, char path[STORE_PATH])
{
    store_path(s, path, "%" PRIu64 ".%" PRIu32 ".part", point, part);
}

int store_offer(struct store *s, uint64_t point, uint64_t base, uint32_t part, uint64_t bytes,
                char path[4096], uint64_t *at, struct err *e)
{
    int rc = store_writable(s, e);
    struct stat st;

    *at = 0;
    name_part(s, point, part, path);
    if (rc == RC_OK && is_here(s, point, part)) {
        *at = bytes; /* its "done" was lost */
        return RC_OK;
    }
    if (rc == RC_OK && s->wanted == WANTED_GIVEN) { /* H1: somebody there has started it by his word */
        rc = store_call_off(s, e);
    }
    if (rc == RC_OK && (bytes == 0 || bytes > STORE_DELTA_MAX)) {
        rc = err_set(e, RC_REFUSED, "a file of %" PRIu64 " bytes is not taken: 1 to %llu", bytes,
                     STORE_DELTA_MAX);
    }
    rc = rc == RC_OK ? check_order(s, point, base, part, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    if (s->has->waitings == STORE_WAITING_MAX) { /* something was in the way: e says what, if it still is */
        rc = store_flush(s, e);
        if (rc != RC_OK) {
            return rc;
        }
    }
    if (lstat(path, &st) == 0 && S_ISREG(st.st_mode) && (uint64_t)st.st_size <= bytes) {
        *at = (uint64_t)st.st_size;
    } else if (unlink(path) < 0 && errno != ENOENT) {
        return err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
    }
    return store_room(s, bytes - *at, e);
}

/* ---- judging it ---- */

bool store_is_disk(const char *name)
{
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789");

    return n > 0 && name[n] == '\0';
}

static int check_disks(const struct delta_head *h, struct err *e)
{
    for (unsigned i = 0; i < h->disks; i++) {
        const struct delta_disk *d = &h->disk[i];

        if (!store_is_disk(d->name)) {
            return err_set(e, RC_BAD_INPUT, "a disk's name has other signs than small letters and digits");
        }
        if (d->size == 0 || d->size % SECTOR != 0 || d->size > DISK_MAX) {
            return err_set(e, RC_BAD_INPUT, "disk %s has %" PRIu64 " bytes: whole sectors, at most %llu TiB",
                           d->name, d->size, DISK_MAX >> 40);
        }
        for (unsigned k = 0; k < i; k++) {
            if (strcmp(d->name, h->disk[k].name) == 0) {
                return err_set(e, RC_BAD_INPUT, "disk %s is named twice", d->name);
            }
        }
    }
    return h->disks > 0 ? RC_OK : err_set(e, RC_BAD_INPUT, "it names no disk");
}

/* Reads all of it, and what it will take in the images. */
static int read_through(struct delta_reader *r, const struct delta_head *h, uint64_t *bytes, struct err *e)
{
    struct delta_extent x;
    int rc;

    *bytes = 0;
    while ((rc = delta_next(r, &x, e)) > 0) {
        if (x.disk >= h->disks || x.len > h->disk[x.disk].size || x.offset > h->disk[x.disk].size - x.len) {
            return err_set(e, RC_BAD_INPUT, "it writes beyond the end of a disk");
        }
        *bytes += x.zero ? 0 : x.len;
    }
    return rc;
}

static int judge(const struct store *s, int fd, uint64_t point, uint32_t part, struct waiting *w,
                 struct err *e)
{
    static struct delta_head h;
    struct delta_reader *r = NULL;
    int rc = delta_open(&r, fd, &h, e);

    if (rc != RC_OK) {
        return rc;
    }
    *w = (struct waiting){h.point, h.base, 0, h.part, h.last, h.quiesced, h.time_ms};
    if (h.point != point || h.part != part) {
        rc = err_set(e, RC_BAD_INPUT, "it is part %" PRIu32 " of point %" PRIu64, h.part, h.point);
    }
    rc = rc == RC_OK ? check_order(s, h.point, h.base, h.part, e) : rc;
    rc = rc == RC_OK ? check_disks(&h, e) : rc;
    rc = rc == RC_OK ? read_through(r, &h, &w->bytes, e) : rc;
    delta_close(r);
    return rc == RC_OK ? store_room(s, w->bytes, e) : rc;
}

/* ---- taking it ---- */

/* A point that begins anew upon the newest one: what came of the last try is of no use. */
static void forget_parts(struct store *s, const struct waiting *next)
{
    struct store_has *h = s->has;
    char path[STORE_PATH];

    while (next->part == 0 && next->base != s->coming && h->waitings > 0 &&
           h->waiting[h->waitings - 1].point == s->coming) {
        const struct waiting *w = &h->waiting[--h->waitings];

        store_path(s, path, "%" PRIu64 ".%" PRIu32 ".%" PRIu64 ".delta", w->point, w->part, w->bytes);
        (void)unlink(path);
    }
}

static int name_it(struct store *s, int fd, const char *path, const struct waiting *w, struct err *e)
{
    char name[STORE_PATH];

    store_path(s, name, "%" PRIu64 ".%" PRIu32 ".%" PRIu64 ".delta", w->point, w->part, w->bytes);
    if (fsync(fd) < 0 || rename(path, name) < 0) {
        return err_set(e, RC_IO, "cannot store '%s': %s", name, strerror(errno));
    }
    return files_sync_folder(name, e);
}

int store_take(struct store *s, uint64_t point, uint32_t part, struct err *e)
{
    int rc = store_writable(s, e), fd;
    char path[STORE_PATH];
    struct waiting w;

    if (rc != RC_OK || is_here(s, point, part)) {
        return rc;
    }
    name_part(s, point, part, path);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    rc = judge(s, fd, point, part, &w, e);
    rc = rc == RC_OK ? name_it(s, fd, path, &w, e) : rc;
    (void)close(fd);
    if (rc != RC_OK) {
        err_wrap(e, "the changes up to point %" PRIu64 " of '%s'", point, s->name);
        (void)unlink(path);
        return rc;
    }
    forget_parts(s, &w);
    s->has->waiting[s->has->waitings++] = w;
    store_count(s);
    return RC_OK;
}

bool store_is_due(const struct store *s)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < s->has->waitings; i++) {
        bytes += s->has->waiting[i].bytes;
    }
    return bytes >= STORE_DUE_BYTES || s->has->waitings >= DUE_WAITING;
}
