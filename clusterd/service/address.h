/*
 * address.h - the cluster's floating address in requests and in the status.
 */
#ifndef CLUSTERD_SERVICE_ADDRESS_H
#define CLUSTERD_SERVICE_ADDRESS_H

#include "service/handler.h"

/* Refuses an `option set` whose address is outside this host's subnets. The core cannot check this. */
int address_check_option_is_in_host_subnet(struct call *c);
/* Adds the floating address ("address") and the node that holds it ("address_node") to the cluster's JSON
 * object. */
void view_put_cluster_floating_address(const struct view *v, struct json_object *cluster);
void view_add_cluster_address_problem(const struct view *v, struct problems *problems);

#endif
