/* steps.h - the decisions that a rolling update (decide.c) and a drill (drill_decide.c) share. */
#ifndef CLUSTERD_CORE_ROLLING_STEPS_H
#define CLUSTERD_CORE_ROLLING_STEPS_H

#include "core/rolling/drill.h"

struct step_context {
    struct decide *d;
    const struct op *o;
    const struct rolling *u;
    const struct node *n; /* the current host; NULL between two hosts */
};

/* ---- decide.c ---- */

void step_fail(const struct step_context *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Waits for a failing check to pass. Fails the operation once the step's timer has expired. */
void step_wait_or_time_out(const struct step_context *t, const char *why);
struct event *step_go_to(const struct step_context *t, enum rolling_step step, const char *why);
void step_emit_job(const struct step_context *t, const struct node *executor, uint32_t canary_target);
/* Fails the operation, and returns true, if the host cannot be finished within the maintenance window
 * (REQ-F12). */
bool step_fail_if_window_too_short(const struct step_context *t, uint32_t drain_ms);
/* Predicts the drain of each of these nodes, and stores the longest duration in *drain_ms. If a VM could
 * not leave its node, makes the operation wait or fail, and returns true. */
bool step_wait_or_fail_if_drain_blocked(const struct step_context *t, node_set nodes, uint32_t *drain_ms);
/* Whether the cluster passes its health checks, and the current round of decisions has emitted no event
 * that could change that. If a check fails, makes the operation wait or time out. */
bool step_cluster_is_ready(const struct step_context *t);
/* If the storage holds the current step back, makes the operation wait or time out, and returns true. */
bool step_waits_for_storage(const struct step_context *t);
/* Returns whether any node is still asleep. */
bool step_wake_sleeping_nodes(const struct step_context *t);
void step_decide_drain(const struct step_context *t);
void step_decide_settle(const struct step_context *t);

/* ---- drill_decide.c ---- */

void drill_decide_next_step(const struct step_context *t);
/* Ends the drill for this reason, after it has removed the canary and powered the host on. */
void drill_clean_up_and_end(const struct step_context *t, const char *why);

/* ---- drill_power.c ---- */

/* Asks each power device about each of its nodes. Returns true once all answers were as expected. */
bool drill_decide_power_queries(const struct step_context *t);
/* Powers the host on. Returns true once it has joined, and is ready to run VMs. */
bool drill_decide_boot(const struct step_context *t);

#endif
