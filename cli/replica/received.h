/*
 * received.h - what lies on the volumes of this cluster about replicas: figures of those that it sends, and
 * those that it has of other sites' VMs. The program `replicas` reads it (agents/replica/replicas.c).
 */
#ifndef CLI_RECEIVED_H
#define CLI_RECEIVED_H

#include "host/ask.h"

/* An action of that program. 0 and *result (owned by the caller), or a code and err. */
int replicas_call(const char *action, struct json_object *request, long timeout_ms,
                  struct json_object **result, struct err *err);

/*
 * Adds "figures" to each of these replicas, as `replica list` has them: an object, or null where there are
 * none. sites: as `site list` has them; returns the replicas of theirs that are here, an array that the
 * caller owns. A volume that hangs holds up nobody: what is on it is missing then.
 */
struct json_object *replicas_look(struct json_object *replicas, struct json_object *sites);

#endif
