/*
 * volumes.h - monitors this node's volumes.
 *
 * A mounted volume can fail silently: the server drops the mount, the client crashes, or the path hangs.
 * Each node therefore checks its volumes periodically. It reports changes in free space, and a failure
 * after two failed checks in a row, so that the core can start the volume again.
 *
 * A volume may fail to start because its storage is not up yet, for example if the server boots later than
 * this host. Each retry by the cluster takes three journal entries, so retries back off. Meanwhile this
 * node polls the storage, and notifies the coordinator when it appears.
 */
#ifndef CLUSTERD_SHELL_VOLUMES_H
#define CLUSTERD_SHELL_VOLUMES_H

#include "shell/consensus/proposals.h"
#include "shell/run/runs.h"
#include "shell/host/volume_check.h"
#include "shell/consensus/witness.h"

#define VOLUMES_MISSING_MAX 32 /* maximum number of volumes tracked as missing their storage */

struct volumes {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    struct witness_link *witness;
    struct outbox *outbox;
    struct volume_checks *checks;
    uint64_t look_ms; /* next regular check of all volumes */
    uint64_t seek_ms; /* next poll for missing storage */
    /* While another node is absent, this node periodically writes to one volume to show that it is alive
     * (A16). This is when the next write is due. */
    uint64_t stamp_ms;
    uint64_t time_ms;    /* next latency check of volumes that VMs are booting from */
    uint64_t failed_ms;  /* when a check last failed while this node kept its VMs without quorum, or 0 */
    uint64_t down_after; /* a notice says that this node was declared down after this journal index, or 0 */
    uint64_t missing[VOLUMES_MISSING_MAX]; /* name hashes of volumes with missing storage; 0 is a free slot */
};

void volumes_check_if_due(struct volumes *vs);
uint64_t volumes_next_wakeup_ms(const struct volumes *vs);
/* Returns true if this node has no quorum, and one of its volumes has recently failed a check (K9). */
bool volumes_have_failed_without_quorum(const struct volumes *vs);
/* Returns true if this node has no quorum, and has read on a volume that it was declared down (K4). */
bool volumes_show_node_declared_down(const struct volumes *vs);
/* Handles an applied entry. A volume that another node has lost is checked here immediately (D8). */
void volumes_on_event_applied(struct volumes *vs, const struct event *e, const struct applied *a);
/* Checks the VM's volumes immediately, after the VM failed to start here or had an I/O error. */
void volumes_check_for_vm(struct volumes *vs, const struct vm *vm);
void volumes_on_monitor_done(struct volumes *vs, struct run *r, const struct run_result *res);
void volumes_on_storage_poll_done(struct volumes *vs, struct run *r, const struct run_result *res);

#endif
