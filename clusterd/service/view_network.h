/* view_network.h - declares the request handlers, JSON documents and problems of networks. */
#ifndef CLUSTERD_SERVICE_VIEW_NETWORK_H
#define CLUSTERD_SERVICE_VIEW_NETWORK_H

#include "core/network/vlan.h"
#include "service/handler.h"

extern const struct handler network_handlers[]; /* serve_network.c */

struct json_object *view_networks(const struct view *v);
struct json_object *view_vlans(const struct view *v);
/* Whether a VM with these networks is on the VLAN's parent bridge. Its guest can then enter the VLAN by
 * tagging its own frames. */
bool vlan_parent_is_among(const struct vlan *vlan, char (*network)[NAME_SIZE], unsigned networks);
/* Reports networks whose link is down, migration networks in which a node has no address, and VLANs for which
 * a node has no bridge. */
void view_report_network_problems(const struct view *v, struct json_object *problems);

#endif
