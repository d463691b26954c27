/* cycle_impl.h - the internal state of a replication cycle. */
#ifndef CLUSTERD_REPLICA_CYCLE_IMPL_H
#define CLUSTERD_REPLICA_CYCLE_IMPL_H

#include "replica/send/cycle.h"
#include "replica/store/firmware_disks.h"
#include "replica/protocol/notes.h"
#include "replica/send/source.h"
#include "replica/send/spool.h"

#define CYCLE_SUMS  16384          /* block checksums fetched at a time; covers 1 GiB */
#define CYCLE_LARGE (256ull << 20) /* more changed bytes than this are sent by a bulk copy */

struct cycle {
    struct sender *to;
    struct cycle_status *news;
    struct source *vm;
    struct spool spool;
    uint64_t large; /* more changed bytes than this need a bulk copy; normally CYCLE_LARGE */
    struct replica_stats figures;
    struct replica_state there; /* the replica's state */
    uint64_t base;              /* the replica's point, complete or not, that the next delta builds on */
    uint64_t since;             /* the number of the mark that records the writes made after point `base` */
    uint64_t number;            /* the last number used for a point or mark */
    uint64_t bytes;             /* bytes sent */
    struct delta_head head;
    struct firmware_disks firmware; /* UEFI and TPM state, sent as extra disks after the real ones */
    bool compare;                   /* skip blocks that match the replica's checksums in sum[] */
    struct block_sum sum[CYCLE_SUMS];
    unsigned sum_disk;
    uint64_t sum_first;
    size_t sums;
    /* If not NULL, nothing is spooled: the bytes that would be sent are only added to *counted
     * (count_bytes_to_copy()). */
    uint64_t *counted;
    struct store_bulk *bulk; /* takes the blocks of a backup's large copy instead of the spool */
};

/* Runs the cycle once the VM's disks have been opened for reading (c->vm, see source.h). */
int cycle_run_on_opened_vm(struct cycle *c, struct err *e);

#endif
