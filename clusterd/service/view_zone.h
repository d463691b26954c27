/* view_zone.h - forecasts the loss of a zone and a split between zones, and warns of what they would cost. */
#ifndef CLUSTERD_SERVICE_VIEW_ZONE_H
#define CLUSTERD_SERVICE_VIEW_ZONE_H

#include "service/view.h"

struct json_object *view_zone_forecasts(const struct view *v);
void view_zone_problems(const struct view *v, struct problems *list);
bool view_zone_loss_keeps_quorum(const struct view *v, const char *zone);

#endif
