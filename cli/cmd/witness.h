/* witness.h - prints the state of the disk witness, and checks its location. */
#ifndef CLI_WITNESS_H
#define CLI_WITNESS_H

#include "cli.h"

/* Prints the member "witness" of the `quorum` reply in one or two lines (witness.c). */
void witness_print(struct json_object *witness);
/* Has all nodes inspect a volume or device (witness_place.c). Refuses a location that a cluster node hosts
 * (A12), or that is not the same disk on all nodes. Returns 0, or the code of the printed error. */
int witness_check_location(struct cli *c, const char *where);

#endif
