/*
 * view_cold_start.h - says which hosts the cluster needs to start.
 *
 * That is any majority of the hosts, except while votes are suspended (A9, A17). A node without a vote cannot
 * be counted, because the voters that are missing might have quorum elsewhere.
 */
#ifndef CLUSTERD_SERVICE_VIEW_COLD_START_H
#define CLUSTERD_SERVICE_VIEW_COLD_START_H

#include "service/view.h"

#define COLD_START_TEXT_SIZE 1000

/* Names the voters. Writes an empty text if any majority of the hosts is enough. */
void view_describe_cold_start(const struct view *v, char out[COLD_START_TEXT_SIZE]);
/* Like that, for a daemon that has had no quorum since it started. Returns false if there is nothing to add
 * to the list of missing votes. */
bool view_advise_on_cold_start(const struct view *v, char out[COLD_START_TEXT_SIZE]);

#endif
