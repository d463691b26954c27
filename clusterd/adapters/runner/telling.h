/* telling.h - how an alert's program is told of something: in its environment, and as JSON. */
#ifndef CLUSTERD_ADAPTERS_TELLING_H
#define CLUSTERD_ADAPTERS_TELLING_H

#include "ports/ports.h"

#include <glib.h>

/* Adds the parameters to env, as they are: no shell ever reads them. */
void telling_env(const struct run_spec *spec, GPtrArray *env);
/* One object of texts in one line: of CLUSTERD_NODE=x comes "node": "x", and null of an empty one. Owned by
 * the caller. */
char *telling_json(const struct run_spec *spec);

#endif
