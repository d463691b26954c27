/*
 * trial.h - runs commands on a private cluster state, with the daemon's own checks.
 *
 * clusterctl links this code, so it can try a whole configuration before the first real change, and without a
 * cluster. Nothing is proposed and no agent runs.
 */
#ifndef CLUSTERD_SERVICE_TRIAL_H
#define CLUSTERD_SERVICE_TRIAL_H

#include "common/err.h"
#include "common/json_access.h"

struct trial;

/* Starts from the response to a "state copy" request. Returns NULL if this version cannot decode it. */
struct trial *trial_new_from_state_copy(struct json_object *response, const char *volume_dir);
/* Starts from an empty cluster with the named nodes. Names beyond NODES_MAX are ignored. */
struct trial *trial_new_from_node_names(struct json_object *names, unsigned feature_level,
                                        const char *volume_dir);
void trial_free(struct trial *t);
/* Applies one request (args may be NULL). Returns 0, or the code of the first error in `all`. */
int trial_run_command(struct trial *t, const char *command, struct json_object *args, struct errs *all);

#endif
