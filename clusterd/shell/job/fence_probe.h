/*
 * fence_probe.h - N5: fence devices are queried until they are verified for all their nodes that are up, and
 * this node refutes a device that has reported it as off (core/fence/verify.h).
 *
 * All nodes keep the same schedule, with growing pauses, and take turns: the route to a device may be broken
 * on one of them. Only an answer that changes the state is proposed.
 */
#ifndef CLUSTERD_SHELL_FENCE_PROBE_H
#define CLUSTERD_SHELL_FENCE_PROBE_H

#include "shell/job/job.h"

/* A device that is not verified for some node that is up. */
struct fence_pending {
    struct fence_pending *next;
    char name[NAME_SIZE];
    uint64_t added;   /* as in the device: other settings restart the schedule, … */
    node_set missing; /* … and so does one more node to verify */
    node_set todo;    /* this node queries them, one after the other */
    unsigned rounds;
    uint64_t next_ms; /* of the next round */
};

struct fence_probe {
    struct jobs *jobs;
    struct fence_pending *first; /* owned */
};

void fence_probe_fini(struct fence_probe *fp);
void fence_probe_consider(struct fence_probe *fp);
uint64_t fence_probe_next_ms(const struct fence_probe *fp);
/* A fence agent of RUN_FENCE_PROBE has ended; r is taken over. */
void fence_probe_done(struct fence_probe *fp, struct run *r, const struct run_result *res);

#endif
