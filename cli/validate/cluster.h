/*
 * cluster.h - what clusterd on this host says of its cluster, for the judges.
 */
#ifndef CLI_VALIDATE_CLUSTER_H
#define CLI_VALIDATE_CLUSTER_H

#include "cli.h"
#include "judge.h"

/* `clusterctl --json status`, owned by the caller; NULL: there is no clusterd here, or it has no cluster. */
struct json_object *cluster_status(struct cli *c);
/* Adds "takeover_ms", which only `node show` reports, to each node of a status. */
void cluster_add_takeovers(struct cli *c, struct json_object *nodes);
/* Queries the power state from each fence device. Returns the devices as in `struct inspection`, owned by the
 * caller. */
struct json_object *cluster_test_fences(struct cli *c);
/* Asks each fence device for the power of its hosts, where the VMs of each node would go, and what processors
 * they have: fills in->fences and what follows it, and has all of the volumes in in->status. */
void cluster_look(struct cli *c, struct inspection *in);

#endif
