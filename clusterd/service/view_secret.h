/*
 * view_secret.h - the audit trail for read-only users. Rows that an older version wrote may contain secrets.
 */
#ifndef CLUSTERD_SERVICE_VIEW_SECRET_H
#define CLUSTERD_SERVICE_VIEW_SECRET_H

#include "service/view.h"

/* Masks the secrets in a list of view_event() objects. search may be NULL. A row that matched it only within
 * a secret is removed, or a search would reveal the secret letter by letter. */
void view_mask_events(const struct view *v, struct json_object *events, const char *search);

#endif
