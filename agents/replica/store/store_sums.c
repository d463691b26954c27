#include "replica/store/store_sums.h"

#include <endian.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <xxhash.h>

#include "common/rc.h"
#include "replica/delta/disk.h"

#define SUM_SIZE sizeof(uint64_t)

static bool is_all_zeros(const void *data, size_t len)
{
    const char *p = data;

    return p[0] == 0 && memcmp(p, p + 1, len - 1) == 0;
}

static uint64_t block_count(uint64_t bytes)
{
    return (bytes + DELTA_BLOCK - 1) / DELTA_BLOCK;
}

uint64_t sums_of_block(const void *data, size_t len)
{
    static char padded[DELTA_BLOCK];
    uint64_t sum;

    if (is_all_zeros(data, len)) {
        return 0;
    }
    if (len < DELTA_BLOCK) {
        memset(padded, 0, sizeof padded);
        data = memcpy(padded, data, len);
    }
    sum = XXH3_64bits(data, DELTA_BLOCK);
    return htole64(sum != 0 ? sum : 1);
}

void sums_path(const struct store *s, const struct layer_disk *d, char out[STORE_PATH])
{
    store_format_file_path(s, out, "%s.%u" SUMS_SUFFIX, d->name, d->sums.file);
}

static int fail_file(const char *verb, const char *path, struct err *e)
{
    return err_set(e, errno == ENOENT ? RC_CORRUPT : RC_IO, "cannot %s '%s': %s", verb, path,
                   strerror(errno));
}

static void report_progress(const struct store *s)
{
    if (s->on_progress != NULL) {
        s->on_progress();
    }
}

/* ---- reading ---- */

int sums_read(const struct store *s, const struct layer_disk *d, uint64_t first_block, size_t n,
              uint64_t *out, struct err *e)
{
    uint64_t left = first_block < block_count(d->size) ? block_count(d->size) - first_block : 0;
    size_t bytes = (left < n ? (size_t)left : n) * SUM_SIZE;
    char path[STORE_PATH];
    AUTO_CLOSE int fd = -1;
    ssize_t got;

    memset(out, 0, n * SUM_SIZE);
    report_progress(s);
    sums_path(s, d, path);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    got = fd >= 0 ? pread(fd, out, bytes, (off_t)(first_block * SUM_SIZE)) : -1;
    if (got < 0) {
        return fail_file("read", path, e);
    }
    return (size_t)got == bytes ? RC_OK : err_set(e, RC_CORRUPT, "'%s' is truncated", path);
}

static int compute_digest(const struct store *s, const struct layer_disk *d, uint64_t *digest, struct err *e)
{
    uint64_t batch[SUMS_BATCH];
    int rc = RC_OK;

    *digest = 0;
    for (uint64_t block = 0; block < block_count(d->size) && rc == RC_OK; block += SUMS_BATCH) {
        rc = sums_read(s, d, block, SUMS_BATCH, batch, e);
        *digest = XXH3_64bits_withSeed(batch, sizeof batch, *digest);
    }
    return rc;
}

int sums_check(const struct store *s, const struct layer_disk *d, struct err *e)
{
    char path[STORE_PATH];
    uint64_t digest;
    int rc = compute_digest(s, d, &digest, e);

    if (rc != RC_OK || digest == d->sums.digest) {
        return rc;
    }
    sums_path(s, d, path);
    return err_set(e, RC_CORRUPT, "'%s' does not match its checksum", path);
}

/* ---- writing ---- */

struct sums_writer {
    int fd;
    uint64_t disk_size;
    char path[STORE_PATH];
};

int sums_open_writer(struct sums_writer **out, const struct store *s, const struct layer_disk *d,
                     struct err *e)
{
    AUTO_FREE struct sums_writer *w = calloc(1, sizeof *w);

