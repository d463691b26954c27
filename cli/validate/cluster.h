/* cluster.h - queries the local clusterd for the cluster data that validation needs. */
#ifndef CLI_VALIDATE_CLUSTER_H
#define CLI_VALIDATE_CLUSTER_H

#include "cli.h"
#include "judge.h"

/* Returns the `clusterctl --json status` document (owned by the caller), or NULL if clusterd is not
 * running here or has no cluster. */
struct json_object *cluster_fetch_status(struct cli *c);
/* Adds "takeover_ms", which only `node show` reports, to each node of a status. */
void cluster_fetch_node_takeover_times(struct cli *c, struct json_object *nodes);
/* Queries the power state from each fence device. Returns the devices as in `struct inspection`, owned by the
 * caller. */
struct json_object *cluster_test_fences(struct cli *c);
/* Fills in->fences, in->plans, in->models, in->stops and in->options. Also adds the volumes' details and
 * the nodes' watchdog times to in->status. */
void cluster_collect_validation_data(struct cli *c, struct inspection *in);

#endif
