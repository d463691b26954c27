/* network.c - the `network` commands, which manage the cluster's networks and their roles. */
#include <stdio.h>
#include <string.h>

#include "cli.h"
#include "request/advice.h"
#include "request/client.h"
#include "common/units.h"
#include "output/output.h"
#include "request/query.h"

/* Lists the nodes that have the network if `has_network` is true, and otherwise those that lack it. Example:
 * "node1, node2 (down)". */
static const char *format_node_names(struct json_object *nodes, bool has_network, char *out, size_t size)
{
    size_t len = 0;

    (void)snprintf(out, size, "-");
    for (size_t i = 0; i < out_length(nodes) && len < size; i++) {
        struct json_object *o = json_object_array_get_idx(nodes, i);
        const char *state = out_text(o, "state");
        bool has = strcmp(state, "up") == 0 || strcmp(state, "down") == 0;

        if (has == has_network) {
            len += (size_t)snprintf(out + len, size - len, "%s%s%s", len > 0 ? ", " : "", out_text(o, "name"),
                                    strcmp(state, "down") == 0      ? " (down)"
                                    : strcmp(state, "unknown") == 0 ? " (no report)"
                                                                    : "");
        }
    }
    return out;
}

static void print_network_list(struct json_object *document)
{
    struct json_object *list = out_get(document, "networks");
    struct table *t = table_new(7);
    char text[4096];

    table_cell(t, "NETWORK");
    table_cell(t, "SUBNET");
    table_cell(t, "ROLES");
    table_cell(t, "ORDER");
    table_cell(t, "LIMIT");
    table_cell(t, "NODES");
    table_cell(t, "MISSING ON");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%s", out_text(o, "subnet"));
        table_cell(t, "%s", out_join(out_get(o, "roles")));
        table_cell(t, "%lld", (long long)out_int(o, "order"));
        if (out_int(o, "limit") > 0) {
            table_cell(t, "%s/s", size_text((uint64_t)out_int(o, "limit")).text);
        } else {
            table_cell(t, "-");
        }
        table_cell(t, "%s", format_node_names(out_get(o, "nodes"), true, text, sizeof text));
        table_cell(t, "%s", format_node_names(out_get(o, "nodes"), false, text, sizeof text));
    }
    table_print(t, 0);
}

static int run_network_list(struct cli *c)
{
    return query_print(c, "network list", NULL, NULL, print_network_list, "list the networks");
}

static int run_network_add(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("network", c->arg[0], NULL);
    int rc;

    query_fields(c, &network_type, args);
    rc = query_change(c, "network add", json_object_get(args), "network", NULL,
                      "added; to see which nodes have this network: clusterctl network list");
    if (rc == 0) {
        advice_print(c, "network add", args);
    }
    return rc;
}

static int run_network_remove(struct cli *c)
{
    return query_change(c, "network remove", client_args("network", c->arg[0], NULL), "removed", NULL,
                        "removed");
}

const struct cli_handler cmd_network[] = {
    {"network list", run_network_list},
    {"network add", run_network_add},
    {"network remove", run_network_remove},
    {NULL, NULL},
};
