#include "disk/copy_data.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/bounded.h"
#include "common/clock.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/ocf.h"
#include "volume/volume.h"

#define CHUNK       (8u << 20)
#define CHUNK_MIN   (64u << 10)
#define BLOCK       (64u << 10) /* all-zero blocks of this size are not written */
#define PROGRESS_MS 500
#define PAUSE_MS    50

/* One file that is being copied. */
struct copy {
    struct copy_pace *pace;
    int from, to;
    const char *from_name, *to_name;
    char *block;       /* owned buffer; allocated only once copy_file_range() has failed */
    off_t behind;      /* offset of the last chunk written, maybe not on disk yet */
    size_t behind_len; /* length of the chunk at offset `behind`; 0 if there is none */
    struct err *e;
};

uint64_t copy_estimate_bytes_for_file(const struct stat *st)
{
    uint64_t allocated = (uint64_t)st->st_blocks * 512, size = (uint64_t)st->st_size;

    return allocated < size ? allocated : size;
}

/* ---- progress and rate limit ---- */

void copy_print_progress(const struct copy_pace *p, uint64_t done)
{
    if (p->total == 0) {
        return;
    }
    done = done < p->total ? done : p->total;
    ocf_say("progress: %.2f remaining=%" PRIu64 " total=%" PRIu64, (double)done / (double)p->total,
            p->total - done, p->total);
}

static void report_progress(struct copy_pace *p)
{
    long now = monotonic_ms();

    if (now - p->said_ms >= PROGRESS_MS) {
        p->said_ms = now;
        copy_print_progress(p, p->done);
    }
}

/* Sleeps until the rate limit allows the bytes copied so far. Allowance that went unused while the storage
 * was slow is dropped once it exceeds one second's worth. */
static void throttle_copy(struct copy_pace *p)
{
    for (;;) {
        long now = monotonic_ms();
        uint64_t copied = p->copied - p->began_at;
        uint64_t may = p->limit / 1000 * (uint64_t)(now - p->began_ms) +
                       p->limit % 1000 * (uint64_t)(now - p->began_ms) / 1000;

        report_progress(p);
        if (p->limit == 0 || may >= copied || bounded_cancelled()) {
            if (p->limit != 0 && may > copied + p->limit) {
                p->began_ms = now;
                p->began_at = p->copied;
            }
            return;
        }
        ocf_sleep_ms(PAUSE_MS);
    }
}

static int throttle_and_check_abort(struct copy *c)
{
    throttle_copy(c->pace);
    if (c->pace->qemu > 0 && kill(c->pace->qemu, 0) < 0 && errno == ESRCH) {
        return err_set(c->e, RC_NOT_FOUND, "the VM stopped during the copy");
    }
    return bounded_cancelled() ? err_set(c->e, RC_FAILED, "the operation was cancelled") : RC_OK;
}

/* ---- writing ---- */

/* Fails before the volume fills up, because a full volume pauses the VMs that write to it. */
static int check_free_space(struct copy *c, uint64_t needed_bytes)
{
    struct statvfs fs;
    uint64_t room;

    if (fstatvfs(c->to, &fs) < 0) {
        return RC_OK; /* free space is unknown: continue */
    }
    room = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (room >= needed_bytes + VOLUME_RESERVE) {
        return RC_OK;
    }
    (void)err_set(c->e, RC_IO,
                  "not enough free space for '%s': %s remain to be written, but the volume has %s free, "
                  "including %s reserved for running VMs",
                  c->to_name, size_text(needed_bytes).text, size_text(room).text,
                  size_text(VOLUME_RESERVE).text);
    err_hint(c->e, "free some space on that volume, or choose another volume");
    return RC_IO;
}

static int set_write_error_from_errno(struct copy *c)
{
    if (errno == ENOSPC || errno == EDQUOT) {
        (void)err_set(c->e, RC_IO, "cannot write '%s': the volume is full", c->to_name);
        err_hint(c->e, "free some space on that volume, or choose another volume");
        return RC_IO;
    }
    return err_set(c->e, RC_IO, "cannot write '%s': %s", c->to_name, strerror(errno));
}

/* Drops a range of both files from the page cache. This host will not read it next, and another host might
 * write it. */
