#include "replica/store/store_sums.h"

#include <endian.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <xxhash.h>

#include "common/rc.h"

#define SUM_SIZE sizeof(uint64_t)

bool sums_is_all_zeros(const void *data, size_t len)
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

    if (sums_is_all_zeros(data, len)) {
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
    w->fd = open(w->path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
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

/* Leaves the holes in the file. */
static int clear_sums(const struct sums_writer *w, uint64_t block, size_t n, struct err *e)
{
    uint64_t sums[SUMS_BATCH];
    size_t bytes = n * SUM_SIZE;

    if (pread(w->fd, sums, bytes, (off_t)(block * SUM_SIZE)) == (ssize_t)bytes &&
        sums_is_all_zeros(sums, bytes)) {
        return RC_OK;
    }
    return write_sums(w, block, memset(sums, 0, bytes), n, e);
}

static int write_sums_of_data(const struct sums_writer *w, uint64_t block, const char *data, uint64_t len,
                              struct err *e)
{
    uint64_t sums[SUMS_BATCH];
    size_t n = 0;

    do {
        uint64_t left = len - n * DELTA_BLOCK;

        sums[n] = sums_of_block(data + n * DELTA_BLOCK, left < DELTA_BLOCK ? left : DELTA_BLOCK);
    } while (++n < block_count(len));
    return write_sums(w, block, sums, n, e);
}

int sums_write_extent(struct sums_writer *w, const struct delta_extent *x, struct err *e)
{
    const uint64_t end = x->offset + x->len, step = (uint64_t)SUMS_BATCH * DELTA_BLOCK;
    int rc = RC_OK;

    if (x->offset % DELTA_BLOCK != 0 || (end % DELTA_BLOCK != 0 && end != w->disk_size)) {
        return err_set(e, RC_BAD_INPUT, "internal error: a change covers only part of a disk block");
    }
    for (uint64_t at = x->offset; at < end && rc == RC_OK; at += step) {
        uint64_t len = end - at < step ? end - at : step;

        if (x->zero) {
            rc = clear_sums(w, at / DELTA_BLOCK, block_count(len), e);
        } else {
            rc = write_sums_of_data(w, at / DELTA_BLOCK, (const char *)x->data + (at - x->offset), len, e);
        }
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
        if (rc == RC_OK && !sums_is_all_zeros(batch, sizeof batch)) {
            rc = write_sums(to, block, batch, SUMS_BATCH, e);
        }
    }
    return rc;
}

int sums_resize(const struct store *s, const struct layer_disk *d, struct err *e)
{
    struct sums_writer *w = NULL;
    int rc = sums_open_writer(&w, s, d, e);

    if (rc == RC_OK && ftruncate(w->fd, (off_t)(block_count(d->size) * SUM_SIZE)) < 0) {
        rc = fail_file("resize", w->path, e);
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
    if (lower == NULL || !lower->sums.exist) { /* the comparison records all checksums */
        return sums_resize(s, d, e);
    }
    rc = copy_sums(s, lower, &w, e);
    return rc != RC_OK ? rc : sums_resize(s, d, e);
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
