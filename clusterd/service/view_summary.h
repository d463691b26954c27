/* view_summary.h - the status for `status --check`: it counts the nodes and VMs instead of listing them. */
#ifndef CLUSTERD_SERVICE_VIEW_SUMMARY_H
#define CLUSTERD_SERVICE_VIEW_SUMMARY_H

#include "service/view.h"

struct json_object *view_summary(const struct view *v);

#endif
