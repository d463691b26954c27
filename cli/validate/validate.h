/*
 * validate.h - collects the data for a validation from the hosts, and evaluates it.
 *
 * `validate` runs these steps in one go; `cluster setup` and `cluster join` make decisions between them:
 *   validate_inspect_hosts()   each host reports its own facts
 *   validate_probe_hosts_and_cluster()     the hosts test their connections to each other
 *   validate_evaluate_collected_data()     fills v->findings
 */
#ifndef CLI_VALIDATE_H
#define CLI_VALIDATE_H

#include "cli.h"
#include "judge.h"

struct validation {
    struct inspection in;
    struct findings findings;
    char here[256]; /* this host's name */
};

/* Collects the facts of the named hosts, which may include this one. The names are borrowed until
 * validate_fini(). Without names, inspects the nodes of this host's cluster, or only this host if it is
 * not in a cluster. */
void validate_inspect_hosts(struct cli *c, struct validation *v, char *const *host_names,
                            unsigned host_count);
/* Like validate_inspect_hosts(). host[0] is this node, and host[1] is the host that will join its cluster. */
void validate_inspect_hosts_for_join(struct cli *c, struct validation *v,
                                     char *const local_and_joining_host[2]);
/* Retries over SSH the inspection of each node that did not reply through clusterd. `cluster setup` needs
 * this, because clusterd may not be running there yet. */
void validate_retry_inspection_over_ssh(struct validation *v);
void validate_probe_hosts_and_cluster(struct cli *c, struct validation *v);
/* The part of validate_probe_hosts_and_cluster() that queries clusterd and tests the fence devices. */
void validate_collect_cluster_data(struct cli *c, struct validation *v);
void validate_evaluate_collected_data(struct validation *v);
void validate_fini(struct validation *v);

#endif
