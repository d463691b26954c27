/* view_forecast.h - gives the core's forecasts what only the journal and the shell know, and words their
 * results. */
#ifndef CLUSTERD_SERVICE_VIEW_FORECAST_H
#define CLUSTERD_SERVICE_VIEW_FORECAST_H

#include "core/explain/forecast.h"
#include "service/view.h"

/* It borrows the view. The wiring is left unknown. */
struct forecast_basis view_forecast_basis(const struct view *v);
/* forecast_each_crash() for the view. Returns false if memory runs out. */
bool view_forecast_each_crash(const struct view *v, void (*cb)(void *ctx, const struct vm_forecast *f),
                              void *ctx);

/* See struct forecast_basis. */
node_set view_takeover_side(const struct view *v);
/* If there is such a side, replaces the text with a sentence that says so. */
void view_describe_takeover(const struct view *v, char *out, size_t size);

/* Returns what the cause means for the failed nodes' VMs, and what must happen first. Returns NULL for the
 * causes of single VMs. */
const char *view_cause_outlook(enum down_cause cause);
struct json_object *view_vm_forecast(const struct view *v, const struct vm_forecast *f);

#endif
