/*
 * timing.h - which times have to be more or less than others, so that nothing is done too early: what
 * `clusterctl validate --timing` judges, and what a setting may not break.
 */
#ifndef CLUSTERD_CORE_TIMING_H
#define CLUSTERD_CORE_TIMING_H

#include "common/err.h"

#include <stdbool.h>
#include <stdint.h>

/* Of no_quorum_timeout_ms: VMs begin to be shut down, and what still runs is killed. */
#define BEGIN_PERCENT 50
#define FORCE_PERCENT 85

struct time_order {
    char name[80]; /* of the time */
    int64_t ms;
    bool holds;
    char bound[80];   /* "at least 8.4 s" */
    const char *why;  /* static */
    char remedy[120]; /* for when it does not hold */
};

/* no_quorum_timeout_ms; ring: what corosync needs to take a dead host out of its ring. */
void timing_quorum(struct time_order *o, int64_t ms, int64_t ring);
/* restart_grace_ms. */
void timing_grace(struct time_order *o, int64_t ms);

/* Says what is out of order, and what to do. */
void timing_err(const struct time_order *o, struct err *err);

#endif
