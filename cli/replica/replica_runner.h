/*
 * replica_runner.h - runs long actions of the programs `replicas` and `disks`, whose progress messages go to
 * the user's terminal.
 */
#ifndef CLI_REPLICA_RUNNER_H
#define CLI_REPLICA_RUNNER_H

#include "cli.h"

/* Returns the path of the helper program that implements the action. */
const char *replica_runner_program(const char *action);

/*
 * Runs an action (agents/replica/replicas.c, agents/backup/disks.c) to completion. should_continue(), unless
 * NULL, is polled; if it returns false, the action is killed and the result is RC_BUSY. Returns 0 and sets
 * *result (owned by the caller), or returns a code and sets `err`.
 */
int replica_runner_run_action(struct cli *c, const char *action, struct json_object *request,
                              bool (*should_continue)(struct cli *c), struct json_object **result,
                              struct err *err);

/* The most recovery points that a replica keeps; equals STORE_KEEP_MAX in agents/replica/store/store.h.
 * LEGACY: a larger number is reduced instead of refused, because 0.1.0 accepted and stored up to
 * REPLICA_POINTS_MAX (without keeping that many). */
#define POINTS_KEPT_MAX     255
#define POINTS_LIMIT_TEXT   "a replica can keep at most %d recovery points"
#define POINTS_REDUCED_TEXT POINTS_LIMIT_TEXT ", so that number is used instead"

#endif
