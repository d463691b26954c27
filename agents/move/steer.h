/*
 * steer.h - brings a live migration to its end: carries out what converge.h decides, and says each step.
 *
 * A step is two lines: "progress: step: TEXT", which is told at once, and "step: TEXT", which stays with the
 * job's result.
 */
#ifndef CLUSTERD_AGENTS_STEER_H
#define CLUSTERD_AGENTS_STEER_H

#include <stdint.h>

#include "base/pace.h"
#include "move/share.h"

struct steer {
    virDomainPtr dom;
    long until; /* ocf_now_ms(): the migration's time is over */
    uint32_t stop_ms, stop_max_ms;
    bool may_slow, may_post_copy;
    bool may_pack;  /* it can begin anew, with its memory packed … */
    bool slow_line; /* … and should: given up for that */
    bool compresses;
    struct share share; /* of the line */
    /* Its own. */
    long began, pass_began, looked; /* ocf_now_ms() */
    struct pace pace;
    unsigned pass, slow_since; /* the last pass that was decided on; as in converge_facts */
    unsigned long long left,
        speed;                   /* what it began with; and how fast the one before was, in bytes a second */
    unsigned long long rate_max; /* of the line */
    unsigned long long stop_told_ms; /* that QEMU was told to allow */
    uint32_t slow;
    bool slowed, switched;             /* it goes on at the target: post-copy */
    bool asked;                        /* QEMU was asked how fast the guest changes its memory, … */
    unsigned long long dirty;          /* … and has answered; 0: not yet */
    unsigned long long post_copy_sent; /* bytes, … */
    long post_copy_moved;              /* … and when that last grew: ocf_now_ms() */
    char why[300];                     /* it was given up; empty: it was not */
};

/* For struct job_watch: what is to be done now. False: given up. */
bool steer(void *steer, const struct pace *p);

#endif
