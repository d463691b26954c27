/*
 * stop_order.h - makes stops follow the reverse start order: those of a host or cluster that shuts down, and
 * the stops and saves that an operator requests.
 *
 * On request, a VM waits for the VMs that start after it, if their stops were requested earlier; clusterctl
 * sends its requests in that order. The wait lasts at most start_after_timeout_ms (L2). A forced stop never
 * waits, nor does a VM whose host or cluster is shutting down or must be empty by a deadline.
 */
#ifndef CLUSTERD_CORE_OP_STOP_ORDER_H
#define CLUSTERD_CORE_OP_STOP_ORDER_H

#include "core/op/op.h"

#define STOP_ORDER_LEVEL 11

/* Marks the new operation `o` if it has to wait. */
void stop_order_record_request(struct apply *a, const struct vm *vm, struct op *o);
/* Whether the operation is marked and has not begun. `o` may be NULL. */
bool stop_order_holds_op(const struct op *o);
/* Sets vm->stops_after at the start of a round of decisions. Each kind is valid only while such a stop is
 * possible: a node has an operation, or stop_order_holds_op() is true of one. */
void stop_order_plan_round(const struct decide *d);
/* Returns true, and records why, if the operation must not begin yet. */
bool stop_order_delays_op(struct decide *d, const struct vm *vm, const struct op *o);

#endif
