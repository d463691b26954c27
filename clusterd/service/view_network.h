/* view_network.h - declares the request handlers, JSON documents and problems of networks. */
#ifndef CLUSTERD_SERVICE_VIEW_NETWORK_H
#define CLUSTERD_SERVICE_VIEW_NETWORK_H

#include "service/handler.h"

extern const struct handler network_handlers[]; /* serve_network.c */

struct json_object *view_networks(const struct view *v);
struct json_object *view_vlans(const struct view *v);
/* Reports networks whose link is down, migration networks in which a node has no address, and VLANs for which
 * a node has no bridge or which guests can enter. */
void view_report_network_problems(const struct view *v, struct problems *problems);

#endif
