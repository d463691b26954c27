/* serve_role.c - handles the `role` requests. */
#include "service/access.h"

#include "common/ipc.h"
#include "service/view_impl.h"

struct json_object *view_roles(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->roles; i++) {
        struct json_object *o = json_object_new_object();

        view_put_fields(v, o, &role_type, v->s->role[i]);
        put_json(o, "vms", view_name_list(v->s->role[i]->vms));
        append_json(list, o);
    }
    return list;
}

static int handle_role_list(struct call *c, struct json_object **result)
{
    *result = answer_wrap("roles", view_roles(&c->view));
    return 0;
}

/* `r` is NULL for root and for the group IPC_LOOKERS. */
static void append_grant(struct json_object *grants, const struct role *r, enum access_level level)
{
    struct json_object *o = json_object_new_object();

    view_put_text(o, "role", r != NULL ? r->name : "");
    view_put_text(o, "level", access_level_word(level));
    view_put(o, "vms", r != NULL ? view_name_list(r->vms) : NULL);
    append_json(grants, o);
}

static int handle_role_mine(struct call *c, struct json_object **result)
{
    struct json_object *grants = json_object_new_array();
    char user[LOGIN_SIZE];

    if (caller_is_root(c) || caller_is_in_group(c, IPC_LOOKERS)) {
        append_grant(grants, NULL, caller_is_root(c) ? ACCESS_ADMIN : ACCESS_VIEW);
    }
    for (unsigned i = 0; i < c->view.s->roles; i++) {
        const struct role *r = c->view.s->role[i];

        if (caller_has_role(c, r)) {
            append_grant(grants, r, access_level_of_role(r));
        }
    }
    access_get_user(c, user);
    *result = json_object_new_object();
    view_put_text(*result, "user", user);
    view_put(*result, "grants", grants);
    return 0;
}

static int handle_role_add(struct call *c, struct json_object **result)
{
    (void)fill_subject(c, result);
    c->event.flags = arg_flag(c, "replace") ? EVF_FORCE : 0;
    return fill_fields(c, &role_type);
}

/* access_check_vms() has already done the work. */
static int handle_vm_access(struct call *c, struct json_object **result)
{
    (void)c, (void)result;
    return 0;
}

const struct handler role_handlers[] = {
    {"role list", EV_NONE, handle_role_list},       {"role mine", EV_NONE, handle_role_mine},
    {"role add", EV_CMD_ROLE_ADD, handle_role_add}, {"role remove", EV_CMD_ROLE_REMOVE, fill_subject},
    {"vm access", EV_NONE, handle_vm_access},       {.name = NULL},
};
