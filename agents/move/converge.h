/*
 * converge.h - what to do about a live migration that does not come to its end by itself. Pure.
 *
 * QEMU stops the guest for the rest once that fits into the stop that is allowed. A guest that changes its
 * memory as fast as the line carries it never gets there. Then, in this order, each only where the one before
 * is not enough: a longer stop, up to a bound; the guest is slowed; post-copy, where its owner allows that;
 * and the migration is given up.
 */
#ifndef CLUSTERD_AGENTS_CONVERGE_H
#define CLUSTERD_AGENTS_CONVERGE_H

#include <stdbool.h>
#include <stdint.h>

enum converge_step {
    CONVERGE_GOES_ON,   /* it ends by itself, or what was done has to show its effect yet */
    CONVERGE_STOP,      /* allow a stop of `value` ms */
    CONVERGE_SLOW,      /* keep the guest from running for `value` percent of its time */
    CONVERGE_POST_COPY, /* go on at the target now, and fetch the rest from there (C5) */
    CONVERGE_GIVE_UP    /* it cannot be done in this way */
};

/* Rates are bytes a second. */
struct converge_facts {
    unsigned pass;        /* that has begun, from 1: the first copies all */
    uint64_t left, was;   /* bytes to copy in this pass, and in the one before */
    uint64_t rate;        /* at which memory is copied, as measured */
    uint64_t dirty;       /* what the guest changes while it runs freely; 0: not measured */
    uint64_t time_ms;     /* until the migration's time is over */
    uint32_t stop_ms;     /* the stop that is allowed … */
    uint32_t stop_max_ms; /* … and may be */
    uint32_t slow;        /* percent by which the guest is to be slowed; 0: it is not yet */
    bool slowed;          /* QEMU has come to that, … */
    unsigned slow_since;  /* … in this pass; else it was told so in this pass */
    bool may_slow, may_post_copy;
};

struct converge_next {
    enum converge_step step;
    uint32_t value;
    char why[200];
};

/* Asked when a pass begins and the rate is known, and again after each step. */
struct converge_next converge_decide(const struct converge_facts *f);

#endif
