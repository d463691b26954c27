/*
 * self_stop.h - self-fencing: a node whose lease (lease.h) has expired stops its VMs (S2).
 *
 * The VMs are asked to shut down after half of no_quorum_timeout_ms, and are killed after 85% of it. The
 * shell runs these agents directly, because nothing can be committed without quorum. A later inventory
 * reports the result.
 *
 * With no_quorum=pause, the VMs are paused instead (W5). They are killed at 85% only if other nodes are
 * allowed to restart them after a timeout, or if pausing failed.
 *
 * With no_quorum=reset, the watchdog is no longer fed, and the VMs are killed at 85% if it has not fired
 * yet. If the cluster does not rely on this node's watchdog, "reset" acts like "stop".
 *
 * With no_quorum=keep, the VMs are only observed (K3). If other nodes are allowed to restart them after a
 * timeout, "keep" acts like "stop", but heartbeats through the witness renew the lease (K5). A node that
 * learns from a volume that it was declared down kills its VMs immediately (K4).
 */
#ifndef CLUSTERD_SHELL_SELF_STOP_H
#define CLUSTERD_SHELL_SELF_STOP_H

#include "shell/host/volumes.h"
#include "shell/vm/inventory.h"
#include "shell/consensus/status.h"

struct self_stop {
    struct base *base;
    struct local_state *local;
    struct lease *lease;
    struct status *status;
    struct runs *runs;
    struct inventory *inventory;
    struct outage *outage;
    struct volumes *volumes;
    bool keeping; /* the lease has expired, and the VMs are left running (K3) */
    /* Whether this node has begun to shut its VMs down, and whether it has begun to kill them. */
    bool begun, forced;
    bool ended;        /* no VM is left, and no agent is working on one (C4) */
    uint64_t look_ms;  /* time of the next inventory */
    uint64_t reset_ms; /* when feeding the watchdog was stopped so that it resets this host, or 0 */
    struct buf paused; /* UUIDs of the VMs that were seen paused */
};

/* Returns the no_quorum policy in effect on this node. */
enum no_quorum self_stop_policy(const struct self_stop *s);
/* Whether the VMs keep running without quorum: always (K3), or because the witness renews the lease (K5). */
bool self_stop_keeps_vms(const struct self_stop *s);
/* Returns true if this node has begun to stop or pause its VMs. */
bool self_stop_is_stopping_vms(const struct self_stop *s);
void self_stop_enforce_lease(struct self_stop *s);
/* Stops or pauses the VMs that an inventory found. `list` is NULL if the inventory failed. */
void self_stop_on_inventory(struct self_stop *s, const struct listing *list);
/* Handles the result of a RUN_SELF_STOP agent. */
void self_stop_on_agent_done(struct self_stop *s, struct run *r, const struct run_result *res);
void self_stop_fini(struct self_stop *s);
uint64_t self_stop_next_wakeup_ms(const struct self_stop *s);
/* Describes what is happening to this node's VMs, or returns NULL if they are allowed to keep running. */
const char *self_stop_status_text(const struct self_stop *s);

#endif
