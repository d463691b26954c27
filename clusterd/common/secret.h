/*
 * secret.h - decides which parameter values may be shown, and masks the other values in texts.
 *
 * A parameter's name does not reveal whether its value is a secret. Therefore every value counts as a
 * secret unless its name is on the allow-list in secret.c.
 */
#ifndef CLUSTERD_COMMON_SECRET_H
#define CLUSTERD_COMMON_SECRET_H

#include <stddef.h>

#include "common/buf.h"

#define SECRET_MASK "********"
/* The parameter of an alert that holds its webhook's URL, which is thus masked like any other parameter. No
 * variable of an alert's program can have this name. */
#define WEBHOOK_URL_PARAM "webhook-url"

/* The kind of object that a parameter belongs to. Each kind has its own list of harmless parameter names. */
enum secret_owner { SECRET_FENCE, SECRET_ALERT, SECRET_VOLUME };

/* The value if it is known to be harmless, else SECRET_MASK. */
const char *secret_value_or_mask(enum secret_owner owner, const char *key, const char *value);
/* Masks the value, in place, if this line of a volume's list of OCF agents (common/ocf_agents.h) is a
 * secret parameter. */
void secret_mask_agent_line(char *line, size_t size);
/* Masks secrets, in place, in the text that core_describe() gives for a command: the recipient of `alert
 * add`, and the OCF agent parameters of `volume add`. */
void secret_mask_command(char *text, size_t size);

/* Adds a parameter's value to a list for secret_mask_listed_values(), unless it is harmless. */
void secret_collect_from_param(struct buf *list, enum secret_owner owner, const char *key, const char *value);
/* Calls secret_collect_from_param() for all parameters of a volume's agents. */
void secret_collect_from_agents(struct buf *list, const char *ocf_agents_text);
/* Masks the listed values in what a program printed, in place. If the list is incomplete because memory ran
 * out, the whole text is masked. */
void secret_mask_listed_values(const struct buf *list, char *text, size_t size);

#endif
