/*
 * hook.h - a program in the guest prepares for planned work, and is told when that is over (G5).
 *
 *   HOOK_BEFORE    `before` is due or running. The operation or backup waits.
 *   HOOK_PREPARED  It has passed or failed. The work goes ahead, or is refused.
 *   HOOK_AFTER     The work has ended in any way, and `after` is due until it has run or the guest reboots.
 *
 * A call is not a job: it holds no claim and no lock, so only the gate below can wait for it. The node that
 * has the VM makes the call that the state asks for, and reports its outcome (shell/vm/hooks.h).
 */
#ifndef CLUSTERD_CORE_GUEST_HOOK_H
#define CLUSTERD_CORE_GUEST_HOOK_H

#include "core/op/op.h"

#define HOOK_REPORT_MS 15000 /* after the timeout, for the agent's start and the report */

/* ---- hook_gate.c: which work waits for a hook ---- */

static inline bool hook_is_about_job(enum job_kind kind)
{
    return kind == JOB_MIGRATE || kind == JOB_SAVE || kind == JOB_STOP;
}

/* Whether the operation calls its VM's hook before this job. Recovery and work with a deadline never do. */
bool hook_precedes_job(const struct state *s, const struct vm *vm, const struct op *o, enum job_kind kind);
/* Whether a failure of the hook would end the operation. */
bool hook_may_refuse(const struct state *s, const struct vm *vm, const struct op *o);
/* Whether it has failed, and so the operation must end. */
bool hook_refuses(const struct state *s, const struct vm *vm, const struct op *o);
/* These return true if nothing else is to be decided. The first ends an operation that the hook refuses. The
 * second is the gate in front of every job of a VM: it calls the hook, and waits for the outcome. */
bool hook_decide_refusal(struct decide *d, const struct vm *vm, const struct op *o);
bool hook_delays_job(struct decide *d, const struct vm *vm, enum job_kind kind);
/* Whether the VM's hook is active for a migration, or is called for one in this round. */
bool hook_serves_migration(const struct decide *d, const struct vm *vm);
/* Whether the hook has refused a part of this drain, which therefore leaves the VM alone. */
bool hook_blocks_drain(const struct vm *vm, const struct op *drain);
/* Whether it has refused so recently that the cluster does not move the VM of its own accord. */
bool hook_has_refused_recently(const struct state *s, const struct vm *vm);

/* ---- hook.c: the calls ---- */

const char *hook_work_key(enum hook_work work);
/* "before" or "after": the call that is due or running; otherwise NULL. */
const char *hook_call_key(const struct vm *vm);
/* Whether the guest could run a program now, as far as the state knows. */
bool hook_guest_is_callable(const struct vm *vm);
/* Whether the guest is between the start of `before` and the end of `after`. That time is bounded. */
bool hook_is_active(const struct vm *vm);
/* Whether the guest has been prepared, and will get `after`. */
bool hook_owes_after(const struct vm *vm);
/* Whether an operation or backup still waits for the outcome of `before`. */
bool hook_before_is_awaited(const struct state *s, const struct vm *vm);

int apply_hook_call(struct apply *a);
int apply_hook_result(struct apply *a);
int cmd_backup_hook(struct apply *a);
void hook_list_deadlines(const struct vm *vm, void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int apply_hook_timeout(struct apply *a);

/* These must be called when a job of the VM starts, an operation of it finishes, its settings have changed,
 * and its guest boots. */
void hook_record_job_start(const struct apply *a, struct vm *vm, enum job_kind kind);
void hook_handle_op_end(const struct apply *a, struct vm *vm, const struct op *o);
void hook_handle_new_settings(struct vm *vm);
void hook_record_boot(struct vm *vm);

/* Describes one of the three events. `s` is the state before it. Returns false for any other event. */
bool hook_describe_event(const struct state *s, const struct event *e, char *out, size_t size);

#endif
