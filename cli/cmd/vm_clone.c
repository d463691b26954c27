/* vm_clone.c - `vm clone`: copies a VM or a template. */
#include "cli.h"
#include "vm/clone.h"

static int run_clone(struct cli *c)
{
    return clone_vm(c, c->arg[0], c->arg[1]);
}

const struct cli_handler cmd_vm_clone[] = {
    {"vm clone", run_clone},
    {NULL, NULL},
};
