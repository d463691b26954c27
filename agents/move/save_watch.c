#include "move/save_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"

#define STEP           (16u << 20)
#define WRITE_AND_WAIT (SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER)

void save_watch_init(struct save_watch *w, const char *path)
{
    w->path = path;
    w->file = -1;
    w->stored = 0;
    w->bytes = 0;
    w->sum = growing_checksum_new();
    w->chunk = malloc(GROWING_CHUNK);
    w->failed = w->sum == NULL || w->chunk == NULL;
}

void save_watch_fini(struct save_watch *w)
{
    cleanup_close(&w->file);
    growing_checksum_free(w->sum);
    free(w->chunk);
}

static bool add_to_checksum(struct save_watch *w, uint64_t end)
{
    while (w->bytes < end) {
        ssize_t n = pread(w->file, w->chunk, MIN(end - w->bytes, GROWING_CHUNK), (off_t)w->bytes);

        if (n <= 0) {
            return false;
        }
        if (w->bytes == 0) {
            if (n < GROWING_BLOCK || !growing_mark_header_complete(w->chunk, (size_t)n) ||
                !growing_save_file_is_stream(w->chunk, (size_t)n)) {
                return false;
            }
            memcpy(w->head, w->chunk, sizeof w->head);
        }
        growing_checksum_add_data(w->sum, w->chunk, (size_t)n);
        w->bytes += (uint64_t)n;
    }
    return true;
}

/* A step makes the data visible to other hosts, but not durable; the save ends with a real sync. */
static bool flush_new_data(struct save_watch *w, uint64_t size, bool in_steps)
{
    off_t from = (off_t)w->stored;

    if (!in_steps || size - w->stored <= STEP) {
        if (fdatasync(w->file) < 0) {
            return false;
        }
        w->stored = size;
        return true;
    }
    /* The next step is begun too, so that the storage stays busy while this one is checksummed. */
    if (sync_file_range(w->file, from, 2 * (off_t)STEP, SYNC_FILE_RANGE_WRITE) < 0 ||
        sync_file_range(w->file, from, STEP, WRITE_AND_WAIT) < 0) {
        return false;
    }
    w->stored += STEP;
    return true;
}

/* On NFS, stat() would first wait until the server has all the data. This host is the only writer, so its
 * cached size is right. */
static bool read_cached_size(int fd, const char *path, uint64_t *size)
{
    struct statx st;

    if (statx(fd, path, AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_SIZE, &st) < 0) {
        return false;
    }
    *size = st.stx_size;
    return true;
}

uint64_t save_watch_written(const struct save_watch *w)
{
    uint64_t size = 0;

    (void)read_cached_size(AT_FDCWD, w->path, &size);
    return size;
}

/* Gets the file's size, which is 0 until the file exists. Returns false on failure. */
static bool read_size(struct save_watch *w, uint64_t *size)
{
    *size = 0;
    w->file = w->file < 0 ? open(w->path, O_RDONLY | O_CLOEXEC) : w->file;
    if (w->file < 0) {
        return errno == ENOENT;
    }
    return read_cached_size(w->file, "", size) && *size >= w->stored;
}

bool save_watch_advance(struct save_watch *w, bool in_steps)
{
    uint64_t size = 0;

    w->failed = w->failed || !read_size(w, &size);
    if (w->failed || size == w->stored) {
        return false;
    }
    w->failed = !flush_new_data(w, size, in_steps);
    if (!w->failed && w->stored > GROWING_HELD) {
        w->failed = !add_to_checksum(w, (w->stored - GROWING_HELD) / GROWING_BLOCK * GROWING_BLOCK);
    }
    return !w->failed;
}

bool save_watch_finish(struct save_watch *w, uint64_t *bytes, struct hash *sum)
{
    uint8_t head[GROWING_BLOCK];
    uint64_t size = 0;

    if (w->failed || !read_size(w, &size) || size == 0 || fdatasync(w->file) < 0 ||
        !add_to_checksum(w, size)) {
        return false;
    }
    *bytes = w->bytes;
    *sum = growing_checksum_value(w->sum);
    /* libvirt rewrites the header at the end. */
    return pread(w->file, head, sizeof head, 0) == (ssize_t)sizeof head &&
           memcmp(head, w->head, sizeof head) == 0;
}