static void drop_cached_pages(const struct copy *c, off_t at, off_t len)
{
    (void)posix_fadvise(c->from, at, len, POSIX_FADV_DONTNEED);
    (void)posix_fadvise(c->to, at, len, POSIX_FADV_DONTNEED);
}

/* Starts writeback of this chunk and waits for the previous one. At most two chunks are then unwritten, so
 * the reported progress is accurate and the final fsync is short. */
static int start_chunk_writeback(struct copy *c, off_t at, size_t len)
{
    static const unsigned all =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;

    (void)sync_file_range(c->to, at, (off_t)len, SYNC_FILE_RANGE_WRITE);
    if (c->behind_len > 0) {
        if (sync_file_range(c->to, c->behind, (off_t)c->behind_len, all) < 0 && errno != ESPIPE &&
            errno != EINVAL && errno != ENOSYS) {
            return set_write_error_from_errno(c);
        }
        drop_cached_pages(c, c->behind, (off_t)c->behind_len);
    }
    c->behind = at;
    c->behind_len = len;
    return RC_OK;
}

static bool is_buffer_all_zeros(const char *p, size_t len)
{
    return p[0] == 0 && memcmp(p, p + 1, len - 1) == 0;
}

static int write_all(struct copy *c, const char *data, size_t len, off_t at)
{
    while (len > 0) {
        ssize_t n = pwrite(c->to, data, len, at);

        if (n < 0 && errno != EINTR) {
            return set_write_error_from_errno(c);
        }
        if (n > 0) {
            data += n;
            len -= (size_t)n;
            at += n;
        }
    }
    return RC_OK;
}

/* ---- reading ---- */

/* Copies up to len bytes with pread() and pwrite(). Returns the number of bytes, or a negative error code. */
static ssize_t copy_through_buffer(struct copy *c, off_t at, size_t len)
{
    ssize_t n = pread(c->from, c->block, len < CHUNK ? len : CHUNK, at);

    if (n <= 0) {
        return n < 0 && errno == EINTR ? 0
                                       : err_set(c->e, RC_IO, "cannot read '%s': %s", c->from_name,
                                                 n < 0 ? strerror(errno) : "the file shrank during the copy");
    }
    for (size_t i = 0; i < (size_t)n; i += BLOCK) {
        size_t part = (size_t)n - i < BLOCK ? (size_t)n - i : BLOCK;

        if (!is_buffer_all_zeros(c->block + i, part) &&
            write_all(c, c->block + i, part, at + (off_t)i) != RC_OK) {
            return RC_IO;
        }
    }
    return n;
}

/* Copies up to len bytes with copy_file_range(), which the kernel or file server handles within one file
 * system. Falls back to copy_through_buffer(). */
static ssize_t copy_next_chunk(struct copy *c, off_t at, size_t len)
{
    loff_t in = at, out = at;
    ssize_t n = c->block == NULL ? copy_file_range(c->from, &in, c->to, &out, len, 0) : -1;

    if (n > 0) {
        return n;
    }
    if (c->block == NULL && n < 0 && (errno == ENOSPC || errno == EDQUOT)) {
        return set_write_error_from_errno(c);
    }
    if (c->block == NULL && posix_memalign((void **)&c->block, COPY_ALIGN, CHUNK) != 0) {
        c->block = NULL;
        return err_set(c->e, RC_NO_MEMORY, "out of memory");
    }
    return copy_through_buffer(c, at, len);
}

static size_t chunk_size_for_rate_limit(const struct copy_pace *p)
{
    uint64_t tenth = p->limit / 10;

    return p->limit == 0 || tenth > CHUNK ? CHUNK : tenth < CHUNK_MIN ? CHUNK_MIN : (size_t)tenth;
}

/* Copies the data extent [at, end). */
static int copy_extent(struct copy *c, off_t at, off_t end)
{
    while (at < end) {
        size_t chunk = chunk_size_for_rate_limit(c->pace);
        ssize_t n = copy_next_chunk(c, at, end - at < (off_t)chunk ? (size_t)(end - at) : chunk);
        int rc = n > 0 ? start_chunk_writeback(c, at, (size_t)n) : (int)n;

        if (rc != RC_OK) {
            return rc;
        }
        at += n;
        c->pace->done += (uint64_t)n;
        c->pace->copied += (uint64_t)n;
        rc = throttle_and_check_abort(c);
        if (rc != RC_OK) {
            return rc;
        }
    }
    return RC_OK;
}

