/*
 * arbiter.h - half of the votes, and the word of corosync's quorum device (A11): two hosts and a third with
 * corosync-qnetd, which remembers nothing.
 *
 * Its word makes corosync's quorum of one half, and only says which half may act. What it may do then is what
 * an operator would: switch off those who are missing, see that they are off, and force the quorum without
 * them (A16). Both halves could do so only if the device had lied, and then one of them is off.
 *
 * A node that has just started may not: the others may have gone on without it, and only they know. So its
 * start must have been committed by the coordinator of a quorum.
 */
#ifndef CLUSTERD_SHELL_ARBITER_H
#define CLUSTERD_SHELL_ARBITER_H

#include "shell/job/jobs.h"
#include "shell/cluster/members.h"

struct arbiter {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    struct persist *persist;
    struct digest *digest;
    struct runs *runs;
    struct jobs *jobs;
    struct status *status;
    struct members *members;
    node_set absent; /* the voters that are to be off, … */
    node_set off;    /* … and those whose devices have said so since */
    struct {
        unsigned device; /* the next one to be tried, counted as fence_device_after() does */
        unsigned tries;
        uint64_t next_ms; /* not before */
    } target[NODES_MAX + 1];
    uint64_t look_ms;
    char why[TEXT_SIZE]; /* why it does not go on, for people; empty: it does, or need not */
};

void arbiter_consider(struct arbiter *ar);
uint64_t arbiter_next_ms(const struct arbiter *ar);
/* A fence agent of RUN_ARBITER has ended; r is taken over. */
void arbiter_done(struct arbiter *ar, struct run *r, const struct run_result *res);

#endif
