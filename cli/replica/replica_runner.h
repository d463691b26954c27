/*
 * replica_runner.h - actions of the program `replicas` that take long: people see what it says meanwhile.
 */
#ifndef CLI_REPLICA_RUNNER_H
#define CLI_REPLICA_RUNNER_H

#include "cli.h"

/*
 * Runs one (agents/replica/replicas.c) to its end. goes_on() is asked now and then, and ends it by false:
 * then this returns RC_BUSY; it may be NULL. 0 and *result (owned by the caller), or a code and err.
 */
int shown_run(struct cli *c, const char *action, struct json_object *request, bool (*goes_on)(struct cli *c),
              struct json_object **result, struct err *err);

/* STORE_KEEP_MAX of agents/replica/store/store.h. Earlier releases accepted up to REPLICA_POINTS_MAX without
 * keeping them, so such a number is reduced instead of refused. */
#define POINTS_KEPT_MAX     255
#define POINTS_LIMIT_TEXT   "a replica can keep at most %d recovery points"
#define POINTS_REDUCED_TEXT POINTS_LIMIT_TEXT ", so that number is used instead"

#endif
