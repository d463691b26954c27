/*
 * backing_cache.h - caches the backing files of other VMs' disks between runs of the agent.
 *
 * Before a start, the agent reads the headers of other VMs' disks (D10). Without a cache, starting n VMs
 * would read n * n headers. A cached result is valid for every start that was requested before the header
 * was read.
 */
#ifndef CLUSTERD_AGENTS_BACKING_CACHE_H
#define CLUSTERD_AGENTS_BACKING_CACHE_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/buf.h"

struct backing_cache {
    const char *directory; /* borrowed */
    char file[PATH_MAX];   /* "" if caching is disabled */
    /* From the parameter `images_time`. `session` identifies clusterd's session. New records are stamped
     * with `now`, and records stamped before `since` are out of date. */
    uint64_t session, now, since;
    /* Arrays of records: `stored` was loaded from the file and is sorted, and `added` holds this run's
     * results. */
    struct buf stored, added;
};

/* Returns the Bloom filter bits of one file. A backing chain is summarized as the union of its files'
 * bits. */
uint64_t backing_file_bloom_bits(dev_t dev, uint64_t inode);

/* Loads the cache. times is "SESSION NOW SINCE". With any other text, or if the file cannot be read, the
 * cache is empty. */
void backing_cache_open(struct backing_cache *c, const char *directory, const char *times);
/* Looks up the summary of the image's backing chain. Returns false if the image has not been read since
 * c->since. */
bool backing_cache_get(const struct backing_cache *c, const char *image, uint64_t *chain);
void backing_cache_put(struct backing_cache *c, const char *image, uint64_t chain);
/* Saves the added records, if possible, and frees the cache. */
void backing_cache_close(struct backing_cache *c);

#endif
