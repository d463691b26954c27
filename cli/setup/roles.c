#include "roles.h"

#include "client.h"
#include "common/subnet.h"
#include "core/network.h"
#include "core/objects/field.h"
#include "output/output.h"
#include "query.h"
#include "setup.h"

#include <stdio.h>
#include <string.h>

static struct json_object *find(struct json_object *networks, const char *key, const char *value)
{
    for (size_t i = 0; i < out_length(networks); i++) {
        if (strcmp(out_text(json_object_array_get_idx(networks, i), key), value) == 0) {
            return json_object_array_get_idx(networks, i);
        }
    }
    return NULL;
}

/* A network is named after its first role: "storage", then "storage2". */
static struct json_object *append(struct json_object *networks, const char *subnet, const char *role)
{
    struct json_object *network;
    char name[NAME_SIZE];

    (void)snprintf(name, sizeof name, "%s", role);
    for (unsigned n = 2; find(networks, "name", name) != NULL; n++) {
        (void)snprintf(name, sizeof name, "%s%u", role, n);
    }
    network = client_args("name", name, "subnet", subnet, NULL);
    append_json(networks, network);
    return network;
}

static bool parse_one(const char *text, struct json_object *networks)
{
    char pair[TEXT_SIZE], subnet[SUBNET_SIZE], *roles;
    struct json_object *network, *list;
    struct subnet s;

    (void)snprintf(pair, sizeof pair, "%s", text);
    roles = strchr(pair, '=');
    if (roles == NULL) {
        return false;
    }
    *roles++ = '\0';
    for (char *plus = roles; (plus = strchr(plus, '+')) != NULL;) {
        *plus = ',';
    }
    if (!subnet_parse(pair, &s) || s.prefix == 0 || choices_parse(NETWORK_ROLES, roles) == 0) {
        return false;
    }
    subnet_text(&s, subnet);
    list = query_split(roles);
    network = find(networks, "subnet", subnet);
    if (network != NULL && !out_is_null(network, "given")) {
        json_object_put(list);
        return false;
    }
    network = network != NULL ? network : append(networks, subnet, text_at(list, 0));
    put_json(network, "roles", list);
    put_text(network, "given", roles);
    return true;
}

int setup_roles_parse(const char *text, struct json_object *networks, struct err *err)
{
    AUTO_JSON struct json_object *list = query_split(text);

    for (size_t i = 0; i < out_length(list); i++) {
        if (!parse_one(text_at(list, i), networks)) {
            (void)err_set(err, RC_USAGE, "'%.100s' is not a valid value for --roles", text_at(list, i));
            err_hint(err,
                     "list each subnet once, as in 10.0.0.0/24=management+clients,10.1.0.0/24=heartbeat; "
                     "the other roles are storage and migration");
            return RC_USAGE;
        }
    }
    if (out_length(networks) > NETWORKS_KEPT) {
        return err_set(err, RC_USAGE, "a cluster can have at most %d networks", NETWORKS_KEPT);
    }
    return 0;
}

int setup_roles_store(struct cli *c, struct json_object *networks)
{
    int rc = 0;

    for (size_t i = 0; i < out_length(networks) && rc == 0; i++) {
        struct json_object *n = json_object_array_get_idx(networks, i), *args;
        AUTO_JSON struct json_object *result = NULL;

        if (out_is_null(n, "given")) {
            continue;
        }
        setup_wait_level(c, NETWORKS_LEVEL);
        args = client_args("network", out_text(n, "name"), "subnet", out_text(n, "subnet"), "roles",
                           out_text(n, "given"), NULL);
        if (out_has(out_get(n, "roles"), "migration")) { /* an existing network keeps these */
            put_int(args, "order", out_int(n, "order"));
            put_int(args, "limit", out_int(n, "limit"));
        }
        rc = query_get(c, "network add", args, &result, "add a network to the running cluster");
    }
    return rc;
}
