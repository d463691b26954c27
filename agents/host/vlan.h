/*
 * vlan.h - gives this host a bridge on each of the cluster's VLANs.
 *
 * A VLAN has two interfaces: the bridge, which has the VLAN's name, and its port clvlanID on the parent. Both
 * are created in a device group of their own, and no interface outside that group is ever changed.
 */
#ifndef CLUSTERD_AGENTS_HOST_VLAN_H
#define CLUSTERD_AGENTS_HOST_VLAN_H

#include "common/err.h"
#include "common/json_access.h"

/* The action `check-vlan`. The request is {"vlan", "id", "parent", "force"}. The result has "obstacle" if
 * this host could not create the bridge or, without "force", if the parent has guests. */
int vlan_check_request(struct json_object *request, struct json_object *result, struct err *err);
/* `host vlans` reads a line "NAME ID PARENT" for each VLAN, creates what is missing, and deletes the unused
 * bridges of other VLANs. It prints "NAME=" for each VLAN, followed by the error if there is one. Returns the
 * exit status. */
int vlan_apply_all(void);

#endif
