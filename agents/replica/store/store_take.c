/*
 * store_take.c - accepts deltas from another site, and validates them before anything else opens them
 * (H3).
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "common/units.h"
#include "replica/store/store_impl.h"
#include "volume/volume.h"

#define SECTOR      512
#define DISK_MAX    (64ull << 40)
#define DUE_WAITING 20
#define FILE_MODE   0600

/* ---- free space ---- */

/* Two limits apply: the quota for the sending site's replicas, and the free space that the volume must
 * keep for running VMs. */

/* Summing the file sizes of thousands of replicas is slow. The sum is therefore cached for 100 times as
 * long as it took, which limits this work to 1% of the time. */
#define PART_OF_TIME 100
#define LEAST_MS     5000

/* Returns the size of the device that the file stands for, or 0 if it is another kind of file. */
static uint64_t recorded_device_size(int folder_fd, const char *name)
{
    const char *suffix = strrchr(name, '.');
    AUTO_CLOSE int fd = -1;
    char text[24] = "";

    if (suffix == NULL || strcmp(suffix, STORE_DEVICE_SUFFIX) != 0) {
        return 0;
    }
    fd = openat(folder_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    return fd >= 0 && read(fd, text, sizeof text - 1) > 0 ? strtoull(text, NULL, 10) : 0;
}

static uint64_t directory_size(int parent_fd, const char *name)
{
    int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    AUTO_CLOSEDIR DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *f;
    uint64_t sum = 0;
    struct stat st;

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (fstatat(fd, f->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0 || strcmp(f->d_name, ".") == 0 ||
            strcmp(f->d_name, "..") == 0) {
            continue;
        }
        sum += S_ISDIR(st.st_mode) ? directory_size(fd, f->d_name) : (uint64_t)st.st_blocks * 512;
        sum += recorded_device_size(fd, f->d_name);
    }
    return sum;
}

uint64_t store_dir_bytes(const char *folder)
{
    return directory_size(AT_FDCWD, folder);
}

/* Returns the space used by all replicas from this site, from a cache. Then adds `added_bytes` bytes, which
 * the caller is about to write, to the cached value. */
static uint64_t get_and_increase_site_usage(const struct store *s, uint64_t added_bytes)
{
    static char counted[STORE_PATH];
    static uint64_t takes;
    static long next_ms;
    char site[STORE_PATH];
    long now = monotonic_ms();

    store_site_dir(s->folder, site);
    if (strcmp(site, counted) != 0 || now >= next_ms) {
        takes = store_dir_bytes(site);
        (void)snprintf(counted, sizeof counted, "%s", site);
        next_ms = monotonic_ms();
        next_ms += LEAST_MS + (next_ms - now) * PART_OF_TIME;
    }
    takes += added_bytes;
    return takes - added_bytes;
}

int store_check_volume_space(const struct store *s, uint64_t bytes, struct err *e)
{
    struct statvfs fs;
    uint64_t left;

    if (statvfs(s->folder, &fs) < 0) {
        return err_set(e, RC_IO, "'%s': %s", s->folder, strerror(errno));
    }
    left = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (left >= bytes + VOLUME_RESERVE) {
        return RC_OK;
    }
    if (s->each) {
        (void)err_set(e, RC_REFUSED,
                      "backup target '%.160s' is full: the next part of the backup needs %s, but only %s are "
                      "free, and %s must stay free",
                      s->folder, size_text(bytes).text, size_text(left).text, size_text(VOLUME_RESERVE).text);
        err_hint(e, "free some space and repeat the command; it continues where it stopped");
        return RC_REFUSED;
    }
    (void)err_set(e, RC_REFUSED,
                  "the replica's volume is full: %s are needed, but only %s are free, including %s reserved "
                  "for running VMs",
                  size_text(bytes).text, size_text(left).text, size_text(VOLUME_RESERVE).text);
    err_hint(e, "free some space in '%.160s' at the replica site, or keep fewer recovery points", s->folder);
    return RC_REFUSED;
}

int store_check_quota(const struct store *s, uint64_t bytes, struct err *e)
{
    uint64_t takes = s->limit != 0 ? get_and_increase_site_usage(s, bytes) : 0;

    if (s->limit != 0 && (bytes > s->limit || takes > s->limit - bytes)) {
        (void)err_set(e, RC_REFUSED,
                      "the replicas from site '%s' use %s and need %s more, which exceeds their quota of %s",
                      s->site, size_text(takes).text, size_text(bytes).text, size_text(s->limit).text);
        err_hint(e, "keep fewer recovery points, or raise the quota at the replica site: clusterctl site "
                    "accept NAME --volume VOLUME --share SIZE");
        return RC_REFUSED;
    }
    return RC_OK;
}

int store_check_quota_and_space(const struct store *s, uint64_t bytes, struct err *e)
{
    int rc = store_check_quota(s, bytes, e);

    return rc == RC_OK ? store_check_volume_space(s, bytes, e) : rc;
}

/* Checks that the devices can be created or enlarged for the delta's disks, and can take its data. */
static int check_space_for_devices(const struct store *s, const struct delta_head *h, uint64_t data_bytes,
                                   struct err *e)
{
    const struct layer *top = s->has->layers > 0 ? s->has->layer[s->has->layers - 1] : NULL;
    uint64_t added = 0;
    int rc;

    for (unsigned i = 0; i < h->disks; i++) {
        const struct layer_disk *known = layer_find_disk(top, h->disk[i].name);
        uint64_t has = known != NULL ? known->size : 0;

        if (store_disk_needs_device(s, h->disk[i].name) && h->disk[i].size > has) {
            added += h->disk[i].size - has;
        }
    }
    if (!store_is_on_devices(s) || (added == 0 && data_bytes < STORE_DUE_BYTES)) {
        return RC_OK;
    }
    rc = store_check_device_space(s, added, data_bytes, e);
    return rc == RC_OK ? store_check_quota(s, added, e) : rc;
}

/* Deltas are applied to devices without delay, so that the primary site learns of a storage failure. While
 * a test copy exists, they are batched as usual, because its start must not race with a deactivation (D6). */
static bool must_apply_immediately(const struct store *s)
{
    return store_is_on_devices(s) && s->tests == 0 && s->has->waitings > 0;
}

/* ---- the order of deltas ---- */

/* True if this part has already been stored. Points and their parts always arrive in order. */
static bool is_delta_part_stored(const struct store *s, uint64_t point, uint32_t part)
{
    return (point != 0 && point <= s->newest) || (point == s->coming && part < s->parts);
}

static int check_delta_order(const struct store *s, uint64_t point, uint64_t base_point, uint32_t part,
                             struct err *e)
{
    bool fits = part > 0 ? point == s->coming && part == s->parts
                         : point > s->coming &&
                               (base_point == 0 || base_point == s->newest || base_point == s->coming);
    /* True if the sender began before the replica was filled from an offline copy of the disks, so that
     * its delta would overwrite that copy. */
    bool unaware = part == 0 && base_point == 0 && s->newest == 0 && s->coming != 0;

    if (fits && !unaware) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED,
                  "the replica site received disk changes out of order: part %" PRIu32
                  " of recovery point %" PRIu64 " is based on point %" PRIu64
                  ", but the replica is at point %" PRIu64 " and has %" PRIu32 " parts of point %" PRIu64,
                  part, point, base_point, s->newest, s->parts, s->coming);
    err_hint(
        e, "no action is needed: replication will compare the disks at both sites and send the differences");
    return RC_REFUSED;
}

