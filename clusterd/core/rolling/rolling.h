/*
 * rolling.h - a rolling update takes one host at a time through the steps of enum rolling_step (REQ-F11, N8).
 *
 *   apply.c    the commands, and what each step and job changes in the state
 *   decide.c   the next step, or the end
 *   checks.c   what must hold before and after a host, and where its VMs would go
 *
 * There is at most one, scheduled or running. state.rolling describes it, or the last one.
 */
#ifndef CLUSTERD_CORE_ROLLING_H
#define CLUSTERD_CORE_ROLLING_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define ROLLING_LEVEL     7
#define ROLLING_SETTLE_MS 120000
#define ROLLING_BOOT_MS   1200000

struct rolling_row {
    const char *word;     /* in JSON */
    const char *activity; /* for people */
    enum job_kind job;    /* that carries the step out; JOB_NONE: it has none */
    uint32_t job_ms;      /* how long that may take */
};
extern const struct rolling_row rolling_table[ROLLING_STEPS];

/* The update that is scheduled or running; NULL: there is none. */
struct op *rolling_op(const struct state *s);
/* The same, but not while it is only scheduled. */
struct op *rolling_running(const struct state *s);
/* The nodes that the running update has yet to finish. */
node_set rolling_pending(const struct state *s);
/* The drain serves an update. */
bool rolling_owns(const struct state *s, const struct op *drain);
/* N8: the operator was told that the VM cannot leave its node, and has allowed the update to shut it down. */
bool rolling_may_stop(const struct state *s, const struct vm *vm);
/* An update runs, or has left a host in maintenance. A host may then still need its old version (A13). */
bool rolling_holds_level(const struct state *s);

/* ---- apply.c ---- */

int cmd_op_pause(struct apply *a); /* EV_CMD_OP_PAUSE, EV_CMD_OP_RESUME */
int apply_rolling_step(struct apply *a);
bool job_is_of_rolling(enum job_kind kind);
int rolling_apply_job(struct apply *a, enum job_kind kind);
/* failure: NULL if the job has succeeded. */
void rolling_job_ended(struct apply *a, const struct job *j, const char *failure);
/* Call for every operation that ends. */
void rolling_op_ended(struct apply *a, const struct op *o);
/* Something has happened to a node that ends a running update. what: "was lost". */
void rolling_abort(struct state *s, const struct node *n, const char *what);
/* N8: rejects a command that would give VMs to the node while it is being updated. */
int rolling_check_free(struct apply *a, const struct node *n);
void rolling_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int deadline_rolling(struct apply *a);

/* ---- decide.c ---- */

void rolling_next(struct decide *d, const struct op *o);
/* What the current step waits for; empty: for nothing but its job. */
void rolling_waits(const struct state *s, const struct world *w, char why[TEXT_SIZE]);

/* ---- checks.c ---- */

/* Each of these is true if the check fails, and then says why. */

/* N8: the node may not be changed or rebooted now. */
bool rolling_host_is_needed(const struct state *s, const struct node *n, char why[TEXT_SIZE]);
/* Some node does not work. */
bool rolling_lacks_a_node(const struct decide *d, char why[TEXT_SIZE]);
/* The cluster is not fit to have a host taken out. Sleeping nodes do not count if may_sleep. */
bool rolling_cluster_is_unfit(const struct decide *d, bool may_sleep, char why[TEXT_SIZE]);
/* The node does not work, or lacks a volume. */
bool rolling_host_is_unfit(const struct decide *d, const struct node *n, char why[TEXT_SIZE]);

/* The host of `pending` that is updated next. */
uint32_t rolling_next_host(const struct state *s, node_set pending);
/* From the start of the installation until the host has settled. *guess: no update was timed yet. */
uint32_t rolling_host_ms(const struct state *s, uint32_t node, bool *guess);

/* What a drain of the node would do with one of its running VMs. */
struct rolling_move {
    struct vm *vm;
    enum op_kind kind; /* OP_NONE: it cannot leave */
    uint32_t to;       /* 0 with OP_STOP: it stays off until its host is back */
    uint32_t end_ms, still_ms;
    bool soon;    /* the obstacle may go away by itself */
    bool no_room; /* the obstacle is a lack of capacity */
    char why[TEXT_SIZE];
};
/* Calls cb for each VM. Writes to the scratch of VMs, as core_waits_new() does. RC_NO_MEMORY, or 0. */
int rolling_foresee(const struct state *s, const struct world *w, uint32_t node,
                    void (*cb)(void *ctx, const struct rolling_move *m), void *ctx);

#endif
