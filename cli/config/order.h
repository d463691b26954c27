/* order.h - VMs in the order in which they are to start. */
#ifndef CLUSTERCTL_ORDER_H
#define CLUSTERCTL_ORDER_H

#include "common/json_access.h"

#include <stdbool.h>

/* The names, each behind those of them that it starts after; after: each VM's start_after, or nothing. Takes
 * over both. */
struct json_object *order_names(struct json_object *names, struct json_object *after);
/* What a VM of a configuration starts after; "": nothing. */
const char *order_after(struct json_object *vm);
/* One of a configuration's VMs starts after one that is not there, or after itself, by whatever way: why says
 * so. */
bool order_is_wrong(struct json_object *vms, char *why, size_t size);
/* The same of VMs as `vm list` has them (borrowed). */
struct json_object *order_listed(struct json_object *names, struct json_object *vms);

#endif