static int copy_extents(struct copy *c, off_t size)
{
    off_t at = 0, end;
    int rc = RC_OK;

    while (rc == RC_OK && at < size) {
        off_t data = lseek(c->from, at, SEEK_DATA);

        if (data < 0 && errno == ENXIO) {
            return RC_OK; /* only a hole is left */
        }
        end = data < 0 ? size : lseek(c->from, data, SEEK_HOLE);
        data = data < 0 ? at : data; /* SEEK_DATA is not supported */
        if (end <= data) {
            return err_set(c->e, RC_IO, "cannot read '%s': %s", c->from_name, strerror(errno));
        }
        rc = copy_extent(c, data, end < size ? end : size);
        at = end;
    }
    return rc;
}

/* ---- copying a whole file ---- */

int copy_file_contents(struct copy_pace *p, int from_fd, const char *from_name, int to_fd,
                       const char *to_name, struct err *e)
{
    struct copy c = {
        .pace = p, .from = from_fd, .to = to_fd, .from_name = from_name, .to_name = to_name, .e = e};
    uint64_t done = p->done;
    struct stat st;
    int rc = RC_OK;

    if (p->began_ms == 0) {
        p->began_ms = monotonic_ms();
    }
    if (fstat(from_fd, &st) < 0) {
        return err_set(e, RC_IO, "cannot access '%s': %s", from_name, strerror(errno));
    }
    if (ioctl(to_fd, FICLONE, from_fd) < 0) {
        drop_cached_pages(&c, 0, 0); /* cached pages may be stale */
        rc = check_free_space(&c, copy_estimate_bytes_for_file(&st));
        rc = rc == RC_OK && ftruncate(to_fd, st.st_size) < 0 ? set_write_error_from_errno(&c) : rc;
        rc = rc == RC_OK ? copy_extents(&c, st.st_size) : rc;
    }
    if (rc == RC_OK && fsync(to_fd) < 0) {
        rc = set_write_error_from_errno(&c);
    }
    drop_cached_pages(&c, 0, 0);
    p->done = done + copy_estimate_bytes_for_file(&st);
    free(c.block);
    return rc;
}

/* ---- updating a copy ---- */

enum difference { SAME, DATA, ZEROS };

void copy_enable_direct_io(int fd)
{
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    /* Failure is harmless: on a file system without O_DIRECT, QEMU uses the page cache too. */
    (void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_DIRECT);
}

int copy_pread_with_zero_padding(int fd, void *out, size_t len, uint64_t at)
{
    size_t got = 0;

    while (got < len) {
        ssize_t n = pread(fd, (char *)out + got, len - got, (off_t)(at + got));

        if (n < 0 && errno != EINTR) {
            return -1;
        }
        got += n > 0 ? (size_t)n : 0;
        if (n == 0 || got % COPY_ALIGN != 0) { /* an unaligned short read means end of file */
            break;
        }
    }
    memset((char *)out + got, 0, len - got);
    return 0;
}

static uint64_t align_up_for_direct_io(uint64_t n)
{
    return (n + COPY_ALIGN - 1) / COPY_ALIGN * COPY_ALIGN;
}

/* Returns the offset of the first data at or after `at`, rounded down to COPY_ALIGN, or UINT64_MAX if only
 * a hole follows. `at` must be aligned. */
static uint64_t next_data_offset(int fd, uint64_t at)
{
    off_t data = lseek(fd, (off_t)at, SEEK_DATA);

    return data >= 0 ? (uint64_t)data / COPY_ALIGN * COPY_ALIGN : errno == ENXIO ? UINT64_MAX : at;
}

static int read_chunk(struct copy *c, int fd, char *out, size_t len, uint64_t at)
{
    if (next_data_offset(fd, at) >= at + len) {
        memset(out, 0, len);
    } else if (copy_pread_with_zero_padding(fd, out, len, at) < 0) {
        return err_set(c->e, RC_IO, "cannot read '%s': %s", fd == c->from ? c->from_name : c->to_name,
                       strerror(errno));
    }
    return RC_OK;
}

