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
    struct cipher cipher[DELTA_DISKS_MAX]; /* the disks point to these */
    bool has_new_key;                      /* the target holds a disk with another key, or with none */
    struct delta_head head;
    struct firmware_disks firmware; /* UEFI and TPM state, sent as extra disks after the real ones */
    bool compare;                   /* skip blocks that match the replica's checksums in sum[] */
    struct block_sum sum[CYCLE_SUMS];
    unsigned sum_disk;
    uint64_t sum_first;
    size_t sums;
    /* If not NULL, nothing is spooled: the bytes that would be sent are only added to *counted
     * (cycle_count_bytes_to_copy()). */
    uint64_t *counted;
    struct store_bulk *bulk; /* takes the blocks of a backup's large copy instead of the spool */
};

static inline bool cycle_is_backup(const struct cycle *c)
{
    return c->to->backup;
}

/* Runs the cycle once the VM's disks have been opened for reading (c->vm, see source.h). */
int cycle_run_on_opened_vm(struct cycle *c, struct err *e);

/* ---- cycle_cipher.c ---- */

/* Chooses how each encrypted disk is stored, and adds the labels to the VM's definition. Call this once
 * c->there is known. Returns RC_REFUSED if a plain copy lacks the operator's consent. */
int cycle_choose_ciphers(struct cycle *c, struct err *e);

/* ---- cycle_point.c ---- */

/*
 * Returns a number that no point or mark has used. It is the current time, so that numbers increase across
 * all nodes, but always exceeds the previous number in case a clock has gone back.
 */
uint64_t cycle_allocate_number(struct cycle *c);
/* Fills in the delta header for a new point, and reads the VM's firmware state. */
int cycle_build_delta_head(struct cycle *c, uint64_t point, struct err *e);
/* Writes the changes since the mark c->since to the spool, as a complete recovery point. */
int cycle_make_recovery_point(struct cycle *c, bool follows_bulk_copy, struct err *e);

/* ---- cycle_send.c ---- */

/* Signals progress, so that the cycle is not killed as hung. */
void cycle_signal_alive(const struct cycle *c);
/* If `rc` is a connection failure, sleeps and returns true so that the caller retries, for up to five
 * minutes in total. *seconds_waited must start at 0. */
bool cycle_wait_if_link_down(const struct cycle *c, int rc, int *seconds_waited);
/* Sends all spooled files in order. With `wait_out_outage`, waits out a network outage. */
int cycle_send_spooled_files(struct cycle *c, bool wait_out_outage, struct err *e);

/* ---- cycle_bulk.c ---- */

/* Sends the whole disks, or all changes since the mark c->since, reading them while the guest writes.
 * Repeats with the blocks written meanwhile, until few remain for the final point-in-time capture. */
int cycle_run_bulk_copy(struct cycle *c, struct err *e);
/* Counts the bytes that cycle_run_bulk_copy() would send. Reads all disks but writes nothing. c->since must
 * be 0. */
int cycle_count_bytes_to_copy(struct cycle *c, uint64_t *bytes, struct err *e);

/* ---- cycle_space.c ---- */

/* Returns RC_REFUSED if a backup to the VM's own volume would use the space reserved for VMs. */
int cycle_check_space_for_backup(struct cycle *c, struct err *e);

#endif
