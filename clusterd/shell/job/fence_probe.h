/*
 * fence_probe.h - queries fence devices about their running nodes, until they are verified (N5) and then
 * regularly (core/fence/health.h). If a device has reported this running node as off, this node tells the
 * cluster that the device is wrong (core/fence/verify.h).
 *
 * All nodes keep the same schedule, and derive from the cluster state which of them runs a query. An answer
 * is proposed only if it changes that state. Queries are cancelled when a job needs their device.
 */
#ifndef CLUSTERD_SHELL_FENCE_PROBE_H
#define CLUSTERD_SHELL_FENCE_PROBE_H

#include "shell/job/job.h"

struct fence_schedule;

struct fence_probe {
    struct jobs *jobs;
    struct fence_schedule *first; /* owned; one for each device */
    /* The schedules need no update until next_ms, unless the applied index or the group changes. */
    uint64_t next_ms, applied;
    node_set group;
};

void fence_probe_fini(struct fence_probe *fp);
void fence_probe_query_due_devices(struct fence_probe *fp);
uint64_t fence_probe_next_wakeup_ms(const struct fence_probe *fp);
/* Handles the result of a RUN_FENCE_PROBE agent. Takes ownership of r. */
void fence_probe_on_agent_done(struct fence_probe *fp, struct run *r, const struct run_result *res);

#endif
