/*
 * cycle.h - one replication cycle: sends a VM's disks, as of one instant, to the replica site as its
 * newest point.
 *
 * Each cycle runs in its own process, which might die at any moment; the next cycle cleans up and
 * continues. What to send is decided from the state that the replica site reports
 * (send_replica_state_request()), so this site needs to store only statistics.
 *
 * One rule ensures that no failure loses a change: QEMU keeps a point's dirty bitmaps until the replica
 * site has durably stored a later point (marks.h).
 */
#ifndef CLUSTERD_REPLICA_CYCLE_H
#define CLUSTERD_REPLICA_CYCLE_H

#include "replica/send/send.h"

/* A cycle's status, in memory shared with the scheduler, which reads it during and after the cycle. */
struct cycle_status {
    /* Set by the scheduler, which limits the number of simultaneous full copies. If it is false, a cycle
     * that needs a full copy fails with RC_BUSY. */
    bool may_copy;
    bool stop; /* set by the scheduler to interrupt the cycle, which then fails with RC_BUSY */
    /* A full copy is running, because this is the first cycle, the dirty bitmaps were lost, or a large
     * backlog of changes must be sent. */
    bool copying;
    uint64_t bytes, of;                   /* bytes read so far and in total, during a full copy */
    int64_t point_ms;                     /* time of the replica's newest complete point; 0 if unknown */
    char known_as[NAME_SIZE];             /* the name that the site shows for the replica; empty if unknown */
    int64_t proven_ms;                    /* time of the last successful boot test; 0 if none or unknown */
    char unproven[512];                   /* why the last boot test failed; "" if it passed */
    struct err err;                       /* why the cycle failed */
    char shortcomings[SHORTCOMINGS_SIZE]; /* of the recovery point that the cycle has made */
    char why_plain[512]; /* why it holds an encrypted disk in plain form without consent, or "" */
};

/*
 * Runs one cycle for the VM to->vm. Returns RC_OK; RC_BUSY if another job is using the VM, so retry soon;
 * RC_NOT_FOUND if the VM is not running here; or an error from send.h or from this host. Calls to->alive()
 * on any progress, because a cycle that stalls for minutes is killed.
 */
int cycle_run(struct sender *to, struct cycle_status *status, struct err *e);

#endif
