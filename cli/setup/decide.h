/*
 * decide.h - which cluster hosts are to be, from what they say of themselves. Pure, as judges are.
 */
#ifndef CLI_SETUP_DECIDE_H
#define CLI_SETUP_DECIDE_H

#include "common/buf.h"
#include "common/err.h"
#include "common/name.h"
#include "validate/totem.h"
#include "validate/judge.h"

#include <stdbool.h>

#define SETUP_NODES 64 /* of a cluster */
#define SETUP_LINKS 8  /* corosync's */

struct setup_node {
    const char *host; /* as the operator names it; borrowed */
    char name[NAME_SIZE];
    unsigned id;
    char address[SETUP_LINKS][48];
    bool here;      /* it is the host that clusterctl runs on */
    bool member;    /* it has the cluster's configuration and key already */
    bool certified; /* it has a certificate by the cluster's CA */
};

struct setup_plan {
    char cluster[NAME_SIZE];
    bool exists; /* this host has its configuration and key: they are what the others get */
    bool has_ca; /* the same of its CA */
    bool renews; /* the cluster gets a new one: setup_renew() */
    bool two;    /* some host trusts two, since the last change of them */
    bool empty;  /* no host has a journal: the cluster has never had anything */
    unsigned links, nodes;
    struct setup_node node[SETUP_NODES];
    struct totem_network network; /* setup_measure() */
};

/*
 * host[here] is this host. networks: "10.0.0.0/24,…", in the order of corosync's links; NULL: those that all
 * hosts have an address in, the one by which they were reached first. A new cluster, one whose setup was
 * interrupted, and one that lacks certificates come out as plans; anything that belongs to another cluster is
 * refused. Returns 0, or the first error's code with all of them in `all`.
 */
int setup_decide(const char *cluster, const char *networks, const struct inspection *in, unsigned here,
                 struct setup_plan *plan, struct errs *all);

/*
 * The hosts are to get a new authority, and certificates by it. False: not all have one by the present
 * authority, as when such a change was interrupted; then the plan gives them that.
 */
bool setup_renew(struct setup_plan *plan);

/*
 * The same for one more host of the cluster that host[0] is a node of: host[1]. It becomes the plan's last
 * node, with id 0 where the cluster does not know it yet. address: one for each link, "ADDRESS,…"; NULL:
 * those in the networks of host[0]'s.
 */
int setup_decide_join(const char *address, const struct inspection *in, struct setup_plan *plan,
                      struct errs *all);

/* Fills plan->network from the probes of the plan's links. */
void setup_measure(struct setup_plan *plan, const struct inspection *in);

/* The text of corosync.conf of a new cluster. */
void setup_conf(const struct setup_plan *plan, struct buf *out);

#endif
