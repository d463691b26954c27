/* impl.h - shared by place_rules.c, placement.c (one VM) and place_plan.c (all of a round). */
#ifndef CLUSTERD_CORE_PLACE_IMPL_H
#define CLUSTERD_CORE_PLACE_IMPL_H

#include "core/decide/decide.h"
#include "core/placement/placement.h"

/* ---- placement/rules.c ---- */
bool place_has_rule(const struct vm *vm, enum rule_kind kind);
/* Where it is or may come: the plan of this round goes before what was reserved until now. */
node_set place_occupied(const struct vm *vm);
/* The node where a plan makes room for the VM, or is about to; 0: none (room/room.h). */
uint32_t place_held_on(const struct vm *vm);
/* Where it will be when what is under way has ended; 0: that is open. Two that are placed anew together begin
 * one after the other: the place that the second has had until then must not bar the first. */
node_set place_bound_for(const struct state *s, const struct vm *vm);
/* Nodes where a VM is, or may come, that a rule keeps apart from this one. */
node_set place_kept_apart(const struct vm *vm);
/* L1: it has ended though it was to run. A rule that keeps it together with others is no reason to stay down:
 * it comes back beside them if it can, else without them. */
bool place_may_go_alone(const struct vm *vm);
/* The VM that is to be together with this one and is elsewhere, or NULL. */
const struct vm *place_held_elsewhere(const struct state *s, const struct vm *vm, uint32_t node);
/* Appends, for example, "VM 'db', which is on node 'node2'", for a result of place_held_elsewhere(). */
void place_append_partner(const struct state *s, const struct vm *partner, char why[TEXT_SIZE]);
/* A rule forbids it there; why says which, and may be NULL. alone: those that a rule keeps together with it
 * do not matter. */
bool place_rules_bar(const struct state *s, const struct vm *vm, uint32_t node, bool alone, char *why);

/* ---- placement.c ---- */
uint64_t place_free_mib(const struct decide *d, uint32_t node);
uint64_t place_need_mib(const struct state *s, const struct vm *vm);
/* The best of these nodes (not 0), and why it is. */
uint32_t place_best(const struct decide *d, node_set nodes, node_set preferred, const struct vm *vm,
                    enum place_ground *ground);
/* Completes a choice among the nodes `fit` with the figures that its explanation names. */
void place_note_figures(const struct decide *d, const struct vm *vm, node_set fit, struct choice *c);
/* Why no node can take it; *soon: that may pass by itself. */
void place_say_none(const struct decide *d, const struct vm *vm, const struct place *p, bool *soon,
                    char why[TEXT_SIZE]);
/* The nodes that could boot a running VM after its own node has failed, apart from capacity and other VMs. */
node_set place_restart_nodes(const struct decide *d, const struct vm *vm);
/* Explains why none of the nodes in `among`, which must be open, could do that, given d->used. */
void place_why_no_restart(const struct decide *d, const struct vm *vm, node_set among, char why[TEXT_SIZE]);

/* ---- spare.c ---- */
/* Simulates the recovery of the nodes in d->fencing, together with the VMs that are already down. needs[p]
 * receives what these nodes' VMs of priority p will need on each node. Returns 0 or RC_NO_MEMORY. */
int place_forecast_needs(const struct decide *d, struct held_capacity needs[PRIO_HIGH + 1]);

/* ---- plan.c ---- */
/* Places d->unit[at], and moves earlier units aside if necessary. */
void place_unit(struct decide *d, unsigned at);
/* The same, but never splits a unit. Returns whether the unit has a node. */
bool place_whole_unit(struct decide *d, unsigned at);
void place_put_unit(struct decide *d, struct unit *u, uint32_t node);
void place_lift_unit(struct decide *d, struct unit *u);
/* Brings the round's units into placement order. */
void place_sort_units(struct decide *d);
/* Whether this round may still search for such moves. */
bool place_may_search(const struct decide *d);

#endif
