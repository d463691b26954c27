/*
 * clock_step.h - keeps durations true when the cluster's wall clock jumps.
 *
 * The state measures durations between the wall clock times of journal entries. That clock jumps when someone
 * sets it, or when a coordinator with another clock takes over. The coordinator records the jump first
 * (shell/consensus/cluster_clock.h), and each time from which or to which a duration counts moves with it.
 * Times of the calendar stay: --at, --until, backup schedules, and the date of announced defaults.
 */
#ifndef CLUSTERD_CORE_CLOCK_STEP_H
#define CLUSTERD_CORE_CLOCK_STEP_H

#include "core/op/op.h"

#define CLOCK_STEP_LEVEL 11

int apply_clock_step(struct apply *a);
void clock_step_describe(const struct event *e, char *out, size_t size);

#endif
