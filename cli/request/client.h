/*
 * client.h - clusterctl's side of the IPC.
 */
#ifndef CLI_CLIENT_H
#define CLI_CLIENT_H

#include "cli.h"

#include <stdint.h>

/* call_clusterd() for this command line. */
int client_call(struct cli *c, const char *command, struct json_object *args, struct json_object **result,
                struct err *err);
/* Waits so long before the next call. clusterd takes a bounded number of clients at once: who waits long
 * enough for it to matter gives up its place meanwhile. A signal ends the wait. */
void client_pause(struct cli *c, int ms);
/* Gives up its place; for who waits by itself. */
void client_rest(struct cli *c);
/* From now on, this signal only interrupts the current wait, and makes client_was_interrupted() true. */
void client_catch_signal(int number);
bool client_was_interrupted(void);

/* {"key": "value"}; NULL values are left out. The list ends with a NULL key. */
struct json_object *client_args(const char *key, ...) __attribute__((sentinel));

#endif
