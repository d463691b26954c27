/* order.h - sorts VMs into start or stop order, according to their setting start_after. */
#ifndef CLUSTERCTL_ORDER_H
#define CLUSTERCTL_ORDER_H

#include "common/json_access.h"

/* The cluster makes a stop wait only for those that were requested before it (core/op/stop_order.h). */
enum order_direction { ORDER_START, ORDER_STOP };

/* Returns `names`, sorted so that each VM follows those that it waits for, directly or not. `listed_vms` is
 * the array of `vm list`, and may be NULL. Takes ownership of `names`. */
struct json_object *order_sort_listed_vms(struct json_object *names, struct json_object *listed_vms,
                                          enum order_direction direction);
/* Returns the names of a configuration's VMs in start order. */
struct json_object *order_sort_configured_vms(struct json_object *vms);
/* Returns the start_after list of a VM in a configuration, or "" if it has none. */
const char *order_after(struct json_object *vm);
/* Returns true, with the reason in `why`, if a configuration's start_after settings name an undefined VM
 * or form a cycle. The keys of `unlisted`, which may be NULL, count as defined. */
bool order_is_invalid(struct json_object *vms, struct json_object *unlisted, char *why, size_t size);

#endif
