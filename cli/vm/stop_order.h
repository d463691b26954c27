/* stop_order.h - orders the requests that stop several VMs. The cluster makes a VM wait only for the stops
 * that were requested before its own (core/op/stop_order.h). */
#ifndef CLUSTERCTL_STOP_ORDER_H
#define CLUSTERCTL_STOP_ORDER_H

#include "cli.h"
#include "common/json_access.h"

/* Returns `names`, sorted so that each VM follows the VMs that start after it, directly or not. Takes
 * ownership of `names`. */
struct json_object *stop_order_sort(struct cli *c, struct json_object *names);

#endif
