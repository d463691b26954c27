/* vm_power.c - `vm power`: whether a VM is certainly off (G4). */
#include "cli.h"
#include "output/output.h"
#include "request/client.h"

#include <stdio.h>

static int run_power(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL, *document = client_args("vm", c->arg[0], NULL);
    struct err err = ERR_INIT;
    int rc = client_call(c, "vm power", client_args("vm", c->arg[0], NULL), &result, &err);
    char what[128];

    if (rc != 0 && rc != RC_REFUSED) { /* clusterd refuses to confirm that the VM is off */
        (void)snprintf(what, sizeof what, "cannot determine the power of VM '%.64s'", c->arg[0]);
        return cli_fail_all(c, &err, result, what);
    }
    put_text(document, "power", rc == 0 ? "off" : "on");
    put_json(document, "reason", rc == 0 ? NULL : json_object_new_string(err.msg));
    if (!output_document(c, document, "power")) {
        printf("%s: %s%s\n", c->arg[0], rc == 0 ? "off" : "on, because ", rc == 0 ? "" : err.msg);
    }
    return 0;
}

const struct cli_handler cmd_vm_power[] = {{"vm power", run_power}, {NULL, NULL}};
