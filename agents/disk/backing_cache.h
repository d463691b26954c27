/*
 * backing_cache.h - remembers, between runs of the agent, which backing files other VMs' disks have.
 *
 * Before it starts a VM, the agent reads the headers of other VMs' disks, to check that none of them is an
 * overlay of this VM's disks (D10). Without a cache, starting n VMs would read n * n headers. A cached
 * result is valid for every VM start that was requested before the header was read. The agent also tells
 * clusterd which disks have a backing file at all, so that later starts receive only those.
 */
#ifndef CLUSTERD_AGENTS_BACKING_CACHE_H
#define CLUSTERD_AGENTS_BACKING_CACHE_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/buf.h"

struct backing_cache {
    const char *directory; /* borrowed */
    char file[PATH_MAX];   /* "" if caching is disabled */
    /* From the agent parameter `images_time`. `session` identifies the current run of clusterd. `now` and
     * `since` are journal indexes: new records store `now`, and a record with an index below `since` is
     * out of date. */
    uint64_t session, now, since;
    /* Arrays of records: `stored` was loaded from the file and is sorted, and `added` holds this run's
     * results. */
    struct buf stored, added;
    bool loaded;
    uint64_t oldest; /* the lowest journal index among the records that this run has used or added */
    int lock;        /* held by backing_cache_wait_for_other_agents(), or -1 */
};

/* Returns the Bloom filter bits of one file. A backing chain is summarized as the union of its files'
 * bits. */
uint64_t backing_file_bloom_bits(dev_t dev, uint64_t inode);

/* Loads the cache from its file in `directory`. `session_now_since` holds three numbers, "SESSION NOW SINCE",
 * for the members of struct backing_cache with those names. With any other text, or if the file cannot be
 * read, the cache is empty. */
void backing_cache_open(struct backing_cache *c, const char *directory, const char *session_now_since);
/* Waits until other agents have saved what they are reading, and keeps them waiting in turn. Call this before
 * reading many images. */
void backing_cache_wait_for_other_agents(struct backing_cache *c);
/* Looks up the Bloom filter of the image's backing files. Returns false if the image has no record, or
 * only one from before journal index c->since. */
bool backing_cache_get(struct backing_cache *c, const char *image, uint64_t *chain_bloom_bits);
void backing_cache_put(struct backing_cache *c, const char *image, uint64_t chain_bloom_bits);
/* Saves the added records, if possible, and frees the cache. */
void backing_cache_close(struct backing_cache *c);

#endif
