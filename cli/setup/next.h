/* next.h - prints the next steps after a cluster's setup, as commands that the operator can copy. */
#ifndef CLI_SETUP_NEXT_H
#define CLI_SETUP_NEXT_H

#include "cli.h"
#include "decide.h"

/* The daemon's replies to `status`, `quorum`, `fence list`, `alert list`, `option list` and
 * `vm backup overview`. A reply is NULL if its request failed. */
struct next_facts {
    struct json_object *status, *quorum, *fences, *alerts, *options, *backups;
};

/* Prints how to add what the cluster still lacks. `in` has the hosts' inspection results. */
void next_print_steps(const struct setup_plan *plan, const struct inspection *in,
                      const struct next_facts *cluster);
/* The same, after asking the daemon for all facts except `quorum`. */
void next_print_steps_after_setup(struct cli *c, const struct setup_plan *plan, const struct inspection *in,
                                  struct json_object *quorum);

#endif
