/* view_tag_forecast.h - sums the forecasts of VMs up for each tag. A tag is back when all its VMs are ready.
 */
#ifndef CLUSTERD_SERVICE_VIEW_TAG_FORECAST_H
#define CLUSTERD_SERVICE_VIEW_TAG_FORECAST_H

#include <glib.h>

#include "core/explain/forecast.h"
#include "service/view.h"

/* The caller frees the table. It borrows from the view's state. */
GHashTable *tag_forecasts_new(void);
/* Takes a VM that the failure affects. If VMs of different failures are added, the worst failure counts. */
void tag_forecasts_add(GHashTable *tags, const struct view *v, const struct vm_forecast *f);
/* Returns an array with the worst outcome first. */
struct json_object *tag_forecasts_to_json(GHashTable *tags, const struct view *v);

#endif
