/*
 * copy_data.h - the bytes of a file in a new one.
 *
 * Where the file system can, both share them (a reflink: the same time for any size). Else its data alone are
 * copied, so that the new file is as sparse as the old one.
 */
#ifndef CLUSTERD_AGENTS_COPY_DATA_H
#define CLUSTERD_AGENTS_COPY_DATA_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "common/err.h"

/* How far all copies of one action are. */
struct copy_pace {
    uint64_t total, done; /* bytes: of all files, and of what is in the new ones */
    uint64_t copied;      /* … of that by copying */
    uint64_t limit;       /* bytes a second; 0: as fast as it goes */
    long began_ms;        /* since when the limit counts */
    uint64_t began_at;    /* `copied` then */
    long said_ms;
    uint64_t unchanged; /* bytes that the target had already */
    pid_t qemu;         /* if not 0, the copy fails once this process has exited */
};

#define COPY_ALIGN 4096 /* of offsets, lengths and buffers, for O_DIRECT */

/* An original and its copy. */
struct copy_pair {
    int from, to;
    const char *from_name, *to_name;
};

/* The bytes that a file takes on its volume, which are what there is to copy. */
uint64_t copy_data_size(const struct stat *st);
/*
 * Fills the empty file `to` with what `from` has, and syncs it; their names are for messages. Prints
 * "progress: FRACTION remaining=BYTES total=BYTES" at most twice a second. RC_OK, RC_IO (a full volume too),
 * or RC_FAILED once bounded_cancelled().
 */
int copy_data(struct copy_pace *p, int from, const char *from_name, int to, const char *to_name,
              struct err *e);

/* ---- updating a copy: the files are compared, and only the blocks that differ are written ---- */

/* Like copy_data(), for a `to` with any contents. Both descriptors bypass the page cache afterwards. */
int copy_all_changes(struct copy_pace *p, const struct copy_pair *f, struct err *e);
/* After copy_all_changes(): the same for the bytes from `at` to `end`. Call copy_finish() after the last
 * part. */
int copy_changes(struct copy_pace *p, const struct copy_pair *f, uint64_t at, uint64_t end, struct err *e);
/* Gives the copy the original's size, and syncs it. */
int copy_finish(const struct copy_pair *f, struct err *e);

/* The page cache may be stale if QEMU or another host writes the file. */
void copy_bypass_cache(int fd);
/* Reads an aligned range. Bytes after the end of the file are zeros. 0, or -1 with errno. */
int copy_read(int fd, void *out, size_t len, uint64_t at);

#endif
