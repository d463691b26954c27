/* explain.c - why a VM or a node is as it is. */
#include "cli.h"
#include "client.h"
#include "output/output.h"
#include "query.h"
#include "recoveries/recoveries.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What clusterd says, and as the last line how its last recovery went. */
static int run(struct cli *c, const char *command, const char *node, const char *vm, const char *what)
{
    AUTO_JSON struct json_object *document = NULL;
    char *last = NULL, *text;
    int rc;

    rc = query_get(c, command, client_args("vm", vm, "node", node, NULL), &document, what);
    last = rc == 0 ? recoveries_last(c, node, vm) : NULL;
    if (last != NULL && asprintf(&text, "%s%s\n", get_text(document, "text"), last) >= 0) {
        put_text(document, "text", text);
        free(text);
    }
    free(last);
    if (rc == 0 && !output_document(c, document, NULL)) {
        printf("%s", out_text(document, "text"));
    }
    return rc;
}

static int run_vm(struct cli *c)
{
    char what[128];

    (void)snprintf(what, sizeof what, "explain VM '%.64s'", c->arg[0]);
    return run(c, "explain vm", NULL, c->arg[0], what);
}

static int run_node(struct cli *c)
{
    char what[128];

    (void)snprintf(what, sizeof what, "explain node '%.64s'", c->arg[0]);
    return run(c, "explain node", c->arg[0], NULL, what);
}

const struct cli_handler cmd_explain[] = {
    {"explain vm", run_vm},
    {"explain node", run_node},
    {NULL, NULL},
};
