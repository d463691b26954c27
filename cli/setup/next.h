/* next.h - prints the next steps after a cluster's setup, as commands that the operator can copy. */
#ifndef CLI_SETUP_NEXT_H
#define CLI_SETUP_NEXT_H

#include "decide.h"

/* Prints how to add what the cluster still lacks. `in` has the hosts' inspection results; the other
 * documents come from the cluster. */
void next_print_steps_after_setup(const struct setup_plan *plan, const struct inspection *in,
                                  struct json_object *status, struct json_object *quorum,
                                  struct json_object *fences);

#endif
