/*
 * view_secret.h - masks secrets in responses to read-only users. LEGACY: events and errors that 0.1.0 has
 * recorded might contain secrets.
 */
#ifndef CLUSTERD_SERVICE_VIEW_SECRET_H
#define CLUSTERD_SERVICE_VIEW_SECRET_H

#include "service/view.h"

/* Appends the secrets of fence devices, alerts and volumes to a list for secret_mask_listed_values(). */
void view_collect_secrets(const struct state *s, struct buf *secrets);
/* Masks the secrets in a response's messages. `search` may be NULL. An event that matched `search` only
 * within a secret is removed, because searches could otherwise reveal the secret letter by letter. */
void view_mask_secrets(const struct view *v, struct json_object *answer, const char *search);
/* As the store does for `events --search`. */
bool view_event_matches_search(struct json_object *event, const char *search);

#endif
