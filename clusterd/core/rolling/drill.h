/*
 * drill.h - a drill tests high availability on one empty host at a time (N9).
 *
 * It is a rolling update (rolling.h) with other steps, and shares that operation's state, timers and
 * commands.
 *
 * - drill_checks.c says what prevents a drill, and when it is safe to take a host down.
 * - drill_apply.c applies the steps, adds and removes the canary, and measures the times.
 * - drill_power.c tests that the host's power devices, and no others, follow its shutdown.
 * - drill_decide.c decides the next step.
 */
#ifndef CLUSTERD_CORE_DRILL_H
#define CLUSTERD_CORE_DRILL_H

#include "common/drill_canary.h"
#include "core/op/op.h"
#include "core/rolling/rolling.h"

#define DRILL_DEVICES_IN_DOUBT "a drill shut the host down, but has not seen its power devices follow"

/* ---- drill_checks.c ---- */

/* Returns the running drill, or NULL. */
struct op *drill_running_op(const struct state *s);
/* Whether the operation is a drain or a canary's operation that the drill has begun. */
bool drill_owns_op(const struct state *s, const struct op *o);
/* Returns the running drill's canary, or NULL. */
struct vm *drill_canary(const struct state *s);
void drill_canary_disk_path(const struct state *s, char out[PATH_SIZE]);
/* Whether the VM may run on this node although the node is drained. */
bool drill_admits_vm(const struct state *s, const struct vm *vm, uint32_t node);
/* Whether the lost node must not be fenced automatically, because its devices might control another host. */
bool drill_forbids_fencing(const struct state *s, const struct node *n);
/* Whether the host is down or about to go down, so that the drill must not pause now. */
bool drill_must_continue(const struct state *s);
/* Whether the configuration rules out a drill of one of these hosts. Writes the reason to `why`. */
bool drill_is_impossible(const struct state *s, node_set hosts, char why[TEXT_SIZE]);
/* Whether the drill needs the witness's vote, and a node could not get it now. Writes the reason to `why`. */
bool drill_lacks_witness(const struct state *s, const struct world *w, char why[TEXT_SIZE]);
/* Whether it is unsafe to run this job of the drill of node n now. Writes the reason to `why`. */
bool drill_job_is_unsafe(const struct state *s, const struct node *n, enum job_kind kind,
                         char why[TEXT_SIZE]);
/* Estimates how long the drill of a host takes. Sets *is_default_guess if no drill has been timed yet. */
uint32_t drill_estimate_host_ms(const struct state *s, uint32_t node, bool *is_default_guess);

/* ---- drill_apply.c ---- */

/* Reads the drill's own settings from EV_CMD_DRILL. Returns 0, or rejects the command. */
int drill_read_command(struct apply *a, struct drill *drill);
/* Applies the drill's part of EV_ROLLING_STEP. Returns 0, or rejects it. Invalidates pointers to operations.
 */
int drill_enter_step(struct apply *a, struct node *n);
void drill_record_job_start(const struct apply *a, struct node *n, enum job_kind kind);
void drill_record_job_end(const struct apply *a, const struct job *j, const char *failure);
/* Returns whether the finished operation was one of the canary. */
bool drill_handle_canary_op_end(const struct apply *a, const struct op *o);
/* Returns whether the drill has caused this loss of a node. */
bool drill_record_expected_loss(const struct apply *a, const struct node *n);
void drill_record_fencing(const struct apply *a, const struct node *n);

/* ---- drill_power.c ---- */

/* The op_driver's `power`. */
void drill_handle_power_status(struct apply *a, struct op *o, const struct job *j, enum power said,
                               const char *why);
void drill_handle_power_on_result(const struct apply *a, const char *failure);
void drill_handle_fence_device_change(struct state *s);
/* Returns the duration of the current step's timer. `otherwise_ms` is the duration in a rolling update. */
uint32_t drill_step_timer_ms(const struct rolling *u, uint32_t otherwise_ms);

/* ---- drill_decide.c ---- */

/* Starts or restores the canary on the operation's target, and on no other node. */
void drill_decide_canary_launch(struct decide *d, const struct vm *vm, const struct op *o);

#endif
