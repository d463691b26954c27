/* cycle_impl.h - the internal state of a replication cycle. */
#ifndef CLUSTERD_REPLICA_CYCLE_IMPL_H
#define CLUSTERD_REPLICA_CYCLE_IMPL_H

#include "replica/send/cycle.h"
#include "replica/store/firmware_disks.h"
#include "replica/protocol/notes.h"
#include "replica/send/source.h"
#include "replica/send/spool.h"

#define CYCLE_SUMS  16384          /* block checksums fetched at a time; covers 1 GiB */
#define CYCLE_LARGE (256ull << 20) /* larger changes are read live and sent in parts */

struct cycle {
    struct sender *to;
    struct cycle_status *news;
    struct source *vm;
    struct spool spool;
    uint64_t large; /* the size from which changes count as large; normally CYCLE_LARGE */
    struct replica_stats figures;
    struct replica_state there; /* the replica's state */
    uint64_t base;              /* the replica's point, complete or not, that the next delta builds on */
    uint64_t since;             /* the mark that records the writes which `base` does not have */
    uint64_t number;            /* the last number used for a point or mark */
    uint64_t bytes;             /* bytes sent */
    struct delta_head head;
    struct firmware_disks firmware; /* listed after the other disks in the header */
    bool compare;                   /* skip blocks that match the replica's checksums in sum[] */
    struct block_sum sum[CYCLE_SUMS];
    unsigned sum_disk;
    uint64_t sum_first;
    size_t sums;
    /* If not NULL, the bytes to send are only added up here (count_bytes_to_copy()). */
    uint64_t *counted;
};

/* Runs the cycle for a VM whose source is already open. */
int cycle_run_on_opened_vm(struct cycle *c, struct err *e);

#endif
