/* vm_nic.c - `vm nic add`, `link` and `remove`. clusterd edits the definition (service/serve_nic.c). */
#include <string.h>

#include "request/client.h"
#include "request/query.h"
#include "vm/new_vm.h"
#include "vm_edit.h"

/* Takes `args`. */
static int change_interfaces(struct cli *c, struct json_object *args)
{
    AUTO_JSON struct json_object *plan = NULL;
    int rc;

    if (!cli_flag(c, "dry-run")) {
        return vm_edit_request(c, args);
    }
    put_text(args, "action", c->command->name + strlen("vm nic "));
    rc = query_get(c, "vm nic plan", args, &plan, cli_format("change VM '%.64s'", c->arg[0]).text);
    if (rc == 0) {
        vm_edit_print_plan(c, plan);
    }
    return rc;
}

static int run_add(struct cli *c)
{
    char network[NEW_VM_NETWORK_SIZE];
    int rc = new_vm_find_network(&(struct new_disks){.c = c}, c->arg[1], network);
    struct json_object *args;

    if (rc != 0) {
        return rc;
    }
    args = client_args("vm", c->arg[0], "network", network, NULL);
    query_option(c, "model", args);
    query_option(c, "mac", args);
    query_option(c, "force", args);
    return change_interfaces(c, args);
}

static int run_link(struct cli *c)
{
    return change_interfaces(c,
                             client_args("vm", c->arg[0], "interface", c->arg[1], "state", c->arg[2], NULL));
}

static int run_remove(struct cli *c)
{
    return change_interfaces(c, client_args("vm", c->arg[0], "interface", c->arg[1], NULL));
}

const struct cli_handler cmd_vm_nic[] = {
    {"vm nic add", run_add},
    {"vm nic link", run_link},
    {"vm nic remove", run_remove},
    {NULL, NULL},
};