static void partial_upload_path(const struct store *s, uint64_t point, uint32_t part, char path[STORE_PATH])
{
    store_format_file_path(s, path, "%" PRIu64 ".%" PRIu32 ".part", point, part);
}

int store_prepare_delta_upload(struct store *s, uint64_t point, uint64_t base_point, uint32_t part,
                               uint64_t bytes, char path[4096], uint64_t *resume_offset, struct err *e)
{
    int rc = store_check_writable(s, e);
    struct stat st;

    *resume_offset = 0;
    partial_upload_path(s, point, part, path);
    if (rc == RC_OK && is_delta_part_stored(s, point, part)) {
        *resume_offset = bytes; /* already stored; the "done" reply was lost */
        return RC_OK;
    }
    if (rc == RC_OK &&
        s->wanted == WANTED_GIVEN) { /* so an operator forced a start at the primary site (H1) */
        rc = store_cancel_failover(s, e);
    }
    if (rc == RC_OK && (bytes == 0 || bytes > STORE_DELTA_MAX)) {
        rc = err_set(e, RC_REFUSED,
                     "the replica site received a file of disk changes with an invalid size (%s): the size "
                     "must be between 1 byte and %s",
                     size_text(bytes).text, size_text(STORE_DELTA_MAX).text);
    }
    rc = rc == RC_OK ? check_delta_order(s, point, base_point, part, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    if (s->has->waitings == STORE_WAITING_MAX || must_apply_immediately(s)) { /* an earlier apply failed */
        rc = store_flush(s, e);
        if (rc != RC_OK) {
            return rc;
        }
    }
    if (lstat(path, &st) == 0 && S_ISREG(st.st_mode) && (uint64_t)st.st_size <= bytes) {
        *resume_offset = (uint64_t)st.st_size;
    } else if (unlink(path) < 0 && errno != ENOENT) {
        return err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
    }
    return store_check_quota_and_space(s, bytes - *resume_offset, e);
}

/* ---- validating a delta ---- */

bool store_is_valid_disk_name(const char *name)
{
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789");

    return n > 0 && name[n] == '\0';
}

static int validate_delta_disks(const struct delta_head *h, struct err *e)
{
    for (unsigned i = 0; i < h->disks; i++) {
        const struct delta_disk *d = &h->disk[i];

        if (!store_is_valid_disk_name(d->name)) {
            return err_set(e, RC_BAD_INPUT,
                           "a disk name in the received changes is invalid: only lowercase letters and "
                           "digits are allowed");
        }
        if (d->size == 0 || d->size % SECTOR != 0 || d->size > DISK_MAX) {
            return err_set(e, RC_BAD_INPUT,
                           "disk %s has an invalid size of %" PRIu64
                           " bytes: it must be a whole number of sectors and at most %llu TiB",
                           d->name, d->size, DISK_MAX >> 40);
        }
        for (unsigned k = 0; k < i; k++) {
            if (strcmp(d->name, h->disk[k].name) == 0) {
                return err_set(e, RC_BAD_INPUT, "the received file of disk changes lists disk %s twice",
                               d->name);
            }
        }
    }
    return h->disks > 0
               ? RC_OK
               : err_set(e, RC_BAD_INPUT, "the received file of disk changes is invalid: it lists no disks");
}

/* Validates all extents, and sums the space that they will need in the images. */
static int validate_extents(struct delta_reader *r, const struct delta_head *h, uint64_t *space_needed,
                            struct err *e)
{
    struct delta_extent x;
    int rc;

    *space_needed = 0;
    while ((rc = delta_read_next_extent(r, &x, e)) > 0) {
        if (x.disk >= h->disks || x.len > h->disk[x.disk].size || x.offset > h->disk[x.disk].size - x.len) {
            return err_set(
                e, RC_BAD_INPUT,
                "the received file of disk changes is invalid: it has data beyond the end of a disk");
        }
        *space_needed += x.zero ? 0 : x.len;
    }
    return rc;
}

static int validate_delta(const struct store *s, int fd, uint64_t point, uint32_t part,
                          struct pending_delta *w, struct err *e)
{
    static struct delta_head h;
    AUTO_DELTA struct delta_reader *r = NULL;
    int rc = delta_open_reader(&r, fd, &h, e);

    if (rc != RC_OK) {
        return rc;
    }
    *w = (struct pending_delta){h.point, h.base, 0, h.part, h.last, h.quiesced, h.time_ms};
    if (h.point != point || h.part != part) {
        rc = err_set(e, RC_BAD_INPUT,
                     "received the wrong file of disk changes: it contains part %" PRIu32
                     " of recovery point %" PRIu64,
                     h.part, h.point);
    }
    rc = rc == RC_OK ? check_delta_order(s, h.point, h.base, h.part, e) : rc;
    rc = rc == RC_OK ? validate_delta_disks(&h, e) : rc;
    rc = rc == RC_OK ? validate_extents(r, &h, &w->bytes, e) : rc;
    rc = rc == RC_OK ? check_space_for_devices(s, &h, w->bytes, e) : rc;
    return rc == RC_OK ? store_check_quota_and_space(s, w->bytes, e) : rc;
}

/* ---- storing a delta ---- */

/* Deletes the pending delta files of the incomplete point, if `next` starts a new point that is not based
 * on it. */
static void drop_abandoned_delta_parts(struct store *s, const struct pending_delta *next)
{
    struct store_index *h = s->has;
    char path[STORE_PATH];

    while (next->part == 0 && next->base != s->coming && h->waitings > 0 &&
           h->waiting[h->waitings - 1].point == s->coming) {
        const struct pending_delta *w = &h->waiting[--h->waitings];

        store_format_file_path(s, path, "%" PRIu64 ".%" PRIu32 ".%" PRIu64 ".delta", w->point, w->part,
                               w->bytes);
        (void)unlink(path);
    }
}

static int commit_delta_file(struct store *s, int fd, const char *path, const struct pending_delta *w,
                             struct err *e)
{
    char name[STORE_PATH];

    store_format_file_path(s, name, "%" PRIu64 ".%" PRIu32 ".%" PRIu64 ".delta", w->point, w->part, w->bytes);
    if (fsync(fd) < 0 || rename(path, name) < 0) {
        return err_set(e, RC_IO, "cannot store '%s': %s", name, strerror(errno));
    }
    return files_sync_folder(name, e);
}

int store_commit_delta(struct store *s, uint64_t point, uint32_t part, struct err *e)
{
    int rc = store_check_writable(s, e), fd;
    char path[STORE_PATH];
    struct pending_delta w;

    if (rc != RC_OK || is_delta_part_stored(s, point, part)) {
        return rc;
    }
    partial_upload_path(s, point, part, path);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    rc = validate_delta(s, fd, point, part, &w, e);
    rc = rc == RC_OK ? commit_delta_file(s, fd, path, &w, e) : rc;
    (void)close(fd);
    if (rc != RC_OK) {
        err_wrap(e, "cannot store recovery point %" PRIu64 " of VM '%s'", point, s->name);
        (void)unlink(path);
        return rc;
    }
    drop_abandoned_delta_parts(s, &w);
    s->has->waiting[s->has->waitings++] = w;
    store_rebuild_recovery_point_list(s);
    return RC_OK;
}

bool store_should_apply_deltas(const struct store *s)
{
    const struct layer *newest = store_find_layer_for_point(s, 0);
    uint64_t bytes = 0;

    for (unsigned i = 0; i < s->has->waitings; i++) {
        const struct pending_delta *w = &s->has->waiting[i];

        /* An hourly recovery point can be listed and chosen only once it is applied. */
        if (w->last && s->keep > 0 &&
            (newest == NULL || store_times_in_different_hours(newest->at.time_ms, w->time_ms))) {
            return true;
        }
        bytes += w->bytes;
    }
    return bytes >= STORE_DUE_BYTES || s->has->waitings >= DUE_WAITING || must_apply_immediately(s);
}
