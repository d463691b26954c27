/*
 * received.h - reads replication data from this cluster's volumes: statistics of the replicas that it
 * sends, and the replicas that it receives. The program `replicas` does the reading
 * (agents/replica/replicas.c).
 */
#ifndef CLI_RECEIVED_H
#define CLI_RECEIVED_H

#include "host/ask.h"

/* Runs an action of `replicas` or `disks`. Returns 0 and sets *result (owned by the caller), or returns a
 * code and sets `err`. */
int replicas_run_local_action(const char *action, struct json_object *request, long timeout_ms,
                              struct json_object **result, struct err *err);

/*
 * Reads replication data from the volumes. `sent_replicas` and `sites` are the lists from `replica list` and
 * `site list`; either can be NULL.
 * - Adds the member "figures" (transfer statistics, or null) to each entry of `sent_replicas`.
 * - Returns the replicas that this cluster has received from `sites`, as an array that the caller owns.
 * A volume that hangs times out, and its data is omitted.
 */
struct json_object *replicas_read_state_from_volumes(struct json_object *sent_replicas,
                                                     struct json_object *sites);

/* Returns the time of a received replica's newest recovery point, or 0. */
int64_t replica_newest_point_ms(struct json_object *replica);
/* Whether the operator's argument is this replica's VM name or UUID. */
bool replica_matches(struct json_object *replica, const char *name_or_uuid);
/* A site that reuses a VM's name leaves several replicas with that name. Returns the one of them that was
 * updated last, which may be `replica` itself. */
struct json_object *replica_find_current(struct json_object *received, struct json_object *replica);
/* Like replica_matches(), but a name selects only the current replica. */
bool replica_is_selected(struct json_object *received, struct json_object *replica, const char *name_or_uuid);
/* Whether another replica from the same site has the same name. */
bool replica_shares_name(struct json_object *received, struct json_object *replica);

#endif
