/* view_host_storage.h - shows the health of Ceph and DRBD, and which nodes the storage needs (N10). */
#ifndef CLUSTERD_SERVICE_VIEW_HOST_STORAGE_H
#define CLUSTERD_SERVICE_VIEW_HOST_STORAGE_H

#include "service/view.h"

void view_storage_problems(const struct view *v, struct problems *list);
/* Writes a clause, beginning with "; ", if the storage might not survive the loss of so many nodes.
 * Otherwise writes "". */
void view_storage_caveat(const struct view *v, unsigned losses, char *out, size_t size);
/* Appends the warnings for an update or drill of these hosts to `risks`. */
void view_storage_update_risks(const struct view *v, node_set hosts, bool is_drill, bool ignores_storage,
                               struct json_object *risks);
/* Returns the warnings for a drain of these nodes (owned by the caller), or NULL if there are none. */
struct json_object *view_storage_drain_warnings(const struct view *v, node_set nodes);

#endif
