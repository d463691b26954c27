/*
 * secrets.h - configuration documents without secrets.
 *
 * SECRET_MASK stands for the value that the cluster has stored in the same place. The passwords of fence
 * devices and consoles may also be left out entirely.
 */
#ifndef CLI_CONFIG_SECRETS_H
#define CLI_CONFIG_SECRETS_H

#include "config/model.h"

/* Replaces each secret of the model with SECRET_MASK. */
void config_mask_secrets(struct json_object *model);
/* Copies the secrets that the file omits from `now`. Adds one fault for each object that still lacks some. */
void config_restore_secrets(struct config_file *f, struct json_object *now);

/* ---- secrets_domain.c ---- */

/* Both return the new domain XML, which the caller frees, or NULL if nothing changes. */
char *config_mask_domain_secrets(const char *xml);
/* `stored` may be NULL. Appends the places of the secrets that it lacks to `missing`. */
char *config_restore_domain_secrets(const char *xml, const char *stored, struct json_object *missing);

#endif
