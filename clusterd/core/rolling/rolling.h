/*
 * rolling.h - a rolling update takes one host at a time through the steps of enum rolling_step (REQ-F11,
 * N8).
 *
 * - apply.c applies the commands, steps and job results.
 * - decide.c decides the next step.
 * - checks.c has the checks before and after each host, and predicts its drain.
 * - storage_gate.c holds a step back while the storage needs the host (volume/host_storage.h).
 *
 * A drill is a rolling update with other steps (drill.h). Unless it says otherwise, this file covers both.
 *
 * At most one update is scheduled or running. state.rolling describes that update, or else the last one.
 */
#ifndef CLUSTERD_CORE_ROLLING_H
#define CLUSTERD_CORE_ROLLING_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define ROLLING_SETTLE_MS 120000
#define ROLLING_BOOT_MS   1200000

struct rolling_row {
    const char *word;     /* the step's name in JSON */
    const char *activity; /* human-readable description */
    enum job_kind job;    /* the job that performs the step, or JOB_NONE */
    uint32_t job_ms;      /* the job's timeout */
};
extern const struct rolling_row rolling_table[ROLLING_STEPS];

/* What messages call the current or last operation: "update" or "drill"; "rolling update" or "drill". */
const char *rolling_noun(const struct state *s);
const char *rolling_title(const struct state *s);
/* Returns the scheduled or running update, or NULL. */
struct op *rolling_unfinished_op(const struct state *s);
/* Returns the running update, or NULL. */
struct op *rolling_running_op(const struct state *s);
/* Returns the nodes that the running update has not finished yet. */
node_set rolling_pending_nodes(const struct state *s);
/* Whether the drain is part of the rolling update. */
bool rolling_owns_drain(const struct state *s, const struct op *drain);
/* Whether the update is allowed to shut the VM down: its plan listed the VM as unable to leave, and the
 * operator gave --blocked shutdown (N8). */
bool rolling_may_stop_vm(const struct state *s, const struct vm *vm);
/* Whether the feature level must not rise, because an update is running or has left a host drained. That
 * host might still need its old version (A13). */
bool rolling_blocks_feature_level_raise(const struct state *s);

/* ---- apply.c ---- */

/* Restarts the timer that limits how long the current step waits. */
void rolling_restart_step_timer(const struct apply *a);
int cmd_op_pause(struct apply *a); /* EV_CMD_OP_PAUSE, EV_CMD_OP_RESUME */
int apply_rolling_step(struct apply *a);
bool job_is_of_rolling(enum job_kind kind);
int rolling_apply_job_start(struct apply *a, enum job_kind kind);
/* Records the result of a step's job. `failure` is NULL on success. */
void rolling_handle_job_end(struct apply *a, const struct job *j, const char *failure);
/* Must be called for every operation that finishes, so that the update sees its drain and migrations. */
void rolling_handle_child_op_end(struct apply *a, const struct op *o);
/* Makes a running update fail because of an event on a node. `what_happened_to_node` describes it, as in "was
 * lost". */
void rolling_abort_update(struct state *s, const struct node *n, const char *what_happened_to_node);
/* Rejects a command that would give VMs to the node while it is being updated (N8). */
int rolling_reject_if_node_is_updating(struct apply *a, const struct node *n);
/* How long a step waits for a failing check to pass. */
uint32_t rolling_patience_ms(const struct rolling *u);
void rolling_list_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d),
                            void *ctx);
int apply_rolling_step_timeout(struct apply *a);

/* ---- decide.c ---- */

void rolling_decide_next_step(struct decide *d, const struct op *o);
/* Writes what the current step waits for, or "" if it waits only for its job. */
void rolling_describe_wait_reason(const struct state *s, const struct world *w, char why[TEXT_SIZE]);

/* ---- checks.c ---- */

/* The next five functions return true if the check fails, and write the reason to `why`. */

/* Whether any node is not online, or is going to sleep. */
bool rolling_any_node_is_absent(const struct state *s, char why[TEXT_SIZE]);
/* Whether it is unsafe to install on the host or reboot it now, because it is not empty or another node is
 * not online (N8). */
bool rolling_host_is_unsafe_to_take_down(const struct state *s, const struct node *n, char why[TEXT_SIZE]);
/* Whether any node is offline, unhealthy or not ready to run jobs. */
bool rolling_any_node_is_not_ready(const struct decide *d, char why[TEXT_SIZE]);
/* Whether the cluster is not healthy enough to take a host out of service. If may_sleep is set, nodes that
 * are powered off to save energy are ignored. */
bool rolling_cluster_is_not_ready(const struct decide *d, bool allow_sleeping_nodes, char why[TEXT_SIZE]);
/* Whether the node is offline, unhealthy or not ready to run jobs, or cannot use a shared volume. */
bool rolling_node_is_unready_or_lacks_volume(const struct decide *d, const struct node *n,
                                             char why[TEXT_SIZE]);

/* Whether the prepare step has found that the host needs neither an installation nor a reboot. */
bool rolling_skips_host(const struct rolling *u, const struct node *n);
/* Returns the host in `pending` that is updated next. */
uint32_t rolling_next_host(const struct state *s, node_set pending);
/* Estimates the time from the start of the installation until the host has passed its checks and stayed
 * healthy for settle_ms. Sets *is_default_guess if a default is used, because no update has been timed
 * yet. */
uint32_t rolling_estimate_host_update_ms(const struct state *s, uint32_t node, bool *is_default_guess);

/* What a drain of the node would do with one of its running VMs. */
struct rolling_move {
    struct vm *vm;
    enum op_kind kind; /* OP_NONE: the VM cannot leave */
    /* The target node. If this is 0 and `kind` is OP_STOP, the VM stays off until its host is back. */
    uint32_t to;
    uint32_t end_ms, still_ms;
    bool soon;     /* the obstacle might be temporary */
    bool no_room;  /* the obstacle is a lack of capacity */
    bool may_stop; /* --blocked shutdown would shut the VM down */
    char why[TEXT_SIZE];
};
/* Predicts a drain of the node, and calls cb for each running VM. Although `s` is const, this overwrites
 * the VMs' temporary placement fields, as core_waits_new() does. Returns 0 or RC_NO_MEMORY. */
int rolling_predict_drain(const struct state *s, const struct world *w, uint32_t node,
                          void (*cb)(void *ctx, const struct rolling_move *m), void *ctx);

#endif
