/*
 * readiness.h - whether a running VM could restart on another node.
 *
 * Besides missing resources, which exclude a node (placement/host.c), EV_VM_HOST carries findings. They
 * count in core_forecast_restarts() and the failover capacity. A real failover prefers other nodes, but still
 * tries the node, so that a wrong prediction cannot keep a VM down.
 */
#ifndef CLUSTERD_CORE_READINESS_H
#define CLUSTERD_CORE_READINESS_H

#include "core/apply/apply.h"

/* ---- the findings in EV_VM_HOST ---- */

bool readiness_report_differs(const struct state *s, const struct vm *vm, const struct event *e);
/* Returns 0, or rejects the event. */
int readiness_apply_report(struct apply *a, struct vm *vm);
/* Returns the text of one of the event's findings, or NULL. */
const char *readiness_first_finding(const struct event *e);
void readiness_remove_node(struct vm *vm, uint32_t node);
/* Returns the text of the finding if a node that is online reports it, otherwise NULL. */
const char *readiness_finding(const struct state *s, const struct vm *vm, enum start_finding finding);

/* ---- alerts ---- */

/* Emits EV_VM_READINESS for the VMs whose forecast has contradicted their last alert in this call and the one
 * before. Brief changes, as while a node mounts its volumes, thus cause no alert. Returns 0 or RC_NO_MEMORY.
 */
int core_decide_readiness_alerts(struct state *s, const struct world *w, struct decisions *out);
int apply_vm_readiness(struct apply *a);
void readiness_describe_event(const struct event *e, char *out, size_t size);

#endif
