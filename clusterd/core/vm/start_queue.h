/*
 * start_queue.h - the queued starts that have a node, and wait only for a slot there or on a volume.
 *
 * core_decide() takes such VMs off its list, so that a round of a mass start costs as much as the starts that
 * it decides. The queue is derived: a round that looks at all VMs builds it again.
 */
#ifndef CLUSTERD_CORE_START_QUEUE_H
#define CLUSTERD_CORE_START_QUEUE_H

#include "core/decide/decide.h"

/* Returns the VM's rank in the competition for start slots, below START_RANKS. A higher priority goes first.
 * Within one priority, an operator's start goes last, so that no failover waits behind a mass start (REQ-F6).
 */
unsigned start_rank(const struct state *s, const struct vm *vm);
/* Returns true if the VM's queued start waits for a free slot on its node or on one of its volumes. */
bool start_lacks_slot(const struct decide *d, const struct vm *vm);

void start_queue_clear(struct state *s);
/* Returns false if memory has run out. state_look_at() takes the VM out of the queue again. */
bool start_queue_add(struct state *s, struct vm *vm);
/* Decides about the queue's VMs of this rank that have a slot now, in the order in which they were added. */
void start_queue_decide(struct decide *d, unsigned rank);

#endif
