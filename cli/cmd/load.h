/* load.h - prints the measured load of VMs and nodes. */
#ifndef CLI_LOAD_H
#define CLI_LOAD_H

#include "cli.h"

/* Prints the load lines of `vm show` and `node show`. Prints nothing if the load is not measured. */
void load_print_current_and_long_term(struct json_object *vm_or_node);

#endif
