/* serve_role.c - handles the `role` requests. */
#include "service/access.h"

#include "common/ipc.h"
#include "core/quota.h"
#include "service/view_impl.h"

static struct json_object *use_to_json(struct resources use)
{
    struct json_object *o = json_object_new_object();

    view_put_int(o, "memory", use.memory_mib << 20);
    view_put_int(o, "cpus", use.cpus);
    view_put_int(o, "disk", use.disk_mib << 20);
    return o;
}

static void put_rights(const struct view *v, const struct role *r, struct json_object *o)
{
    char level[TEXT_SIZE];

    choices_format(ROLE_LEVELS, UINT32_C(1) << r->level, level);
    view_put_text(o, "level", level);
    view_put(o, "vms", view_name_list(r->vms));
    if (r->level != ROLE_LEVEL_OWN) {
        return;
    }
    view_put(o, "templates", view_name_list(r->templates));
    view_put(o, "networks", view_name_list(r->networks));
    view_put(o, "volumes", view_name_list(r->volumes));
    view_put_int(o, "memory", r->memory);
    view_put_int(o, "cpus", r->cpus);
    view_put_int(o, "disk", r->disk);
    view_put(o, "used", use_to_json(quota_use(v->s, r)));
}

struct json_object *view_roles(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->roles; i++) {
        struct json_object *o = json_object_new_object();

        view_put_text(o, "name", v->s->role[i]->name);
        put_text(o, "group", v->s->role[i]->group);
        put_rights(v, v->s->role[i], o);
        append_json(list, o);
    }
    return list;
}

static int handle_role_list(struct call *c, struct json_object **result)
{
    *result = answer_wrap("roles", view_roles(&c->view));
    return 0;
}

static void append_grant(const struct view *v, struct json_object *grants, const struct role *r)
{
    struct json_object *o = json_object_new_object();

    view_put_text(o, "role", r->name);
    put_rights(v, r, o);
    append_json(grants, o);
}

static int handle_role_mine(struct call *c, struct json_object **result)
{
    struct json_object *grants = json_object_new_array();
    char user[LOGIN_SIZE];

    if (caller_is_root(c) || caller_is_in_group(c, IPC_LOOKERS)) {
        append_grant(&c->view, grants,
                     &(struct role){.level = caller_is_root(c) ? ROLE_LEVEL_ADMIN : ROLE_LEVEL_VIEW});
    }
    for (unsigned i = 0; i < c->view.s->roles; i++) {
        const struct role *r = c->view.s->role[i];

        if (caller_has_role(c, r)) {
            append_grant(&c->view, grants, r);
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
    if (fill_fields(c, &role_type) != 0) {
        return c->err->rc;
    }
    if (c->view.s->level < OWN_LEVEL && role_needs_own_level(&c->event)) {
        return refuse_level(c->err, arg_get(c, "group") != NULL ? "--level own" : "a role without --group",
                            OWN_LEVEL, c->view.s->level);
    }
    return 0;
}

/* The check of rights has already done the work. */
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
