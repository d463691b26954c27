/*
 * delta_format.h - the layout of a delta file: a header, then records, the last of which is DELTA_END.
 *
 * The header is written last, into space reserved for it. An unfinished file therefore has no header.
 */
#ifndef CLUSTERD_REPLICA_DELTA_FORMAT_H
#define CLUSTERD_REPLICA_DELTA_FORMAT_H

#include "common/buf.h"
#include "common/hash.h"
#include "replica/delta/delta.h"

#define DELTA_MAGIC   "clsdelta"
#define DELTA_VERSION 1
#define DELTA_PREFIX  16 /* size of the header's first fields: magic, version and length of the rest */
/* The size of the checksum that ends the header: a 128-bit XXH3 of all preceding bytes. */
#define DELTA_SUM 16
#define DELTA_HEAD_MAX                                                                                       \
    (DELTA_PREFIX + 64 + DELTA_DISKS_MAX * (4 + sizeof(((struct delta_disk *)0)->name) + 8) +                \
     DELTA_XML_MAX + DELTA_SUM)
#define DELTA_RECORD  28
#define DELTA_RUN_MAX (1u << 30) /* maximum run of zeros in one record, in bytes */

enum delta_kind {
    /* The last record. Its `offset` holds the record count, and only the overall checksum follows it. */
    DELTA_END,
    DELTA_ZEROS,
    DELTA_PLAIN,
    DELTA_ZSTD,
};

struct delta_record {
    uint8_t kind, disk;
    uint32_t len;    /* length of the extent on the disk */
    uint32_t stored; /* length of the data that follows the record */
    uint64_t offset;
    uint64_t sum; /* XXH3 of the preceding fields and of the data */
};

/* Encodes the header. Its length depends only on the disk names and the XML, so space for it can be
 * reserved before the other fields are final. */
void delta_encode_header(struct buf *b, const struct delta_head *head);

/* Encodes a record and its r->stored bytes of data. Computes and returns the checksum; r->sum is ignored. */
uint64_t delta_encode_record(struct buf *b, const struct delta_record *r, const void *data);
/* Adds a record's checksum to the running checksum of all records. */
uint64_t delta_extend_running_checksum(uint64_t running_checksum, uint64_t record_checksum);

#endif
