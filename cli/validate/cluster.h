/* cluster.h - queries the local clusterd for the cluster data that validation needs. */
#ifndef CLI_VALIDATE_CLUSTER_H
#define CLI_VALIDATE_CLUSTER_H

#include "cli.h"
#include "judge.h"

/* Returns the `clusterctl --json status` document (owned by the caller), or NULL if clusterd is not
 * running here or has no cluster. */
struct json_object *cluster_fetch_status(struct cli *c);
/* Adds "takeover_ms" to each node from the `status` reply: how long the cluster waits for the node's
 * watchdog to reset it, once the node is lost. Only `node show` reports this value. */
void cluster_fetch_watchdog_wait_times(struct cli *c, struct json_object *nodes);
/* Tests each fence device by querying the power state. Returns the devices from `fence list`, owned by the
 * caller. Each has its test operation in "test", or the reason why it was not tested in "untested". */
struct json_object *cluster_test_fences(struct cli *c);
/* Queries clusterd, and fills in the fence devices' test results, the nodes' drain plans, the VMs' CPU
 * models and stop timeouts, and the cluster options. Also adds the volumes' details and the nodes'
 * watchdog times to in->status. */
void cluster_collect_validation_data(struct cli *c, struct inspection *in);

#endif
