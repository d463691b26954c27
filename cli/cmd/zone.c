#include "cmd/zone.h"

#include <string.h>

#include "output/output.h"
#include "request/query.h"

static int refuse_unknown_zone(struct cli *c, struct json_object *nodes)
{
    AUTO_JSON struct json_object *zones = json_object_new_array();

    for (size_t i = 0; i < out_length(nodes); i++) {
        const char *zone = get_text(json_object_array_get_idx(nodes, i), "zone");

        if (zone != NULL && !list_has(zones, zone)) {
            append_text(zones, zone);
        }
    }
    return cli_refuse(c, RC_NOT_FOUND,
                      out_length(zones) > 0 ? cli_format("the zones are: %s", out_join(zones)).text
                                            : "assign the nodes to zones: clusterctl node set NODE zone=NAME",
                      "no node is in zone '%.64s'", cli_value(c, "zone"));
}

/* Fencing the coordinator interrupts the requests that follow, and fencing this host ends the command. */
static int rank_of(struct json_object *list, struct json_object *node)
{
    const char *name = out_text(node, "name");

    if (strcmp(name, out_text(list, "self")) == 0) {
        return 2;
    }
    return strcmp(name, out_text(list, "coordinator")) == 0;
}

static int select_zone(struct cli *c, zone_filter *applies, const char *otherwise, struct json_object *names)
{
    AUTO_JSON struct json_object *list = NULL;
    int rc = query_get(c, "node list", NULL, &list, "list the nodes");
    struct json_object *nodes = out_get(list, "nodes");
    const char *zone = cli_value(c, "zone");

    if (rc != 0) {
        return rc;
    }
    if (out_find(nodes, "zone", zone) == NULL) {
        return refuse_unknown_zone(c, nodes);
    }
    for (int rank = 0; rank <= 2; rank++) {
        for (size_t i = 0; i < out_length(nodes); i++) {
            struct json_object *node = json_object_array_get_idx(nodes, i);

            if (rank_of(list, node) == rank && strcmp(out_text(node, "zone"), zone) == 0 &&
                (applies == NULL || applies(c, list, node))) {
                append_text(names, out_text(node, "name"));
            }
        }
    }
    if (out_length(names) == 0 && otherwise == NULL && applies != NULL) {
        return select_zone(c, NULL, NULL, names);
    }
    if (out_length(names) == 0) {
        return cli_refuse(c, RC_REFUSED, NULL, "all nodes of zone '%s' are %s", zone, otherwise);
    }
    return 0;
}

int zone_select_nodes(struct cli *c, zone_filter *applies, const char *otherwise, struct json_object **names)
{
    if (cli_flag(c, "zone") == (c->args > 0)) {
        *names = NULL;
        return cli_refuse(c, RC_USAGE, cli_format("clusterctl %s --help", c->command->name).text,
                          c->args > 0 ? "--zone cannot be combined with a node's name"
                                      : "name a node, or a zone with --zone");
    }
    *names = query_words(c, 0);
    return c->args > 0 ? 0 : select_zone(c, applies, otherwise, *names);
}
