/*
 * fence_probe.h - queries each fence device until it is verified: it has reported power ON for each of its
 * running nodes (N5). If a device has reported this running node as off, this node tells the cluster that
 * the device is wrong (core/fence/verify.h).
 *
 * All nodes follow the same schedule with growing delays, and take turns, because one node's route to a
 * device might be broken. An answer is proposed only if it changes the cluster state.
 */
#ifndef CLUSTERD_SHELL_FENCE_PROBE_H
#define CLUSTERD_SHELL_FENCE_PROBE_H

#include "shell/job/job.h"

/* The query schedule of a device that is unverified for some running node. */
struct fence_pending {
    struct fence_pending *next;
    char name[NAME_SIZE];
    /* Copy of the device's `added`. If the two differ, the device has new settings and the schedule
     * restarts. */
    uint64_t added;
    /* The nodes for which the device is unverified. The schedule restarts when a node is added to this
     * set. */
    node_set missing;
    node_set todo; /* nodes whose power state this node has yet to query, one at a time */
    unsigned rounds;
    uint64_t next_ms; /* time of the next round */
};

struct fence_probe {
    struct jobs *jobs;
    struct fence_pending *first; /* owned */
};

void fence_probe_fini(struct fence_probe *fp);
void fence_probe_query_due_devices(struct fence_probe *fp);
uint64_t fence_probe_next_wakeup_ms(const struct fence_probe *fp);
/* Handles the result of a RUN_FENCE_PROBE agent. Takes ownership of r. */
void fence_probe_on_agent_done(struct fence_probe *fp, struct run *r, const struct run_result *res);

#endif
