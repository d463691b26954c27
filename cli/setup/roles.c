#include "roles.h"

#include "request/client.h"
#include "common/subnet.h"
#include "core/network/network.h"
#include "core/objects/field.h"
#include "output/output.h"
#include "request/query.h"
#include "setup.h"

#include <stdio.h>
#include <string.h>

#define FORM                                                                                                 \
    "list each subnet once, as in 10.0.0.0/24=management+clients,10.1.0.0/24=heartbeat; the other roles "    \
    "are storage and migration"

/* Returns the network with this subnet, adding it if needed. A new network is named after its first role:
 * "storage", then "storage2". */
static struct json_object *find_or_add_network_by_subnet(struct json_object *networks, const char *subnet,
                                                         const char *role)
{
    struct json_object *network = out_find(networks, "subnet", subnet);
    char name[NAME_SIZE];

    if (network != NULL) {
        return network;
    }
    (void)snprintf(name, sizeof name, "%s", role);
    for (unsigned n = 2; out_find(networks, "name", name) != NULL; n++) {
        (void)snprintf(name, sizeof name, "%s%u", role, n);
    }
    network = client_args("name", name, "subnet", subnet, NULL);
    append_json(networks, network);
    return network;
}

static bool parse_roles_of_one_subnet(const char *subnet_text, const char *roles_text,
                                      struct json_object *networks, struct json_object *network_add_requests)
{
    char roles[TEXT_SIZE], subnet[SUBNET_SIZE];
    struct json_object *network, *list, *request;
    struct subnet s;

    (void)snprintf(roles, sizeof roles, "%s", roles_text);
    for (char *plus = roles; (plus = strchr(plus, '+')) != NULL;) {
        *plus = ',';
    }
    if (!subnet_parse(subnet_text, &s) || s.prefix == 0 || choices_parse(NETWORK_ROLES, roles) == 0) {
        return false;
    }
    subnet_format(&s, subnet);
    if (out_find(network_add_requests, "subnet", subnet) != NULL) {
        return false;
    }
    list = query_split(roles);
    network = find_or_add_network_by_subnet(networks, subnet, text_at(list, 0));
    put_json(network, "roles", list);
    request = client_args("network", out_text(network, "name"), "subnet", subnet, "roles", roles, NULL);
    if (list_has(list, "migration")) { /* keep an existing migration order and bandwidth limit */
        put_int(request, "order", out_int(network, "order"));
        put_int(request, "limit", out_int(network, "limit"));
    }
    append_json(network_add_requests, request);
    return true;
}

int setup_roles_parse_option(struct cli *c, struct json_object *networks,
                             struct json_object *network_add_requests)
{
    AUTO_JSON struct json_object *option = json_object_new_object();
    int rc = query_option_pairs(c, "roles", "pairs", FORM, option);

    if (rc != 0) {
        return rc;
    }
    JSON_EACH(out_get(option, "pairs"), it)
    {
        const char *key = json_object_iter_peek_name(&it);
        const char *value = json_object_get_string(json_object_iter_peek_value(&it));

        if (!parse_roles_of_one_subnet(key, value, networks, network_add_requests)) {
            return cli_refuse(c, RC_USAGE, FORM, "'%.60s=%.100s' is not a valid value for --roles", key,
                              value);
        }
        if (out_length(networks) > NETWORKS_KEPT) {
            return cli_refuse(c, RC_USAGE, NULL, "a cluster can have at most %d networks", NETWORKS_KEPT);
        }
    }
    return 0;
}

int setup_roles_add_cluster_networks(struct cli *c, struct json_object *network_add_requests)
{
    int rc = 0;

    for (size_t i = 0; i < out_length(network_add_requests) && rc == 0; i++) {
        AUTO_JSON struct json_object *result = NULL;

        rc = query_get(c, "network add", json_object_get(json_object_array_get_idx(network_add_requests, i)),
                       &result, "add a network to the running cluster");
    }
    return rc;
}
