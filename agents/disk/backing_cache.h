/*
 * backing_cache.h - remembers the backing files of other VMs' disks between runs of the agent.
 *
 * Before a start, the agent reads the header of other VMs' disks (D10). Starting n VMs would thus read n * n
 * headers. One reading is enough for every start that was requested before it.
 */
#ifndef CLUSTERD_AGENTS_BACKING_CACHE_H
#define CLUSTERD_AGENTS_BACKING_CACHE_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/buf.h"

struct backing_cache {
    const char *directory;        /* borrowed */
    char file[PATH_MAX];          /* "": nothing is remembered */
    uint64_t session, now, since; /* see the agent's parameter `images_time` */
    struct buf stored, added;     /* arrays of records; the stored ones are sorted */
};

/* A backing chain is summarized as a Bloom filter: the union of these bits of its files. */
uint64_t backing_bits(dev_t dev, uint64_t inode);

/* times: "SESSION NOW SINCE". With any other text, or if the file cannot be read, the cache is empty. */
void backing_cache_open(struct backing_cache *c, const char *directory, const char *times);
/* False: the image has not been read since `since`. */
bool backing_cache_get(const struct backing_cache *c, const char *image, uint64_t *chain);
void backing_cache_put(struct backing_cache *c, const char *image, uint64_t chain);
/* Stores what was put, if possible, and frees the memory. */
void backing_cache_close(struct backing_cache *c);

#endif
