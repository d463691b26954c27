#include "disk/backing_cache.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/hash.h"
#include "common/rc.h"

#define NAME        "backing-files"
#define RECORDS_MAX 262144 /* a cache file with more records is ignored, and replaced */
#define WAIT_MS     15000  /* the other agent might hang on a volume that this one does not need */

struct record {
    uint64_t key;   /* hash of the image's path and clusterd's session */
    uint64_t index; /* clusterd's journal position just before the image's header was read */
    uint64_t chain;
};

uint64_t backing_file_bloom_bits(dev_t dev, uint64_t inode)
{
    const uint64_t file[] = {dev, inode};
    uint64_t h = hash_bytes((struct hash){0, 0}, file, sizeof file).lo;

    return UINT64_C(1) << (h % 64) | UINT64_C(1) << (h / 64 % 64) | UINT64_C(1) << (h / 4096 % 64);
}

static uint64_t cache_key_for_image(const struct backing_cache *c, const char *image)
{
    return hash_bytes((struct hash){c->session, 0}, image, strlen(image)).lo;
}

static int compare_records_by_key(const void *a, const void *b)
{
    uint64_t x = ((const struct record *)a)->key, y = ((const struct record *)b)->key;

    return (x > y) - (x < y);
}

static size_t record_count(const struct buf *records)
{
    return records->len / sizeof(struct record);
}

static struct record *find_record(const struct buf *records, uint64_t key)
{
    const struct record wanted = {.key = key};

    return record_count(records) > 0
               ? bsearch(&wanted, records->data, record_count(records), sizeof wanted, compare_records_by_key)
               : NULL;
}

static void load_records(struct backing_cache *c)
{
    if (files_read(c->file, RECORDS_MAX * sizeof(struct record), &c->stored, NULL) != RC_OK ||
        c->stored.len % sizeof(struct record) != 0) {
        buf_reset(&c->stored);
    }
}

void backing_cache_open(struct backing_cache *c, const char *directory, const char *session_now_since)
{
    char *end;

    *c = (struct backing_cache){.directory = directory, .stored = BUF_INIT, .added = BUF_INIT, .lock = -1};
    c->session = strtoull(session_now_since, &end, 10);
    c->oldest = c->now = strtoull(end, &end, 10);
    c->since = strtoull(end, &end, 10);
    if (c->now == 0 || *end != '\0' ||
        snprintf(c->file, sizeof c->file, "%s/" NAME, directory) >= (int)sizeof c->file) {
        c->file[0] = '\0';
    }
}

void backing_cache_wait_for_other_agents(struct backing_cache *c)
{
    c->lock = c->file[0] != '\0' ? lock_take(c->directory, NAME, WAIT_MS, NULL) : -1;
}

bool backing_cache_get(struct backing_cache *c, const char *image, uint64_t *chain_bloom_bits)
{
    const struct record *r;

    if (!c->loaded && c->file[0] != '\0') {
        load_records(c);
    }
    c->loaded = true;
    r = find_record(&c->stored, cache_key_for_image(c, image));
    if (r == NULL || r->index < c->since) {
        return false;
    }
    c->oldest = r->index < c->oldest ? r->index : c->oldest;
    *chain_bloom_bits = r->chain;
    return true;
}

void backing_cache_put(struct backing_cache *c, const char *image, uint64_t chain_bloom_bits)
{
    buf_raw(&c->added, &(struct record){cache_key_for_image(c, image), c->now, chain_bloom_bits},
            sizeof(struct record));
}

/* Merges this run's records into the cache file. Agents that run at the same time might overwrite each
 * other's records, which only means that those images are read again. */
static void save_records(struct backing_cache *c)
{
    const struct record *added = (const struct record *)(const void *)c->added.data;
    struct buf new = BUF_INIT;

    for (size_t i = 0; i < record_count(&c->added); i++) {
        struct record *old = find_record(&c->stored, added[i].key);

        if (old != NULL) {
            *old = added[i];
        } else {
            buf_raw(&new, &added[i], sizeof added[i]);
        }
    }
    if (new.len > 0 && !new.failed) {
        buf_raw(&c->stored, new.data, new.len);
    }
    buf_fini(&new);
    if (!c->stored.failed && record_count(&c->stored) > 0) {
        qsort(c->stored.data, record_count(&c->stored), sizeof(struct record), compare_records_by_key);
        (void)files_replace(c->file, c->stored.data, c->stored.len, 0600, NULL);
    }
}

void backing_cache_close(struct backing_cache *c)
{
    bool changed = c->file[0] != '\0' && c->added.len > 0 && !c->added.failed;
    AUTO_CLOSE int lock = changed && c->lock < 0 ? lock_take(c->directory, NAME, 0, NULL) : c->lock;

    if (changed && lock >= 0) {
        save_records(c);
    }
    buf_fini(&c->stored);
    buf_fini(&c->added);
}
