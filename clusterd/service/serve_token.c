/* serve_token.c - handles the `token` requests. */
#include "service/access.h"

#include <string.h>

#include "common/clock.h"
#include "service/view_impl.h"

static int handle_token_list(struct call *c, struct json_object **result)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < c->view.s->tokens; i++) {
        const struct token *t = c->view.s->token[i];
        struct json_object *o = json_object_new_object();

        view_put_fields(&c->view, o, &token_type, t);
        view_put(o, "power", view_name_list(t->power));
        view_put_bool(o, "expired", t->expires_ms <= realtime_ms());
        append_json(list, o);
    }
    *result = answer_wrap("tokens", list);
    return 0;
}

/* A token that could not power off its VMs would be found out only when a guest must be fenced. */
static int check_power_list(struct call *c, const struct role *r, const char *list)
{
    char vm[NAME_SIZE];

    while (list_next(&list, vm)) {
        if (state_vm(c->view.s, vm) == NULL) {
            return refuse_unknown(c, "VM", vm);
        }
        if (!access_role_allows(r, ACCESS_OPERATE, vm)) {
            (void)err_set(c->err, RC_REFUSED, "role '%s' may not start and stop VM '%s'", r->name, vm);
            err_hint(c->err, "list the roles: clusterctl role list");
            return RC_REFUSED;
        }
    }
    return 0;
}

static int handle_token_add(struct call *c, struct json_object **result)
{
    const struct role *r = state_role(c->view.s, arg_text(c, "role"));
    const char *hash = arg_text(c, "hash"), *power = arg_text(c, "power");

    if (strlen(hash) != TOKEN_HASH_DIGITS || strspn(hash, "0123456789abcdef") != TOKEN_HASH_DIGITS) {
        return err_set(c->err, RC_USAGE, "'hash' must be a SHA-256 hash in hexadecimal digits");
    }
    if (r != NULL && power != NULL && check_power_list(c, r, power) != 0) {
        return c->err->rc;
    }
    (void)fill_subject(c, result);
    c->event.flags = arg_flag(c, "replace") ? EVF_FORCE : 0;
    if (event_set_text(&c->event, hash) != 0 || fill_number(c, "expires_ms") != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    return fill_fields(c, &token_type);
}

const struct handler token_handlers[] = {
    {"token list", EV_NONE, handle_token_list},
    {"token add", EV_CMD_TOKEN_ADD, handle_token_add},
    {"token remove", EV_CMD_TOKEN_REMOVE, fill_subject},
    {.name = NULL},
};
