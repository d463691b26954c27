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

#include "common/err.h"

/* How far all copies of one action are. */
struct copy_pace {
    uint64_t total, done; /* bytes: of all files, and of what is in the new ones */
    uint64_t copied;      /* … of that by copying */
    uint64_t limit;       /* bytes a second; 0: as fast as it goes */
    long began_ms;        /* since when the limit counts */
    uint64_t began_at;    /* `copied` then */
    long said_ms;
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

#endif
