#include "replica/store/store_bulk.h"

#include <pthread.h>
#include <signal.h>
#include <string.h>

#include "common/rc.h"
#include "replica/delta/disk.h"
#include "replica/store/store_sums.h"

#define RUN_MAX    (1u << 20) /* bytes of adjacent blocks in one request */
#define RUNS_MAX   4096
#define SYNC_BYTES (1u << 30) /* an interruption loses at most this much work */

struct batch {
    struct delta_extent run[RUNS_MAX]; /* all of one disk */
    size_t runs, bytes;
    uint8_t *data;
};

struct store_bulk {
    const char *folder;
    uint64_t point;
    bool compare;
    size_t batch_bytes;
    struct batch batch[2], *collecting;
    pthread_t thread;
    bool has_thread; /* which then owns the members below */
    struct batch *writing;
    struct err error;
    struct store store;
    unsigned disk_index;
    struct disk *disk;
    struct sums_writer *sums; /* LEGACY: NULL if 1.0.0 or earlier began the point */
    uint64_t unsynced;
    uint8_t stored[RUN_MAX];
    uint8_t data[]; /* of both batches */
};

static uint32_t at_most(uint64_t len, uint32_t limit)
{
    return len < limit ? (uint32_t)len : limit;
}

/* ---- in the thread ---- */

/* `data` is NULL for zeros. */
static int write_range(struct store_bulk *b, uint64_t offset, const uint8_t *data, uint32_t len,
                       struct err *e)
{
    if (len == 0) {
        return RC_OK;
    }
    if (store_check_volume_space(&b->store, data != NULL ? len : 0, e) != RC_OK) {
        return e->rc;
    }
    b->unsynced += data != NULL ? len : 0;
    return data != NULL ? disk_write(b->disk, offset, data, len, e)
                        : disk_write_zeros(b->disk, offset, len, e);
}

static int write_differing_blocks(struct store_bulk *b, const struct delta_extent *x, struct err *e)
{
    const uint8_t *data = x->data;
    uint32_t from = 0;
    int rc = disk_read(b->disk, x->offset, b->stored, x->len, e);

    for (uint32_t at = 0; at < x->len && rc == RC_OK; at += DELTA_BLOCK) {
        uint32_t len = at_most(x->len - at, DELTA_BLOCK);

        if (memcmp(data + at, b->stored + at, len) == 0) {
            rc = write_range(b, x->offset + from, data + from, at - from, e);
            from = at + len;
        }
    }
    return rc != RC_OK ? rc : write_range(b, x->offset + from, data + from, x->len - from, e);
}

static int write_missing_zeros(struct store_bulk *b, const struct delta_extent *x, struct err *e)
{
    int rc = RC_OK;

    for (uint32_t done = 0; done < x->len && rc == RC_OK;) {
        uint64_t len;
        bool is_zero;

        rc = disk_query_extent(b->disk, x->offset + done, &len, &is_zero, e);
        if (rc == RC_OK && !is_zero) {
            rc = write_range(b, x->offset + done, NULL, at_most(len, x->len - done), e);
        }
        done += at_most(len, x->len - done);
    }
    return rc;
}

static int write_run(struct store_bulk *b, const struct delta_extent *x, struct err *e)
{
    if (b->sums != NULL && sums_write_extent(b->sums, x, e) != RC_OK) {
        return e->rc;
    }
    if (x->zero) {
        return write_missing_zeros(b, x, e);
    }
    return b->compare ? write_differing_blocks(b, x, e) : write_range(b, x->offset, x->data, x->len, e);
}

static void *write_batch(void *bulk)
{
    struct store_bulk *b = bulk;
    int rc = RC_OK;

    for (size_t i = 0; i < b->writing->runs && rc == RC_OK; i++) {
        rc = write_run(b, &b->writing->run[i], &b->error);
    }
    if (rc == RC_OK && b->unsynced >= SYNC_BYTES) {
        b->unsynced = 0;
        (void)disk_sync(b->disk, &b->error);
    }
    return NULL;
}

/* ---- in the caller ---- */

static int close_disk(struct store_bulk *b, struct err *e)
{
    int sums_rc = sums_close_writer(STEAL(b->sums), e), rc = disk_close(STEAL(b->disk), e);

    store_close(&b->store);
    return rc != RC_OK ? rc : sums_rc;
}