static int write_blocks_or_punch_hole(struct copy *c, enum difference kind, const char *data, size_t len,
                                      uint64_t at)
{
    int rc;

    if (kind == SAME || (kind == ZEROS && fallocate(c->to, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                                                    (off_t)at, (off_t)len) == 0)) {
        return RC_OK;
    }
    c->pace->copied += len;
    rc = check_free_space(c, len);
    return rc == RC_OK ? write_all(c, data, len, (off_t)at) : rc;
}

static int copy_changed_blocks_in_chunk(struct copy *c, uint64_t at, size_t len)
{
    static alignas(COPY_ALIGN) char new[CHUNK], old[CHUNK];
    enum difference run = SAME;
    size_t begin = 0;
    int rc = read_chunk(c, c->from, new, len, at);

    rc = rc == RC_OK ? read_chunk(c, c->to, old, len, at) : rc;
    for (size_t i = 0; i < len && rc == RC_OK; i += BLOCK) {
        size_t part = len - i < BLOCK ? len - i : BLOCK;
        bool zeros = is_buffer_all_zeros(new + i, part);
        enum difference kind = memcmp(new + i, old + i, part) == 0 ? SAME : zeros ? ZEROS : DATA;

        c->pace->done += zeros ? 0 : part;
        c->pace->unchanged += kind == SAME && !zeros ? part : 0;
        if (kind != run) {
            rc = write_blocks_or_punch_hole(c, run, new + begin, i - begin, at + begin);
            run = kind;
            begin = i;
        }
    }
    return rc == RC_OK ? write_blocks_or_punch_hole(c, run, new + begin, len - begin, at + begin) : rc;
}

static struct copy make_copy_context(struct copy_pace *p, const struct copy_pair *f, struct err *e)
{
    return (struct copy){
        .pace = p, .from = f->from, .to = f->to, .from_name = f->from_name, .to_name = f->to_name, .e = e};
}

int copy_changed_blocks_in_range(struct copy_pace *p, const struct copy_pair *f, uint64_t at, uint64_t end,
                                 struct err *e)
{
    struct copy c = make_copy_context(p, f, e);
    size_t chunk = chunk_size_for_rate_limit(p) / BLOCK * BLOCK;
    int rc = RC_OK;

    p->began_ms = p->began_ms != 0 ? p->began_ms : monotonic_ms();
    end = align_up_for_direct_io(end);
    for (at = at / COPY_ALIGN * COPY_ALIGN; rc == RC_OK && at < end; at += chunk) {
        uint64_t from = next_data_offset(f->from, at), to = next_data_offset(f->to, at);

        at = from < to ? from : to;
        if (at >= end) {
            break;
        }
        rc = copy_changed_blocks_in_chunk(&c, at, end - at < chunk ? (size_t)(end - at) : chunk);
        rc = rc == RC_OK ? throttle_and_check_abort(&c) : rc;
    }
    return rc;
}

static int resize_copy_to_source_size(struct copy *c, uint64_t *size)
{
    struct stat st;

    if (fstat(c->from, &st) < 0) {
        return err_set(c->e, RC_IO, "cannot access '%s': %s", c->from_name, strerror(errno));
    }
    *size = (uint64_t)st.st_size;
    return ftruncate(c->to, st.st_size) == 0 ? RC_OK : set_write_error_from_errno(c);
}

int copy_resize_and_sync_target(const struct copy_pair *f, struct err *e)
{
    struct copy c = make_copy_context(NULL, f, e);
    uint64_t size;
    int rc = resize_copy_to_source_size(&c, &size);

    return rc == RC_OK && fsync(f->to) < 0 ? set_write_error_from_errno(&c) : rc;
}

int copy_all_changed_blocks(struct copy_pace *p, const struct copy_pair *f, struct err *e)
{
    struct copy c = make_copy_context(p, f, e);
    uint64_t size = 0;
    int rc = resize_copy_to_source_size(&c, &size);

    copy_enable_direct_io(f->from);
    copy_enable_direct_io(f->to);
    rc = rc == RC_OK ? copy_changed_blocks_in_range(p, f, 0, size, e) : rc;
    return rc == RC_OK ? copy_resize_and_sync_target(f, e) : rc;
}
