/*
 * view_fence.h - reports whether fence devices are verified. A device is verified for a node once it has
 * reported that running node as powered on; only then is its "off" trusted (N5).
 */
#ifndef CLUSTERD_SERVICE_VIEW_FENCE_H
#define CLUSTERD_SERVICE_VIEW_FENCE_H

#include "service/view.h"

/* Adds the members `verified` and `unverified` to a fence device's JSON document. */
void view_put_fence_verification(const struct view *v, const struct fence_device *f, struct json_object *o);
void view_report_fence_problems(const struct view *v, struct json_object *problems);

#endif
