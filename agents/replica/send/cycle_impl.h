/* cycle_impl.h - what the parts of a cycle share. */
#ifndef CLUSTERD_REPLICA_CYCLE_IMPL_H
#define CLUSTERD_REPLICA_CYCLE_IMPL_H

#include "replica/send/cycle.h"
#include "replica/store/firmware_disks.h"
#include "replica/protocol/notes.h"
#include "replica/send/source.h"
#include "replica/send/spool.h"

#define CYCLE_SUMS  16384          /* blocks whose checksums are asked for at a time: 1 GiB */
#define CYCLE_LARGE (256ull << 20) /* more changes than that are read as the VM runs, and sent in parts */

struct cycle {
    struct sender *to;
    struct cycle_news *news;
    struct source *vm;
    struct spool spool;
    uint64_t large; /* CYCLE_LARGE */
    struct figures figures;
    struct sent there; /* what the other site has */
    uint64_t base;     /* its point, or the parts of one, that the next delta builds upon */
    uint64_t since;    /* the mark that counts what that does not have */
    uint64_t number;   /* the last one that a point or mark has had */
    uint64_t bytes;    /* that have crossed the line */
    struct delta_head head;
    struct firmware_disks firmware; /* behind the head's other disks */
    bool compare; /* while much is read: the other site may have it already; its checksums: */
    struct block_sum sum[CYCLE_SUMS];
    unsigned sum_disk;
    uint64_t sum_first;
    size_t sums;
    uint64_t *counted; /* not NULL during cycle_count() */
};

/* The whole of it, for a VM that is open. */
int cycle_turn(struct cycle *c, struct err *e);

#endif
