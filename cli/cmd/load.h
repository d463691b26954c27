/* load.h - the measured load as text (cmd/load.c). */
#ifndef CLI_LOAD_H
#define CLI_LOAD_H

#include "cli.h"

/* The lines of `vm show` and `node show`; nothing while the load is not measured. */
void load_print(struct json_object *vm_or_node);

#endif
