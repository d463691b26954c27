/* witness.h - prints the state of the disk witness, and checks its location. */
#ifndef CLI_WITNESS_H
#define CLI_WITNESS_H

#include "cli.h"

/* Prints the member "witness" of the `quorum` reply in one or two lines (witness.c). */
void witness_print(struct json_object *witness);
/* Has all online nodes inspect the volume or device `volume_or_device` (witness_place.c). Refuses it as the
 * witness's location if a cluster node provides that storage (A12), or if it is not the same disk on all
 * nodes. Returns 0, or the code of the printed error. */
int witness_check_location(struct cli *c, const char *volume_or_device);

#endif
