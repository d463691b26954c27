/* view_zone.h - forecasts the loss of a zone and a split between zones, and warns of what they would cost. */
#ifndef CLUSTERD_SERVICE_VIEW_ZONE_H
#define CLUSTERD_SERVICE_VIEW_ZONE_H

#include "core/explain/incident.h"
#include "service/view.h"

struct json_object *view_zone_forecasts(const struct view *v);
void view_zone_problems(const struct view *v, struct problems *list);
/* What the zone's power loss does to its slowest node. The BMCs and PDUs fail with it. */
struct group_outcome view_zone_power_loss(const struct view *v, const char *zone);
/* Takes the zone's volumes offline in a copy of the state. */
void view_lose_volumes_of_zone(struct state *scratch, const char *zone);

#endif
