/*
 * setup.h - `cluster setup` and `cluster join`: from bare hosts to a cluster with a quorum, and one more.
 */
#ifndef CLI_SETUP_SETUP_H
#define CLI_SETUP_SETUP_H

#include "decide.h"
#include "secrets.h"
#include "validate/validate.h"

/* The commands. Both return 0, or the code of the printed error. */
int setup_cluster(struct cli *c);
int setup_join(struct cli *c);

/* What both are made of. */

/* Ends the validation of hosts that have been inspected: prints its problems, and refuses hosts that have
 * failed, unless --force. */
int setup_judge(struct cli *c, struct validation *v);
/* Makes the nodes from `first` to `last` part of the cluster, at the same time, and appends what was done to
 * `report`: [{"host", "done": […], "notes": […]}…]. All failures are printed. */
int setup_hosts(struct cli *c, const struct setup_plan *plan, const struct secrets *s, unsigned first,
                unsigned last, struct json_object *report);
/* All trust this authority beside the cluster's; "": that one alone. The report as before. */
int setup_trust(struct cli *c, const struct setup_plan *plan, const char *authority,
                struct json_object *report);
/* Waits until all nodes of the plan are there, and the cluster has its quorum. *quorum, as `quorum` answers,
 * is owned by the caller. */
int setup_wait(struct cli *c, const struct setup_plan *plan, struct json_object **quorum);
/* A new cluster reaches its feature level shortly after it has quorum. Waits for that, at most 30 s. */
void setup_wait_level(struct cli *c, unsigned level);
/* Says what has come to be, and what comes next. */
void setup_end(struct cli *c, const struct setup_plan *plan, const struct inspection *in,
               struct json_object *report, struct json_object *quorum);

#endif
