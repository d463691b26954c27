/*
 * call.h - asks clusterd on this host (ipc.h).
 */
#ifndef CLUSTERD_COMMON_CALL_H
#define CLUSTERD_COMMON_CALL_H

#include "common/err.h"

#include <json-c/json.h>

struct client;

/*
 * Sends a command and waits for its answer, 30 s at most. args is taken over, NULL for none. 0 and *result
 * (owned by the caller), or a code of rc.h and err; then *result is NULL, or lists the errors where there are
 * several (owned by the caller, too; only of `vm add`). Connects on the first call, with *client NULL, and
 * again after the connection broke.
 */
int call_clusterd(struct client **client, const char *command, struct json_object *args,
                  struct json_object **result, struct err *err);
/* The two halves of call_clusterd(), for a caller with several connections. */
int call_send(struct client **client, const char *command, struct json_object *args, struct err *err);
int call_receive(struct client *client, struct json_object **result, struct err *err);
/* Gives up its place until the next call: clusterd takes a bounded number of clients at once. */
void call_rest(struct client *client);
void call_free(struct client *client);

#endif
