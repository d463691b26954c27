/* alert_input.h - passes an alert's parameters to the alert program, as environment variables and as JSON. */
#ifndef CLUSTERD_ADAPTERS_ALERT_INPUT_H
#define CLUSTERD_ADAPTERS_ALERT_INPUT_H

#include "ports/ports.h"

#include <glib.h>

/* Adds the parameters to env without escaping, because no shell interprets them. */
void alert_input_append_env_vars(const struct run_spec *spec, GPtrArray *env);
/* Returns the CLUSTERD_ parameters as a one-line JSON object: CLUSTERD_NODE=x becomes "node": "x", and an
 * empty value becomes null. The caller frees the result. */
char *alert_input_format_json(const struct run_spec *spec);

#endif
