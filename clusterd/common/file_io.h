/* file_io.h - reading with a limit, writing completely, and noticing changes. Otherwise, use GLib. */
#ifndef CLUSTERD_COMMON_FILE_IO_H
#define CLUSTERD_COMMON_FILE_IO_H

#include <errno.h>
#include <stddef.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/buf.h"

/* Appends what `fd` yields to `out`, followed by a NUL that out->len does not count. Stops early when
 * out->len exceeds `max`, which the caller must check. Returns false and sets errno if it fails. */
static inline bool file_read_bounded(int fd, size_t max, struct buf *out)
{
    char chunk[16384];
    ssize_t n;

    while (out->len <= max && !out->failed && (n = read(fd, chunk, sizeof chunk)) != 0) {
        if (n < 0 && errno != EINTR) {
            return false;
        }
        if (n > 0) {
            buf_raw(out, chunk, (size_t)n);
        }
    }
    buf_u8(out, 0);
    if (out->failed) {
        errno = ENOMEM;
        return false;
    }
    out->len--;
    return true;
}

/* Returns false and sets errno if it fails. Safe between fork() and exec(). */
static inline bool file_write_all(int fd, const void *data, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = write(fd, (const char *)data + done, len - done);

        if (n < 0 && errno != EINTR) {
            return false;
        }
        done += n > 0 ? (size_t)n : 0;
    }
    return true;
}

/* Changes when the file or the directory's entries do; 0: it does not exist. */
static inline uint64_t file_revision(const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0) {
        return 0;
    }
    return (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec + st.st_ino + 1;
}

#endif
