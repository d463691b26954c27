/*
 * actions.h - the main function of the helper programs `replicas` and `disks`.
 *
 *     PROGRAM ACTION <REQUEST >ANSWER
 *
 * The request and the answer are each one JSON object, as for the program `host` (agents/host/host.h).
 */
#ifndef CLUSTERD_REPLICA_ACTIONS_H
#define CLUSTERD_REPLICA_ACTIONS_H

#include <json-c/json.h>

#include "common/err.h"

struct helper_action {
    const char *name; /* NULL ends the table */
    int (*run)(struct json_object *request, struct json_object *result, struct err *err);
};

/* Returns the exit status. */
int actions_main(const char *program, const struct helper_action *actions, int argc, char **argv);

#endif
