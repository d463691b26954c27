/*
 * timing.h - minimum values for timeouts, so that the cluster does not stop VMs or fence a node too early.
 * `clusterctl validate --timing` reports these constraints, and a new option value must satisfy them.
 */
#ifndef CLUSTERD_CORE_TIMING_H
#define CLUSTERD_CORE_TIMING_H

#include "common/err.h"

#include <stdint.h>

/* Percentages of no_quorum_timeout_ms at which a node begins to shut its VMs down, and at which it kills
 * them. */
#define BEGIN_PERCENT 50
#define FORCE_PERCENT 85

struct timing_constraint {
    char name[80]; /* the timeout's name */
    int64_t ms;
    bool holds;
    char bound[80];   /* the limit as text for messages, such as "at least 8.4 s" */
    const char *why;  /* static string */
    char remedy[120]; /* the command that fixes a violation */
};

/* Checks no_quorum_timeout_ms. `failure_detection_ms` is how long corosync needs to remove a dead host from
 * its membership. */
void timing_check_no_quorum_timeout(struct timing_constraint *result, int64_t timeout_ms,
                                    int64_t failure_detection_ms);
/* Checks restart_grace_ms. */
void timing_check_restart_grace(struct timing_constraint *result, int64_t grace_ms);

/* Sets err to describe a violated constraint and its remedy. */
void timing_set_violation_error(const struct timing_constraint *constraint, struct err *err);

#endif
