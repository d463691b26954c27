/*
 * delta.h - what has changed on a VM's disks from one point in time to a later one: one file for all disks.
 *
 * The same file waits in the source's spool, crosses the line, and lies at the target until it is applied:
 * docs/formats.md has its layout. Each record has a checksum, and the end has one of all of them. To apply
 * one twice does no harm.
 *
 * A large one comes in parts, files of their own. They are applied in their order, for a later one may have
 * newer contents of a block that an earlier one has as well; and only with the last one is the replica at the
 * point, a single moment of all disks.
 */
#ifndef CLUSTERD_REPLICA_DELTA_H
#define CLUSTERD_REPLICA_DELTA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/cleanup.h"
#include "common/err.h"

#define DELTA_BLOCK     65536
#define DELTA_DISKS_MAX 64
#define DELTA_XML_MAX   (64 * 1024)

struct delta_disk {
    char name[32]; /* the disk's target: vda; letters, digits, '-', '_' and '.', which is not the first */
    uint64_t size; /* bytes that the guest sees */
};

struct delta_head {
    uint64_t point; /* its number; they grow, and none is used twice */
    uint64_t base;  /* the point that it builds upon; 0: nothing, all that it does not name are zeros */
    int64_t time_ms;
    uint32_t part; /* 0, 1, … */
    bool last;     /* of the parts */
    bool quiesced; /* the guest had its file systems frozen */
    unsigned disks;
    struct delta_disk disk[DELTA_DISKS_MAX];
    char xml[DELTA_XML_MAX]; /* the VM's definition; "": as at the base */
};

struct delta_extent {
    unsigned disk; /* index into the head's */
    uint64_t offset;
    uint32_t len; /* at most DELTA_BLOCK, unless zero */
    bool zero;
    const void *data; /* until the next call; NULL when zero */
};

struct delta_writer;
struct delta_reader;

/* Writes behind what fd has; the caller makes it durable. */
int delta_begin(struct delta_writer **out, int fd, const struct delta_head *head, struct err *e);
/*
 * len: at most DELTA_BLOCK. Zeros are found and cost nothing; the rest is compressed where that pays. Within
 * a file the extents come in their order: by disk, then by offset, none twice.
 */
int delta_put(struct delta_writer *w, unsigned disk, uint64_t offset, const void *data, uint32_t len,
              struct err *e);
int delta_put_zeros(struct delta_writer *w, unsigned disk, uint64_t offset, uint64_t len, struct err *e);
/* What it has taken up so far in the file, and of the disks; there without the zeros. */
void delta_size(const struct delta_writer *w, uint64_t *stored, uint64_t *changed);
/* last: of the parts; it is known only now. Frees w, also after an error. */
int delta_end(struct delta_writer *w, bool last, struct err *e);
void delta_abandon(struct delta_writer *w);

/* RC_BAD_INPUT for whatever is not exactly what a writer makes; nothing that it says is believed before. */
int delta_open(struct delta_reader **out, int fd, struct delta_head *head, struct err *e);
/* 1 and *x; 0 at the sound end; or a negative code. */
int delta_next(struct delta_reader *r, struct delta_extent *x, struct err *e);
void delta_close(struct delta_reader *r);
DEFINE_CLEANUP(cleanup_delta, struct delta_reader *, delta_close)
#define AUTO_DELTA CLEANUP(cleanup_delta)
/* Reads all of it: whether it is whole. */
int delta_check(int fd, struct delta_head *head, struct err *e);

#endif
