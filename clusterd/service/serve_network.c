/* serve_network.c - handles the `network` requests. */
#include "service/view_network.h"

#include "core/network/vlan.h"
#include "service/vlan_guests.h"

static int handle_network_list(struct call *c, struct json_object **result)
{
    *result = answer_wrap("networks", view_networks(&c->view));
    return 0;
}

static int handle_network_add(struct call *c, struct json_object **result)
{
    (void)fill_subject(c, result);
    return fill_fields(c, &network_type);
}

/* ---- VLANs ---- */

#define CHECK_MS 15000

static int handle_vlan_list(struct call *c, struct json_object **result)
{
    *result = answer_wrap("vlans", view_vlans(&c->view));
    return 0;
}

/* With the argument "check", only asks that node whether it could create the bridge. */
static int handle_vlan_add(struct call *c, struct json_object **result)
{
    const struct node *node = arg_node(c, "check");

    if (node == NULL) {
        (void)fill_subject(c, result);
        return fill_fields(c, &vlan_type) != 0 ? c->err->rc
                                               : vlan_guests_check_parent(c, arg_text(c, "parent"));
    }
    shell_ask(c->ctx->shell, c->request, node->id, "check-vlan",
              json_object_to_json_string_ext(c->args, JSON_C_TO_STRING_PLAIN), CHECK_MS);
    return REQUEST_DEFERRED;
}

static int handle_interface_check(struct call *c, struct json_object **result)
{
    *result = json_object_new_object();
    return vlan_guests_check_network(c, arg_text(c, "network"), c->err);
}

const struct handler network_handlers[] = {
    {"network list", EV_NONE, handle_network_list},
    {"network add", EV_CMD_NETWORK_ADD, handle_network_add},
    {"network remove", EV_CMD_NETWORK_REMOVE, fill_subject},
    {"network vlan list", EV_NONE, handle_vlan_list},
    {"network vlan add", EV_CMD_VLAN_ADD, handle_vlan_add},
    {"network vlan remove", EV_CMD_VLAN_REMOVE, fill_subject},
    {"interface check", EV_NONE, handle_interface_check},
    {NULL, EV_NONE, NULL},
};
