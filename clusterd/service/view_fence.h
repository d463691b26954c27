/* view_fence.h - whether fence devices would count when a node is lost (N5). */
#ifndef CLUSTERD_SERVICE_VIEW_FENCE_H
#define CLUSTERD_SERVICE_VIEW_FENCE_H

#include "service/view.h"

/* Adds the members `verified` and `unverified` to the document of a device. */
void view_put_verified(const struct view *v, const struct fence_device *f, struct json_object *o);
void view_fence_problems(const struct view *v, struct json_object *list);

#endif
