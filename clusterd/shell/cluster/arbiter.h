/*
 * arbiter.h - lets half of the nodes continue when corosync-qnetd breaks a tie in their favor (A11).
 *
 * qnetd is stateless, so its vote only selects which half is allowed to act. That half then does what an
 * operator would do: it powers off the absent nodes, verifies that they are off, and forces quorum without
 * them (A16). Even if qnetd wrongly chose both halves, one of them would end up powered off.
 *
 * A node that has just started must not do this, because the other half might have continued without it. A
 * coordinator with quorum must have committed the node's start first.
 */
#ifndef CLUSTERD_SHELL_ARBITER_H
#define CLUSTERD_SHELL_ARBITER_H

#include "shell/job/jobs.h"
#include "shell/cluster/members.h"

struct arbiter {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct persist *persist;
    struct digest *digest;
    struct runs *runs;
    struct jobs *jobs;
    struct status *status;
    struct members *members;
    node_set absent; /* the voters that must be powered off */
    node_set off;    /* the nodes in `absent` that their fence devices have reported as off */
    struct {
        unsigned device; /* the next device to try, as an index for fence_device_after() */
        unsigned tries;
        uint64_t next_ms; /* earliest time of the next attempt */
    } target[NODES_MAX + 1];
    uint64_t look_ms;
    char why[TEXT_SIZE]; /* why this half cannot continue, for the status; may be empty */
};

void arbiter_advance_tie_break(struct arbiter *ar);
uint64_t arbiter_next_wakeup_ms(const struct arbiter *ar);
/* Handles the result of a RUN_ARBITER fence agent. Takes ownership of r. */
void arbiter_on_fence_agent_done(struct arbiter *ar, struct run *r, const struct run_result *res);

#endif
