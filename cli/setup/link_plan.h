/* link_plan.h - decides whether a corosync link can be added to a running cluster, or removed. Does no I/O.
 */
#ifndef CLI_SETUP_LINK_PLAN_H
#define CLI_SETUP_LINK_PLAN_H

#include "decide.h"

struct link_plan {
    struct subnet subnet;
    bool remove;
    struct setup_plan cluster; /* its nodes are in the order of the inspected hosts */
    unsigned link;             /* always the last one, because nodes list their addresses without gaps */
    unsigned ping_timeout, pong_count;
};

/* Sets `link`, and changes the links of `cluster` to those that it will have. The caller has set the members
 * before `link`. A link that only some hosts have, after an interruption, can be both added and removed. */
int link_plan_choose_link(struct link_plan *p, const struct inspection *in, struct err *err);
/* Checks the hosts' probes of a new link, and derives knet's timers. */
int link_plan_derive_timers(struct link_plan *p, const struct inspection *in, struct err *err);
/* Checks that the host's corosync has connected the new link to all nodes, or has dropped the removed one.
 * With `all_timers`, also checks the timers of all links. */
int link_plan_verify(const struct link_plan *p, const struct inspected *host, bool all_timers,
                     struct err *err);

#endif
