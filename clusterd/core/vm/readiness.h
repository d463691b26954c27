/*
 * readiness.h - whether a running VM could restart on another node.
 *
 * Besides missing resources, which exclude a node (placement/host.c), EV_VM_HOST carries findings. An unfit
 * or degraded node gets no planned move of the VM. A start or failover prefers other nodes, but uses it as a
 * last resort, so that a wrong prediction cannot keep a VM down. core_forecast_restarts() and the failover
 * capacity count on a degraded node, but not on an unfit one.
 */
#ifndef CLUSTERD_CORE_READINESS_H
#define CLUSTERD_CORE_READINESS_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define DEGRADED_LEVEL 11

/* ---- the findings in EV_VM_HOST ---- */

static inline unsigned readiness_findings_at_level(unsigned level)
{
    return level >= DEGRADED_LEVEL ? START_FINDINGS : FINDING_DEGRADED;
}

bool readiness_report_differs(const struct state *s, const struct vm *vm, const struct event *e);
/* Returns 0, or rejects the event. */
int readiness_apply_report(struct apply *a, struct vm *vm);
/* Returns the text of one of the event's findings, or NULL. */
const char *readiness_first_finding(const struct event *e);
void readiness_remove_node(struct vm *vm, uint32_t node);
/* Returns the text of the finding if a node that is online reports it, otherwise NULL. */
const char *readiness_finding(const struct state *s, const struct vm *vm, enum start_finding finding);

/* ---- placement ---- */

/* Returns the nodes where the VM would be degraded, by a finding or a small MTU (guest/mtu.h). */
node_set readiness_degraded_nodes(const struct decide *d, const struct vm *vm);
/* Returns the nodes to which a finding or the MTU forbids moving the VM now. */
node_set readiness_nodes_barred_from_move(const struct decide *d, const struct vm *vm);
/* The same for one node, with the reason. */
bool readiness_bars_move(const struct decide *d, const struct vm *vm, uint32_t node, char why[TEXT_SIZE]);
/* Appends a warning to the reason for choosing the node, if the VM lacks something there. */
void readiness_warn_if_degraded(const struct state *s, const struct vm *vm, uint32_t node,
                                char why[TEXT_SIZE]);

/* ---- alerts ---- */

/* Emits EV_VM_READINESS for the VMs whose forecast has contradicted their last alert in this call and the one
 * before. Brief changes, as while a node mounts its volumes, thus cause no alert. Returns 0 or RC_NO_MEMORY.
 */
int core_decide_readiness_alerts(struct state *s, const struct world *w, struct decisions *out);
int apply_vm_readiness(struct apply *a);
void readiness_describe_event(const struct event *e, char *out, size_t size);

#endif
