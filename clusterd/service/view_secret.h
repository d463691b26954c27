/*
 * view_secret.h - answers for read-only users. Events and errors that an older version recorded may contain
 * secrets.
 */
#ifndef CLUSTERD_SERVICE_VIEW_SECRET_H
#define CLUSTERD_SERVICE_VIEW_SECRET_H

#include "service/view.h"

/* Masks the secrets in the messages of an answer. search may be NULL. An event that matched it only within a
 * secret is removed, or a search would reveal the secret letter by letter. */
void view_mask_secrets(const struct view *v, struct json_object *answer, const char *search);

#endif
