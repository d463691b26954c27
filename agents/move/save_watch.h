/*
 * save_watch.h - follows a save file while libvirt writes it: flushes the new data to the storage, and
 * computes the checksum while that data is still in the page cache. The storage is thus never read.
 */
#ifndef CLUSTERD_AGENTS_SAVE_WATCH_H
#define CLUSTERD_AGENTS_SAVE_WATCH_H

#include <stdint.h>

#include "common/hash.h"
#include "move/growing.h"

struct save_watch {
    const char *path;
    int file;                /* -1 until libvirt has created the file */
    bool failed;             /* nothing more is flushed or checksummed; the save itself is not affected */
    _Atomic uint64_t stored; /* bytes that have reached the storage */
    uint64_t bytes;          /* bytes in `sum`: all but the last GROWING_HELD stored ones */
    struct growing_sum *sum;
    uint8_t *chunk;
    uint8_t head[GROWING_BLOCK]; /* the file's first block, as it was added to the checksum */
};

/* Sets w->failed if out of memory. Call save_watch_fini() in any case. */
void save_watch_init(struct save_watch *w, const char *path);
void save_watch_fini(struct save_watch *w);

/* The file's size, or 0. Does not wait for the storage, and any thread may call it. */
uint64_t save_watch_written(const struct save_watch *w);
/*
 * Flushes and checksums new data, and returns true if there was any. With `in_steps`, handles only a few
 * megabytes, so that a reader on another host need not wait for all that has piled up in the page cache.
 */
bool save_watch_advance(struct save_watch *w, bool in_steps);
/* Call this when the file is complete. Returns false if the checksum must be computed from the file instead.
 */
bool save_watch_finish(struct save_watch *w, uint64_t *bytes, struct hash *sum);

#endif
