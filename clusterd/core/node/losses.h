/* losses.h - what the losses of nodes say together: half of them at once, or one again and again. */
#ifndef CLUSTERD_CORE_LOSSES_H
#define CLUSTERD_CORE_LOSSES_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* The node is lost as of this entry: that is counted. */
void losses_count(struct apply *a, struct node *n);
/* Its fence waits, for it was lost with half of the others, and may come back by itself. */
bool losses_wait(struct decide *d, const struct node *n);
int apply_node_awaited(struct apply *a);
/* How often it was lost within the window; has it been too often? */
unsigned losses_of(const struct state *s, const struct node *n);
void losses_judge(struct decide *d, const struct node *n);
int apply_node_unsteady(struct apply *a);
/* It takes VMs as any other. */
void losses_forget(struct node *n);

/* Their times, and what follows when these are over. */
void losses_deadlines(const struct state *s, const struct node *n,
                      void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int deadline_outage(struct apply *a, struct node *n);
int deadline_steady(struct apply *a, struct node *n);

#endif
