/*
 * typed_creation.h - builds a worker's command from the fields of `creation request` and `creation order`
 * (docs/dev/creation.md).
 *
 * The worker is root. A caller's text therefore becomes only a valid name, the value of an option that takes
 * no path, or the contents of a file in the order.
 */
#ifndef CLUSTERD_SERVICE_TYPED_CREATION_H
#define CLUSTERD_SERVICE_TYPED_CREATION_H

#include "service/handler.h"

/* Refuses fields that do not fit together, or whose values are out of range. */
int typed_creation_check(struct call *c);
/* "vm create", "vm clone" or "vm disk add". */
const char *typed_creation_command(const struct call *c);
/* Both hashes depend on the caller, but not on its node. */
struct creation_key typed_creation_key(const struct call *c);
/* Returns the request that gives the order to the worker's node (agents/host/creation.h). `volume` is for
 * fields that name none. The caller frees it with g_free(). */
char *typed_creation_build_delivery(const struct call *c, const char *order_id, const char *volume);

#endif
