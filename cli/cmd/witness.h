/*
 * witness.h - the disk witness, as people see it.
 */
#ifndef CLI_WITNESS_H
#define CLI_WITNESS_H

#include "cli.h"

/* cmd/witness.c: a line or two about the member "witness" of `quorum`. */
void witness_print(struct json_object *witness);
/* witness_place.c: asks all nodes what a volume or device is for them. 0, or it is refused, with the error
 * printed: it lies on a node (A12), or the nodes have different disks there. */
int witness_check_place(struct cli *c, const char *where);

#endif
