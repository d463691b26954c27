/* links.h - chooses the networks for corosync's links from those in which all hosts have an address. */
#ifndef CLI_SETUP_LINKS_H
#define CLI_SETUP_LINKS_H

#include "decide.h"

/* Fills plan->links and the addresses of the plan's nodes, which are in the same order as in `in`.
 * `networks` is as for setup_plan_cluster(). Returns 0, RC_BAD_INPUT or RC_NOT_FOUND. */
int setup_choose_corosync_links(struct setup_plan *plan, const char *networks, const struct inspection *in,
                                unsigned here, struct err *err);

/* Sets the link addresses of the plan's last node, host[1]. Uses the list `address`, or, if that is NULL,
 * the host's addresses in the same networks as the links of `here`, which is host[0]. */
int setup_choose_joining_node_links(struct setup_plan *plan, const char *address, const struct inspection *in,
                                    const struct setup_node *here, struct err *err);

#endif
