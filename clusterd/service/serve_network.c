/* serve_network.c - handles the `network` requests. */
#include "service/view_network.h"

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

const struct handler network_handlers[] = {
    {"network list", EV_NONE, handle_network_list},
    {"network add", EV_CMD_NETWORK_ADD, handle_network_add},
    {"network remove", EV_CMD_NETWORK_REMOVE, fill_subject},
    {NULL, EV_NONE, NULL},
};
