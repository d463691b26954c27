/*
 * optimize.h - decisions based on the measured load: balancing (balance.c) and power saving (power.c). The
 * reactions to failed application checks, lost uplinks and guest cluster members that share a node
 * (guest/guest.h) are triggered from here as well.
 *
 * core_decide() reacts to each change of the state. These decisions depend on time and load instead, so
 * the coordinator runs them periodically, and only while core_decide() has nothing to do.
 */
#ifndef CLUSTERD_CORE_OPTIMIZE_H
#define CLUSTERD_CORE_OPTIMIZE_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"
#include "core/load/load.h"

#define OPTIMIZE_PER_SAMPLE 6 /* calls of core_decide_optimizations() per load sample interval */

/* Appends the next decisions to out. w->loads must be set. Returns 0 or RC_NO_MEMORY. */
int core_decide_optimizations(const struct state *s, const struct world *w, struct decisions *out);

enum advice_kind { ADVICE_NONE, ADVICE_MIGRATE, ADVICE_SLEEP, ADVICE_WAKE };

struct advice {
    enum advice_kind kind;
    const struct vm *vm; /* borrowed */
    uint32_t node, to;
    /* The number of vCPUs that wait for a CPU on the source and target nodes, in thousandths. `before` is
     * the value without the migration, and `expected` is the prediction for after it. */
    uint32_t before, expected;
    /* The reason for the advice. For ADVICE_NONE, it explains why no VM is migrated despite a shortage,
     * and is empty if there is no shortage. */
    char why[TEXT_SIZE];
};

/* ---- optimize.c: shared helpers ---- */

/* Returns why optimization is suspended (a static string), or NULL. */
const char *optimize_why_suspended(const struct state *s);
/* Whether the cluster can live-migrate the VM without an operator's request. optimize_may_rebalance_vm() also
 * requires that the VM's `balance` setting allows it. */
bool optimize_vm_can_live_migrate(const struct decide *d, const struct vm *vm);
bool optimize_may_rebalance_vm(const struct decide *d, const struct vm *vm);
/* Returns the nodes where the running VM's networks work, and where it would not share a node with more
 * members of its guest cluster than now. */
node_set optimize_acceptable_targets_for_vm(const struct decide *d, const struct vm *vm);
/* Whether the wall clock time since_ms is less than span_ms ago. False if since_ms is 0. */
bool optimize_time_is_recent(const struct decide *d, int64_t wall_time_ms, int64_t max_age_ms);
/* How many node failures the cluster must survive. */
uint32_t optimize_required_spare_nodes(const struct state *s);

/* ---- balance.c ---- */

/* Finds the most useful migration. With on_request, the shortage need not have lasted for
 * balance_window_ms. */
void balance_recommend_migration(const struct state *s, const struct world *w, bool requested_by_operator,
                                 struct advice *out);
/* Turns an EV_OP_BEGIN or EV_CMD_VM_MIGRATE into the advised migration. */
int balance_fill_migration_event(const struct advice *advice, struct event *e);
/* Emits EV_BALANCE_RESULT for each finished balancing migration, once its effect on the load is measured
 * or the wait for that has timed out. */
void balance_report_migration_effects(struct decide *d);

/* ---- apply.c ---- */

/* If the balancer chose this migration, records it in the source node's state, so that its effect can be
 * measured later. */
void balance_record_migration_start(struct apply *a, struct op *o);
void balance_record_migration_end(struct apply *a, struct vm *vm, const struct op *o);
int apply_balance_result(struct apply *a);

/* ---- power.c ---- */

void power_recommend_sleep_or_wake(const struct state *s, const struct world *w, struct advice *out);
/* If no running node can take the VM, returns a node that might, and that is being woken or will be woken for
 * it. Otherwise returns 0. */
uint32_t power_find_sleeping_node_for_vm(const struct decide *d, const struct vm *vm);
/* Whether the other nodes can manage without this node now. If not, `why` receives the reason. */
bool power_node_can_be_powered_off(const struct state *s, const struct world *w, const struct node *n,
                                   char why[TEXT_SIZE]);

#endif
