/*
 * view_fence.h - reports whether fence devices are verified. A device is verified for a node once it has
 * reported that running node as powered on; only then is its "off" trusted (N5).
 */
#ifndef CLUSTERD_SERVICE_VIEW_FENCE_H
#define CLUSTERD_SERVICE_VIEW_FENCE_H

#include "service/view.h"

/* Adds the members `verified` and `unverified` to a fence device's JSON document. */
void view_put_fence_verification(const struct view *v, const struct fence_device *f, struct json_object *o);
void view_report_fence_problems(const struct view *v, struct problems *problems);
/* Returns the nodes whose VMs would stay down after a crash, because fence devices are failing. */
node_set view_nodes_with_unprotected_vms(const struct view *v);
/* Writes a clause about these nodes for a statement of the failover capacity, or "". */
void view_fence_caveat(const struct view *v, char *out, size_t size);

#endif
