/* serve_fence.c - handles the `fence` requests. */
#include "service/handler.h"

#include <string.h>

#include "common/name.h"
#include "core/fence/fence.h"

static int handle_fence_list(struct call *c, struct json_object **result)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < c->view.s->fences; i++) {
        append_json(list, view_fence(&c->view, c->view.s->fence[i], arg_flag(c, "secrets")));
    }
    *result = answer_wrap("fences", list);
    return 0;
}

/* Requires --level for a node's second fence device. Devices on the same level must all succeed, while
 * different levels are alternatives, and only the operator knows which is right. If two required devices,
 * such as two power supplies, were treated as alternatives, fencing would leave the node running (S3). */
static int require_fence_level_for_second_device(struct call *c)
{
    const struct state *s = c->view.s;
    struct json_object *nodes = arg_get(c, "nodes");

    for (size_t i = 0; i < json_object_array_length(nodes) && arg_get(c, "level") == NULL; i++) {
        const char *name = text_at(nodes, i);

        for (unsigned k = 0; k < s->fences; k++) {
            if ((s->fence[k]->nodes & NODE_BIT(state_node_by_name(s, name)->id)) != 0 &&
                strcmp(s->fence[k]->name, c->event.subject) != 0) {
                (void)err_set(
                    c->err, RC_USAGE,
                    "node '%s' already has fence device '%s' (level %u), so the new device needs --level",
                    name, s->fence[k]->name, s->fence[k]->level);
                err_hint(c->err,
                         "use the same level if both devices must succeed, as with two power supplies; use "
                         "another level if either is enough (the lower level is tried first)");
                return RC_USAGE;
            }
        }
    }
    return 0;
}

static int handle_fence_add(struct call *c, struct json_object **result)
{
    const char *agent = arg_text(c, "agent");
    int rc;

    (void)fill_subject(c, result);
    if (strncmp(agent, "fence_", 6) != 0 || !name_valid(agent)) {
        (void)err_set(c->err, RC_USAGE, "'%.63s' is not a fence agent", agent);
        err_hint(c->err, "fence agent names begin with fence_, such as fence_ipmilan; to list them: "
                         "clusterctl fence agents");
        return RC_USAGE;
    }
    c->event.num = arg_number(c, "level", 1);
    if (c->event.num < 1 || c->event.num > 9) {
        return err_set(c->err, RC_USAGE, "the level of fence device '%s' must be from 1 to 9",
                       c->event.subject);
    }
    if (arg_flag(c, "replace")) {
        c->event.flags |= EVF_FORCE;
    }
    rc = require_fence_level_for_second_device(c);
    rc = rc != 0 ? rc : fill_fields(c, &fence_type);
    return rc != 0 ? rc : fill_pairs(c, "set", "param.");
}

const struct handler fence_handlers[] = {
    {"fence list", EV_NONE, handle_fence_list},
    {"fence add", EV_CMD_FENCE_ADD, handle_fence_add},
    {"fence remove", EV_CMD_FENCE_REMOVE, fill_subject},
    {"fence test", EV_CMD_FENCE_TEST, fill_subject},
    {.name = NULL},
};
