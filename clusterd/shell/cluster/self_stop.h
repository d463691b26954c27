/*
 * self_stop.h - S2: a node whose lease is over (lease.h) ends its VMs. From one half of no_quorum_timeout_ms
 * on they are asked to shut down, by 0.85 of it they are killed. The agents run for the shell here, not for a
 * job: nothing can be decided, nothing is journalled; a later inventory tells what was done.
 *
 * W5: with no_quorum=pause they are paused instead, and killed by 0.85 only where others start them after a
 * time, or where they could not be paused. With no_quorum=reset nothing is asked of them: the host's watchdog
 * is not petted any more, and by 0.85 they are killed should it not have bitten. Where nobody relies on a
 * watchdog that is as "stop".
 */
#ifndef CLUSTERD_SHELL_SELF_STOP_H
#define CLUSTERD_SHELL_SELF_STOP_H

#include "shell/vm/inventory.h"
#include "shell/consensus/status.h"

struct self_stop {
    struct base *base;
    struct replica *replica;
    struct lease *lease;
    struct status *status;
    struct runs *runs;
    struct inventory *inventory;
    bool begun, forced; /* the stages of the end */
    bool ended;         /* C4: none is left, and nothing is at work on one */
    uint64_t look_ms;   /* the next inventory */
    uint64_t reset_ms;  /* since when the watchdog is to reset this host and its VMs; 0: it is not */
    struct buf paused;  /* the UUIDs of those that were seen paused */
};

/* What this node does with its VMs without a quorum. */
enum no_quorum self_stop_way(const struct self_stop *s);
void self_stop_consider(struct self_stop *s);
/* What an inventory found, while there is no quorum. list NULL: nothing could be learnt. */
void self_stop_go_on(struct self_stop *s, const struct listing *list);
/* An agent of RUN_SELF_STOP has ended. */
void self_stop_done(struct self_stop *s, struct run *r, const struct run_result *res);
void self_stop_fini(struct self_stop *s);
uint64_t self_stop_next_ms(const struct self_stop *s);
/* What becomes of this node's VMs, for people; NULL: they may run. */
const char *self_stop_says(const struct self_stop *s);

#endif
