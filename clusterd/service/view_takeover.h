/*
 * view_takeover.h - forecasts for a split in which the isolated nodes have half of the votes (K8, K11).
 *
 * If a host fails on the coordinator's side, that side loses quorum, and the isolated nodes get the witness's
 * vote. The cluster then continues on their side.
 */
#ifndef CLUSTERD_SERVICE_VIEW_TAKEOVER_H
#define CLUSTERD_SERVICE_VIEW_TAKEOVER_H

#include "service/plan.h"

/* Returns the isolated nodes if they would take over, or else 0. */
node_set view_takeover_side(const struct view *v);
/* If they would, makes them the plan's only nodes that accept VMs. */
void view_assume_takeover(const struct view *v, struct plan *p);
/* If they would, replaces the text with a sentence that says so. */
void view_describe_takeover(const struct view *v, char *out, size_t size);

#endif