/* Returns NULL after an error. */
static const struct layer_disk *look_up_image(struct store_bulk *b, struct err *e)
{
    const struct layer *l;

    store_close(&b->store);
    if (store_open_readonly(&b->store, b->folder, e) != RC_OK) {
        return NULL;
    }
    b->store.each = true;
    l = store_unfinished_layer(&b->store);
    if (l == NULL || l->coming != b->point || b->disk_index >= l->disks) {
        (void)err_set(e, RC_BUSY, "another backup is writing to '%s'", b->folder);
        return NULL;
    }
    return &l->disk[b->disk_index];
}

static int switch_to_disk(struct store_bulk *b, unsigned disk_index, struct err *e)
{
    const struct layer_disk *image;
    char path[STORE_PATH];

    if (b->disk != NULL && disk_index == b->disk_index) {
        return RC_OK;
    }
    b->disk_index = disk_index;
    if (close_disk(b, e) != RC_OK || (image = look_up_image(b, e)) == NULL) {
        return e->rc;
    }
    store_image_path(&b->store, image, path);
    /* Only with the image's lock is it certain that no other backup continues the point. */
    if (disk_open(&b->disk, path, true, e) != RC_OK || (image = look_up_image(b, e)) == NULL) {
        return e->rc;
    }
    return image->sums.exist ? sums_open_writer(&b->sums, &b->store, image, e) : RC_OK;
}

static int wait_for_thread(struct store_bulk *b, struct err *e)
{
    if (b->has_thread) {
        (void)pthread_join(b->thread, NULL);
        b->has_thread = false;
    }
    if (b->error.rc != RC_OK && e != NULL) {
        *e = b->error;
    }
    return b->error.rc;
}

/* The thread takes no signals, because a capture defers them. */
static int start_thread(struct store_bulk *b, struct err *e)
{
    sigset_t all, before;
    int error;

    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    error = pthread_create(&b->thread, NULL, write_batch, b);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    b->has_thread = error == 0;
    return error == 0 ? RC_OK : err_set(e, RC_FAILED, "cannot start a thread: %s", strerror(error));
}

struct store_bulk *store_bulk_new(const char *folder, uint64_t point, bool compare, size_t batch_bytes)
{
    struct store_bulk *b = calloc(1, sizeof *b + 2 * batch_bytes);

    if (b == NULL) {
        return NULL;
    }
    b->folder = folder;
    b->point = point;
    b->compare = compare;
    b->batch_bytes = batch_bytes;
    b->store = STORE_INIT;
    b->collecting = &b->batch[0];
    b->writing = &b->batch[1];
    b->collecting->data = b->data;
    b->writing->data = b->data + batch_bytes;
    return b;
}

bool store_bulk_add(struct store_bulk *b, const struct delta_extent *x)
{
    struct batch *t = b->collecting;
    struct delta_extent *last = t->runs > 0 ? &t->run[t->runs - 1] : NULL;
    bool is_zero = x->zero || sums_is_all_zeros(x->data, x->len);

    if (t->runs == RUNS_MAX || t->bytes + DELTA_BLOCK > b->batch_bytes ||
        (last != NULL && last->disk != x->disk)) {
        return false;
    }
    if (last != NULL && last->zero == is_zero && last->offset + last->len == x->offset &&
        (uint64_t)last->len + x->len <= RUN_MAX) {
        last->len += x->len;
    } else {
        t->run[t->runs++] =
            (struct delta_extent){x->disk, x->offset, x->len, is_zero, is_zero ? NULL : t->data + t->bytes};
    }
    if (!is_zero) {
        memcpy(t->data + t->bytes, x->data, x->len);
        t->bytes += x->len;
    }
    return true;
}

int store_bulk_write(struct store_bulk *b, struct err *e)
{
    struct batch *full = b->collecting;

    if (full->runs == 0) {
        return RC_OK;
    }
    if (wait_for_thread(b, e) != RC_OK || switch_to_disk(b, full->run[0].disk, e) != RC_OK) {
        return e->rc;
    }
    b->collecting = b->writing;
    b->collecting->runs = b->collecting->bytes = 0;
    b->writing = full;
    return start_thread(b, e);
}

int store_bulk_close(struct store_bulk *b, struct err *e)
{
    int rc = wait_for_thread(b, e), closed = close_disk(b, rc == RC_OK ? e : NULL);

    free(b);
    return rc != RC_OK ? rc : closed;
}
