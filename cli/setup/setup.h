/* setup.h - `cluster setup`, which turns hosts into a cluster, and `cluster join`, which adds a host. */
#ifndef CLI_SETUP_SETUP_H
#define CLI_SETUP_SETUP_H

#include "decide.h"
#include "secrets.h"
#include "validate/validate.h"

/* Implement `cluster setup` and `cluster join`. Both return 0, or the code of the printed error. */
int setup_cluster(struct cli *c);
int setup_join_host_to_cluster(struct cli *c);
/* Runs `cluster setup` for this host alone, as a step of another command, and prints no result. The cluster
 * is named after the host. Does nothing if the host is in a cluster that was not created this way. */
int setup_lone_host(struct cli *c);
/* Implement `cluster link add` and `cluster link remove`. */
int setup_add_link(struct cli *c);
int setup_remove_link(struct cli *c);

/* The steps that these commands share. */

struct setup_hosts {
    char **name; /* owned, including the strings */
    unsigned n;
};

/* Collects this host, then those after the command's first argument, or else the cluster's other nodes.
 * `hosts` must be zeroed. Always call setup_hosts_fini() afterwards. */
int setup_collect_hosts(struct cli *c, const char *cluster, struct setup_hosts *hosts);
void setup_hosts_fini(struct setup_hosts *hosts);

/* Completes the validation of the inspected hosts, and prints the problems. Refuses if a test failed,
 * unless --force was given. */
int setup_validate_hosts(struct cli *c, struct validation *v);
/* Configures the nodes from `first_node` up to, but excluding, `end_node` in parallel. Appends what was done
 * to `report`, as [{"host", "done": […], "notes": […]}…]. Prints all failures. */
int setup_configure_hosts(struct cli *c, const struct setup_plan *plan, const struct secrets *s,
                          unsigned first_node, unsigned end_node, struct json_object *report);
/* Makes all nodes trust the CA `ca_certificate` in addition to the cluster's CA. With "", they trust only the
 * cluster's CA. Appends to `report` like setup_configure_hosts(). */
int setup_set_extra_trusted_ca_on_hosts(struct cli *c, const struct setup_plan *plan,
                                        const char *ca_certificate, struct json_object *report);
/* Waits until all nodes of the plan have joined and the cluster has quorum. *quorum is the reply to
 * `quorum`, owned by the caller. */
int setup_wait_for_nodes_and_quorum(struct cli *c, const struct setup_plan *plan,
                                    struct json_object **quorum);
/* Waits up to 30 s until the cluster has at least this feature level. A new cluster raises its level
 * shortly after it has quorum, and refuses commands until then. */
void setup_wait_for_feature_level(struct cli *c, unsigned level);
/* Prints the result of the setup and the next steps. */
void setup_print_result(struct cli *c, const struct setup_plan *plan, const struct inspection *in,
                        struct json_object *report, struct json_object *quorum);

#endif
