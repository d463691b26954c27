/* view_availability.h - a page of the availability record, from which clusterctl makes its report. */
#ifndef CLUSTERD_SERVICE_VIEW_AVAILABILITY_H
#define CLUSTERD_SERVICE_VIEW_AVAILABILITY_H

#include "ports/availability.h"
#include "service/view.h"

struct json_object *view_availability(const struct view *v, const struct availability_page *page,
                                      int64_t until_ms);

#endif
