/*
 * delta_format.h - a delta in its file: the head, then records, the last of which is the end.
 *
 * The head is written last of all, into the place that was left for it: what a writer did not finish has
 * none.
 */
#ifndef CLUSTERD_REPLICA_DELTA_FORMAT_H
#define CLUSTERD_REPLICA_DELTA_FORMAT_H

#include "common/buf.h"
#include "common/hash.h"
#include "replica/delta/delta.h"

#define DELTA_MAGIC   "clsdelta"
#define DELTA_VERSION 1
#define DELTA_PREFIX  16 /* magic, version, length of the rest */
#define DELTA_SUM     16 /* behind the rest: XXH3's 128 bits of all before */
#define DELTA_HEAD_MAX                                                                                       \
    (DELTA_PREFIX + 64 + DELTA_DISKS_MAX * (4 + sizeof(((struct delta_disk *)0)->name) + 8) +                \
     DELTA_XML_MAX + DELTA_SUM)
#define DELTA_RECORD  28
#define DELTA_RUN_MAX (1u << 30) /* bytes of zeros in one record */

enum delta_kind {
    DELTA_END, /* offset: how many records there are; behind it stands the sum of their sums, and no more */
    DELTA_ZEROS,
    DELTA_PLAIN,
    DELTA_ZSTD,
};

struct delta_record {
    uint8_t kind, disk;
    uint32_t len;    /* of the disk */
    uint32_t stored; /* bytes that follow */
    uint64_t offset;
    uint64_t sum; /* XXH3 of what comes before it and of the bytes that follow */
};

/* The head as bytes; its length depends on the texts alone. */
void delta_put_head(struct buf *b, const struct delta_head *head);

/* With the r->stored bytes that belong to it. Returns the sum, which r need not have. */
uint64_t delta_put_record(struct buf *b, const struct delta_record *r, const void *data);
/* The sum of the sums, continued. */
uint64_t delta_chain(uint64_t chain, uint64_t sum);

#endif
