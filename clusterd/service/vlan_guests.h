/* vlan_guests.h - guests on the parent bridge of a VLAN, which can enter the VLAN by tagging their frames. */
#ifndef CLUSTERD_SERVICE_VLAN_GUESTS_H
#define CLUSTERD_SERVICE_VLAN_GUESTS_H

#include "service/handler.h"

/* Lists the VMs that use the bridge, directly or through a libvirt network. The caller owns the list. */
struct json_object *vlan_guests_list(const struct view *v, const char *bridge);
void vlan_guests_report_problems(const struct view *v, struct problems *problems);

/* These refuse a request, unless it has the member "force". */

/* For a new VLAN on this parent. */
int vlan_guests_check_parent(struct call *c, const char *parent);
/* For a new interface on this network, such as "bridge:br0". */
int vlan_guests_check_network(struct call *c, const char *network, struct err *err);

#endif
