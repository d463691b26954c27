/*
 * qcow2_walk.h - finds the parts of a qcow2 file that might have changed, given the guest's writes.
 *
 * One walk through the file's tables reports every metadata block, plus each data cluster that the guest
 * has written or whose mapping has changed. The clusters of internal snapshots never change. A walk is
 * allowed while QEMU writes the file: a mapping that QEMU has not flushed yet shows up as a change in a
 * later walk. Before the last walk, QEMU must have stopped writing and closed the file for writing.
 *
 * A dirty bitmap on the file itself would be simpler, but with such a bitmap QEMU aborts if a write that
 * extends the file fails.
 */
#ifndef CLUSTERD_AGENTS_QCOW2_WALK_H
#define CLUSTERD_AGENTS_QCOW2_WALK_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/hash.h"

/* A range of bytes: [at, end). */
struct range {
    uint64_t at, end;
};

/* The state kept between walks. Zero the struct, then set its first five members. */
struct qcow2_walk {
    int fd;
    const char *path;
    int (*visit)(void *ctx, struct range part, struct err *e);
    void *ctx;
    /* The first walk refuses an image whose L2 tables take more bytes than this. 0 means no limit. */
    uint64_t most_l2_bytes;

    bool begun;
    unsigned cluster_bits;
    uint8_t **l2; /* owned: the L2 tables of the previous walk, by L1 index */
    size_t tables;
    struct hash snapshots;
};

/*
 * The first call only records the cluster mapping; the caller then copies the whole file. Each later call
 * passes the parts to copy again to visit(). `guest_writes` holds the n sorted ranges of the disk that the
 * guest has written since just before the previous call. Returns RC_REFUSED if the image has an unknown
 * feature, or its snapshots have changed.
 */
int qcow2_walk_changed_ranges(struct qcow2_walk *w, const struct range *guest_writes, size_t n,
                              struct err *e);
void qcow2_walk_fini(struct qcow2_walk *w);

#endif
