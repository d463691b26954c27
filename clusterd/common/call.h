/* call.h - sends requests to the clusterd on this host. The protocol is in ipc.h. */
#ifndef CLUSTERD_COMMON_CALL_H
#define CLUSTERD_COMMON_CALL_H

#include "common/err.h"

#include <json-c/json.h>

struct client;

/*
 * Sends a command and waits up to 30 s for the reply. Takes ownership of args, which may be NULL. Connects
 * if *client is NULL or the connection was closed.
 *
 * On success, returns 0 and sets *result. On failure, returns a code from rc.h and sets err; *result is
 * then NULL, or a list of errors if there are several (only `vm add`). The caller owns *result in both
 * cases.
 */
int call_clusterd(struct client **client, const char *command, struct json_object *args,
                  struct json_object **result, struct err *err);
/* The send and receive steps of call_clusterd(), for a caller that uses several connections in parallel. */
int call_send_request(struct client **client, const char *command, struct json_object *args, struct err *err);
int call_receive_reply(struct client *client, struct json_object **result, struct err *err);
/* Disconnects until the next call, because clusterd accepts only a limited number of clients. */
void call_disconnect(struct client *client);
void call_free_client(struct client *client);

#endif
