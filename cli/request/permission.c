#include "permission.h"

#include <stdlib.h>
#include <unistd.h>

#include "client.h"
#include "common/ipc.h"
#include "output/output.h"

bool permission_is_unlimited(void)
{
    return geteuid() == 0 && getenv(IPC_TOKEN_VARIABLE) == NULL;
}

int permission_require_root(struct cli *c, const char *what)
{
    if (geteuid() == 0) {
        return 0;
    }
    return cli_refuse(c, RC_DENIED, "run the command again with sudo",
                      "%s requires root, because it accesses this host's files directly; no role is enough",
                      what);
}

int permission_check_root(struct cli *c)
{
    if (c->command->root) {
        return permission_require_root(c, cli_format("'%s'", c->command->name).text);
    }
    EACH_ARG(c->command, a)
    {
        if (a->root && cli_flag(c, a->option)) {
            return permission_require_root(c, cli_format("--%s", a->option).text);
        }
    }
    return 0;
}

int permission_check_vms(struct cli *c, struct json_object *names, bool chooses_nodes, const char *verb)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *args;
    struct err err = ERR_INIT;

    if (permission_is_unlimited() || out_length(names) < 2) {
        return 0;
    }
    args = json_object_new_object();
    put_json(args, "vms", json_object_get(names));
    put_bool(args, "place", chooses_nodes);
    if (client_call(c, "vm access", args, &result, &err) != RC_DENIED) {
        return 0; /* the requests themselves report any other error */
    }
    if (cli_flag(c, "all")) {
        err_hint(&err, "name your VMs instead of using --all; to see which these are: clusterctl role mine");
    }
    return cli_fail(c, &err, "cannot %s the VMs", verb);
}
