/* links.h - chooses the networks for corosync's links from those in which all hosts have an address. */
#ifndef CLI_SETUP_LINKS_H
#define CLI_SETUP_LINKS_H

#include "decide.h"

/* Chooses corosync's links: sets plan->links, and each node's address on each link. The plan's nodes must
 * be in the same order as the hosts in `in`. `networks` is "10.0.0.0/24,…", or NULL to choose
 * automatically. Returns 0, RC_BAD_INPUT or RC_NOT_FOUND. */
int setup_choose_corosync_links(struct setup_plan *plan, const char *networks, const struct inspection *in,
                                unsigned local_host_index, struct err *err);

/* Sets the corosync link addresses of the joining node, which is in->host[1] and the plan's last node.
 * `address_list` is a comma-separated list with one address per link. If it is NULL, picks the joining host's
 * addresses in the networks that the local node `local_node` (in->host[0]) uses. */
int setup_choose_joining_node_links(struct setup_plan *plan, const char *address_list,
                                    const struct inspection *in, const struct setup_node *local_node,
                                    struct err *err);

#endif
