/*
 * optimize.h - decisions that follow from the measured load: balancing (balance.c) and power saving
 * (power.c). The delayed repairs of guest/guest.h are decided here as well.
 *
 * core_decide() reacts to each change of the state. These decisions depend on time and load instead, so the
 * coordinator asks for them periodically, and only while core_decide() has nothing to do.
 */
#ifndef CLUSTERD_CORE_OPTIMIZE_H
#define CLUSTERD_CORE_OPTIMIZE_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"
#include "core/load/load.h"

#define OPTIMIZE_PER_SAMPLE 6 /* core_optimize() runs so often between two load samples */

/* Appends the next decisions to out. w->loads must be set. Returns 0 or RC_NO_MEMORY. */
int core_optimize(const struct state *s, const struct world *w, struct decisions *out);

enum advice_kind { ADVICE_NONE, ADVICE_MIGRATE, ADVICE_SLEEP, ADVICE_WAKE };

struct advice {
    enum advice_kind kind;
    const struct vm *vm; /* borrowed */
    uint32_t node, to;
    uint32_t before, expected; /* the waiting time on both nodes of a migration, in ONE_CPU */
    char why[TEXT_SIZE];       /* with ADVICE_NONE: why VMs that wait get no help; empty: none waits */
};

/* ---- optimize.c: what both share ---- */

/* Why nothing is optimized now (static storage); NULL: it may be. */
const char *optimize_waits(const struct state *s);
/* The cluster can live-migrate the VM on its own initiative; and the VM's `balance` setting allows that. */
bool optimize_can_move(const struct decide *d, const struct vm *vm);
bool optimize_may_move(const struct decide *d, const struct vm *vm);
/* The nodes where the running VM has its networks, and no more members of its guest cluster beside it. */
node_set optimize_no_worse(const struct decide *d, const struct vm *vm);
/* Less than span_ms has passed since that time on the wall clock. 0 is long ago. */
bool optimize_is_recent(const struct decide *d, int64_t since_ms, int64_t span_ms);
/* How many node failures the cluster must survive. */
uint32_t optimize_spare_nodes(const struct state *s);

/* ---- balance.c ---- */

/* The most useful migration. on_request: the shortage need not have lasted for balance_window_ms. */
void balance_advise(const struct state *s, const struct world *w, bool on_request, struct advice *out);
/* Turns an EV_OP_BEGIN or EV_CMD_VM_MIGRATE into the advised migration. */
int balance_fill(const struct advice *advice, struct event *e);
/* Records what a finished migration has gained, once that is measured. */
void balance_decide_result(struct decide *d);

/* ---- apply/balance.c ---- */

/* The event has begun this migration. */
void balance_begins(struct apply *a, struct op *o);
void balance_op_ended(struct apply *a, struct vm *vm, const struct op *o);
int apply_balance_result(struct apply *a);

/* ---- power.c ---- */

void power_advise(const struct state *s, const struct world *w, struct advice *out);
/* Whether the other nodes can do without this one now; otherwise `why` gets the reason. */
bool power_may_sleep(const struct state *s, const struct world *w, const struct node *n, char why[TEXT_SIZE]);

#endif
