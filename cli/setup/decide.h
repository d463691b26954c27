/* decide.h - plans a cluster's setup from the hosts' inspection results. The code does no I/O. */
#ifndef CLI_SETUP_DECIDE_H
#define CLI_SETUP_DECIDE_H

#include "common/buf.h"
#include "common/err.h"
#include "common/name.h"
#include "validate/totem.h"
#include "validate/judge.h"

#define SETUP_NODES 64 /* maximum number of nodes in a cluster */
#define SETUP_LINKS 8  /* corosync's maximum number of links */

struct setup_node {
    const char *host; /* as given on the command line; borrowed */
    char name[NAME_SIZE];
    unsigned id;
    char address[SETUP_LINKS][48];
    bool here;      /* clusterctl runs on this host */
    bool member;    /* already has the cluster's corosync.conf and key */
    bool certified; /* has a certificate signed by the cluster's CA */
};

struct setup_plan {
    char cluster[NAME_SIZE];
    bool exists; /* the local host already has a corosync.conf and key, to copy to the others */
    bool has_ca; /* the local host has the cluster's certificate authority (CA) */
    bool renews; /* the CA is being replaced; set by setup_plan_ca_renewal() */
    bool two;    /* some host still trusts both the old and the new CA after a CA replacement */
    bool empty;  /* no host has a journal, so the cluster has never run */
    unsigned links, nodes;
    struct setup_node node[SETUP_NODES];
    struct json_object *networks; /* the networks with roles, from the inspection; borrowed, may be NULL */
    struct totem_network network; /* filled by setup_summarize_link_measurements() */
};

/*
 * Plans what `cluster setup` must do: create a new cluster, finish an interrupted setup, or issue missing
 * certificates. Refuses a host that belongs to another cluster.
 * - in->host[here] is the local host.
 * - `networks` is "10.0.0.0/24,…", in the order of corosync's links. If it is NULL, networks that all
 *   hosts share are chosen, preferring the one through which clusterctl reached the hosts.
 * Returns 0, or the first error's code with all errors in `all`.
 */
int setup_plan_cluster(const char *cluster_name, const char *networks, const struct inspection *in,
                       unsigned local_host_index, struct setup_plan *plan, struct errs *all);

/*
 * Changes the plan to replace the CA and all certificates. Returns false if a host lacks a certificate
 * from the current CA, for example after an interrupted replacement. The plan then only issues the missing
 * certificates.
 */
bool setup_plan_ca_renewal(struct setup_plan *plan);

/*
 * Like setup_plan_cluster(), to add host[1] to the cluster of host[0]. The new host becomes the plan's last
 * node, with ID 0 if the cluster does not know it yet. `link_addresses` is "ADDRESS,…" with one address per
 * link, or NULL to use the new host's addresses in host[0]'s link networks.
 */
int setup_plan_host_join(const char *link_addresses, const struct inspection *in, struct setup_plan *plan,
                         struct errs *all);

/* Fills plan->network with a summary of the network measurements that the inspection made on the plan's
 * corosync links. */
void setup_summarize_link_measurements(struct setup_plan *plan, const struct inspection *in);

/* Writes the corosync.conf of a new cluster. */
void setup_generate_corosync_conf(const struct setup_plan *plan, struct buf *out);

#endif
