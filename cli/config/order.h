/* order.h - sorts VMs into start order, according to their setting start_after. */
#ifndef CLUSTERCTL_ORDER_H
#define CLUSTERCTL_ORDER_H

#include "common/json_access.h"

/* Returns `names` sorted so that each VM follows the VMs that it starts after. `start_after_by_vm` maps a
 * VM's name to its start_after list, if any. Takes ownership of both arguments. */
struct json_object *order_sort_vms_by_dependencies(struct json_object *names,
                                                   struct json_object *start_after_by_vm);
/* Returns the start_after list of a VM in a configuration, or "" if it has none. */
const char *order_after(struct json_object *vm);
/* Returns true, with the reason in `why`, if a configuration's start_after settings name an undefined VM
 * or form a cycle. */
bool order_is_invalid(struct json_object *vms, char *why, size_t size);
/* Like order_sort_vms_by_dependencies(), but takes the start_after lists from `vm_list_reply`, the reply to
 * `vm list` (borrowed). */
struct json_object *order_sort_by_listed_start_after(struct json_object *names,
                                                     struct json_object *vm_list_reply);

#endif
