/*
 * copy_data.h - copies a file's contents to a new file, or updates an existing copy.
 *
 * If the file system supports reflinks, the two files share their blocks, which takes the same time for
 * any size. Otherwise holes are skipped, so that the new file is as sparse as the original.
 */
#ifndef CLUSTERD_AGENTS_COPY_DATA_H
#define CLUSTERD_AGENTS_COPY_DATA_H

#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "common/err.h"

/* The progress and rate limit shared by all copies of one agent action. */
struct copy_pace {
    uint64_t total, done; /* the size of all files, and how many of those bytes are done */
    uint64_t copied;      /* bytes actually copied, not reflinked or skipped */
    uint64_t limit;       /* bytes per second; 0: unlimited */
    long began_ms;        /* start of the rate limit's current period */
    uint64_t began_at;    /* the value of `copied` at began_ms */
    long said_ms;
    uint64_t unchanged; /* bytes that already matched on the target */
    pid_t qemu;         /* the VM's QEMU process, or 0; the copy fails once it has exited */
};

#define COPY_ALIGN 4096 /* O_DIRECT alignment of offsets, lengths and buffers */

/* An original and its copy. */
struct copy_pair {
    int from, to;
    const char *from_name, *to_name;
};

/* Returns the number of bytes to copy: the file's allocated size, at most its length. */
uint64_t copy_estimate_bytes_for_file(const struct stat *st);
/* Prints "progress: FRACTION remaining=BYTES total=BYTES" for `done` bytes, unless the total is 0. */
void copy_print_progress(const struct copy_pace *p, uint64_t done);
/*
 * Copies `from_fd` into the empty file `to_fd`, and syncs `to_fd`. The names are for messages. Prints
 * the progress at most twice a second. Returns RC_OK, RC_IO (also for a full volume), or RC_FAILED if the
 * action is cancelled.
 */
int copy_file_contents(struct copy_pace *p, int from_fd, const char *from_name, int to_fd,
                       const char *to_name, struct err *e);

/* ---- updating a copy: the files are compared, and only the blocks that differ are written ---- */

/* Like copy_file_contents(), but `to` does not have to be empty, and only differing blocks are written.
 * Both descriptors bypass the page cache afterwards. */
int copy_all_changed_blocks(struct copy_pace *p, const struct copy_pair *f, struct err *e);
/* Like copy_all_changed_blocks(), but only for the bytes from `at` to `end`. Call
 * copy_resize_and_sync_target() after the last range. */
int copy_changed_blocks_in_range(struct copy_pace *p, const struct copy_pair *f, uint64_t at, uint64_t end,
                                 struct err *e);
/* Gives the copy the original's size, and syncs it. */
int copy_resize_and_sync_target(const struct copy_pair *f, struct err *e);

/* Switches fd to direct I/O, because the page cache may be stale if QEMU or another host writes the file. */
void copy_enable_direct_io(int fd);
/* Reads an aligned range, padded with zeros after the end of the file. Returns 0, or -1 with errno set. */
int copy_pread_with_zero_padding(int fd, void *out, size_t len, uint64_t at);

#endif
