/*
 * shutdown.h - `cluster shutdown`, and the cold start that follows it (N11).
 *
 *   SHUTDOWN_STOPPING      High availability is paused, other work is cancelled, and the VMs stop in reverse
 *                          start order. Their desired states and owners stay as they are.
 *   SHUTDOWN_POWER_OFF     One journal entry orders all hosts to power off, and ends the operation. It is not
 *                          a job, because the first hosts that obey take the quorum away from the others.
 *   SHUTDOWN_AWAITS_HOSTS  Rebooted hosts have quorum, and briefly wait for the others.
 *   SHUTDOWN_STARTING      The VMs start like any VM that should run, but cause no alerts yet.
 *
 * shell/cluster/power_off.c carries the order out, and acts alone without quorum or at the deadline.
 */
#ifndef CLUSTERD_CORE_SHUTDOWN_SHUTDOWN_H
#define CLUSTERD_CORE_SHUTDOWN_SHUTDOWN_H

#include "common/shutdown_time.h"
#include "core/op/op.h"

#define SHUTDOWN_ORDER_MS 900000 /* the order to power off lapses after this time */
#define SHUTDOWN_STOPS    3      /* stop operations for one VM, after which it is left to its host (L2) */

#define SHUTDOWN_REPORTS_LEVEL 11 /* hosts report to each other, and are named if they stay on */

/* Whether VMs are being stopped or hosts powered off. */
static inline bool shutdown_is_active(const struct state *s)
{
    return s->shutdown.phase == SHUTDOWN_STOPPING || s->shutdown.phase == SHUTDOWN_POWER_OFF;
}

/* Whether the cluster starts no VM automatically. */
static inline bool shutdown_holds_starts(const struct state *s)
{
    return shutdown_is_active(s) || s->shutdown.phase == SHUTDOWN_AWAITS_HOSTS;
}

/* Whether the operation is the shutdown's stop or save of a VM. `o` may be NULL. */
static inline bool shutdown_owns_op(const struct state *s, const struct op *o)
{
    return o != NULL && o->parent != 0 && o->parent == s->shutdown.op;
}

/* ---- commands.c ---- */

/* Returns true if the shutdown has refused the command, or has answered it in its own way. */
bool shutdown_intercepts_command(struct apply *a);

/* ---- apply.c ---- */

/* What happens in the phase, for people. Static storage. */
const char *shutdown_phase_text(enum shutdown_phase phase);
/* Enters the phase, and restarts its timer. */
void shutdown_enter_phase(struct apply *a, enum shutdown_phase phase);
int apply_shutdown_step(struct apply *a);
int apply_shutdown_host_off(struct apply *a);
int apply_power_off_failure(struct apply *a);
/* Names these hosts and their VMs. Returns out. */
const char *shutdown_describe_unreachable(const struct state *s, node_set hosts, char out[TEXT_SIZE]);
/* Whether the node has no VM, exclusive volume or job that would need fencing if the node disappeared. */
bool shutdown_node_is_empty(const struct state *s, const struct node *n);
/* These reject an operation or a job of a VM that must not begin during a shutdown. */
int shutdown_check_op(struct apply *a, enum op_kind kind);
int shutdown_check_job(struct apply *a, enum job_kind kind);
int shutdown_apply_rescue_job(struct apply *a);
/* Must be called for every operation of a VM that finishes. */
void shutdown_handle_vm_op_end(const struct state *s, struct vm *vm, const struct op *o);
/* The operation's `ended` callback. */
void shutdown_handle_end(struct apply *a, const struct op *o);
/* Replaces or suppresses a notice, so that a shutdown and its cold start send one alert. */
void shutdown_filter_notice(const struct apply *a, const struct op *vm_op, struct notice *n);

/* ---- time.c ---- */

/* Chooses the VMs that --save saves: by priority, as long as time and space last. */
void shutdown_plan_saves(struct state *s);
/* Whether the VM is not saved, because its restore would renew its generation ID. Domain controllers that all
 * see a new ID together stop replicating. */
bool shutdown_protects_generation_id(const struct state *s, const struct vm *vm);
/* Returns how long the job may still take, counted from the last entry, or UINT32_MAX. */
uint32_t shutdown_job_limit_ms(const struct state *s, struct vm *vm, enum job_kind kind);
/* Shortens the timeouts of running jobs to that limit. */
void shutdown_limit_running_jobs(struct state *s);
/* Whether the job is work that the hosts should finish before they power off. */
bool shutdown_waits_for_job(const struct state *s, const struct job *j);
/* Whether the node was lost during the shutdown, and so is stopping its VMs alone. */
bool shutdown_node_acts_alone(const struct state *s, uint32_t node);
void shutdown_list_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d),
                             void *ctx);
int apply_shutdown_timeout(struct apply *a);

/* When a VM is expected to stop, counted from the start of the shutdown. */
struct stop_forecast {
    uint32_t step; /* from 1; the VMs of one step do not depend on each other */
    uint64_t begin_ms, takes_ms;
    bool measured;
    bool killed;   /* the deadline leaves it less time than it needs */
    unsigned next; /* the index of the next VM in stop order */
};
/* Fills out[i] for each s->vm[i]. `step` is 0 for a VM that is off. */
void shutdown_forecast(const struct state *s, struct stop_forecast *out);

/* ---- decide.c ---- */

/* Returns the hosts that no order reaches, and that may run VMs. */
node_set shutdown_unreachable_hosts(const struct state *s, const struct world *w);
/* Whether the shutdown can still be expected to stop the VM. */
bool shutdown_will_stop_vm(const struct decide *d, const struct vm *vm);
/* These return true if nothing else is to be decided about the VM or the node. */
bool shutdown_ends_launch(struct decide *d, const struct vm *vm, const struct op *o);
bool shutdown_decide_vm(struct decide *d, const struct vm *vm);
bool shutdown_decide_absent_node(struct decide *d, const struct node *n);
void shutdown_decide_phase(struct decide *d);

#endif