    if (w == NULL) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    sums_path(s, d, w->path);
    w->disk_size = d->size;
    w->fd = open(w->path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    if (w->fd < 0) {
        (void)fail_file("open", w->path, e);
        return RC_IO;
    }
    *out = STEAL(w);
    return RC_OK;
}

int sums_close_writer(struct sums_writer *w, struct err *e)
{
    int rc;

    if (w == NULL) {
        return RC_OK;
    }
    rc = fsync(w->fd) == 0 ? RC_OK : fail_file("sync", w->path, e);
    (void)close(w->fd);
    free(w);
    return rc;
}

static int write_sums(const struct sums_writer *w, uint64_t block, const uint64_t *sums, size_t n,
                      struct err *e)
{
    errno = ENOSPC; /* the cause of a short write */
    if (pwrite(w->fd, sums, n * SUM_SIZE, (off_t)(block * SUM_SIZE)) != (ssize_t)(n * SUM_SIZE)) {
        return fail_file("write", w->path, e);
    }
    return RC_OK;
}

int sums_write_extent(struct sums_writer *w, const struct delta_extent *x, struct err *e)
{
    uint64_t end = x->offset + x->len, sum = x->zero ? 0 : sums_of_block(x->data, x->len);
    int rc = RC_OK;

    if (x->offset % DELTA_BLOCK != 0 || (end % DELTA_BLOCK != 0 && end != w->disk_size)) {
        return err_set(e, RC_BAD_INPUT, "internal error: a change covers only part of a disk block");
    }
    for (uint64_t block = x->offset / DELTA_BLOCK; block < block_count(end) && rc == RC_OK; block++) {
        rc = write_sums(w, block, &sum, 1, e);
    }
    return rc;
}

static int copy_sums(const struct store *s, const struct layer_disk *from, const struct sums_writer *to,
                     struct err *e)
{
    uint64_t batch[SUMS_BATCH];
    int rc = RC_OK;

    for (uint64_t block = 0; block < block_count(from->size) && rc == RC_OK; block += SUMS_BATCH) {
        rc = sums_read(s, from, block, SUMS_BATCH, batch, e);
        if (rc == RC_OK && !is_all_zeros(batch, sizeof batch)) {
            rc = write_sums(to, block, batch, SUMS_BATCH, e);
        }
    }
    return rc;
}

static int compute_sum_from_image(struct disk *image, uint64_t at, const struct sums_writer *to,
                                  struct err *e)
{
    static char data[DELTA_BLOCK];
    uint32_t len = to->disk_size - at < DELTA_BLOCK ? (uint32_t)(to->disk_size - at) : DELTA_BLOCK;
    uint64_t run, sum = 0;
    bool is_zero;
    int rc = disk_query_extent(image, at, &run, &is_zero, e);

    if (rc == RC_OK && (!is_zero || run < len)) {
        rc = disk_read(image, at, data, len, e);
        sum = sums_of_block(data, len);
    }
    return rc != RC_OK ? rc : write_sums(to, at / DELTA_BLOCK, &sum, 1, e);
}

/* The image may be trusted only because this backup compares it with the VM, and replaces what differs. */
static int compute_sums_from_image(const struct store *s, const struct layer_disk *d, uint64_t first_block,
                                   const struct sums_writer *to, struct err *e)
{
    struct disk *image = NULL;
    char path[STORE_PATH];
    int rc;

    store_image_path(s, d, path);
    rc = disk_open(&image, path, false, e);
    for (uint64_t at = first_block * DELTA_BLOCK; at < d->size && rc == RC_OK; at += DELTA_BLOCK) {
        rc = compute_sum_from_image(image, at, to, e);
        report_progress(s);
    }
    (void)disk_close(image, NULL);
    return rc;
}

int sums_resize(const struct store *s, const struct layer_disk *d, uint64_t old_size, struct err *e)
{
    struct sums_writer *w = NULL;
    int rc = sums_open_writer(&w, s, d, e);

    if (rc == RC_OK && ftruncate(w->fd, (off_t)(block_count(d->size) * SUM_SIZE)) < 0) {
        rc = fail_file("resize", w->path, e);
    }
    if (rc == RC_OK && d->size < old_size) { /* the last block may have lost its end */
        rc = compute_sums_from_image(s, d, d->size / DELTA_BLOCK, w, e);
    }
    if (rc != RC_OK) {
        (void)sums_close_writer(w, NULL);
        return rc;
    }
    return sums_close_writer(w, e);
}

int sums_create(const struct store *s, struct layer_disk *d, const struct layer_disk *lower, struct err *e)
{
    struct sums_writer w = {.disk_size = d->size};
    AUTO_CLOSE int fd = -1;
    int rc;

    if (lower != NULL && !lower->sums.exist && !s->is_compared) {
        return RC_OK;
    }
    d->sums = (struct layer_sums){.exist = true, .file = d->image};
    sums_path(s, d, w.path);
    w.fd = fd = open(w.path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return fail_file("create", w.path, e);
    }
    if (lower == NULL) {
        return sums_resize(s, d, 0, e);
    }
    rc = lower->sums.exist ? copy_sums(s, lower, &w, e) : compute_sums_from_image(s, d, 0, &w, e);
    return rc != RC_OK ? rc : sums_resize(s, d, lower->size, e);
}

int sums_seal(const struct store *s, struct layer_disk *d, struct err *e)
{
    char path[STORE_PATH];
    struct stat st;

    store_image_path(s, d, path);
    if (stat(path, &st) < 0) {
        return fail_file("read", path, e);
    }
    d->sums.image_bytes = (uint64_t)st.st_size;
    return compute_digest(s, d, &d->sums.digest, e);
}
