/* serve_rule.c - handles the `rule` requests, which manage placement rules. */
#include "service/handler.h"
#include "service/view_impl.h"

static int handle_rule_list(struct call *c, struct json_object **result)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < c->view.s->rules; i++) {
        struct json_object *rule = view_rule(&c->view, c->view.s->rule[i]);
        struct rule_violation violation;

        if (view_find_rule_violation(c->view.s, c->view.s->rule[i], &violation)) {
            view_put_text(rule, "violation", violation.text);
            view_put_text(rule, "hint", violation.hint);
        }
        append_json(list, rule);
    }
    *result = answer_wrap("rules", list);
    return 0;
}

static int handle_rule_add(struct call *c, struct json_object **result)
{
    struct json_object *vms = arg_get(c, "vms");
    int rc = fill_word(c, "kind");

    (void)result;
    for (size_t i = 0; i < json_object_array_length(vms) && rc == 0; i++) {
        rc = event_put(&c->event, "vm", text_at(vms, i));
    }
    rc = rc != 0 ? rc : fill_fields(c, &rule_type);
    return rc == 0 || c->err->rc != 0 ? rc
                                      : err_set(c->err, rc, "a rule can have at most %d VMs", RULE_VMS_MAX);
}

static int handle_rule_remove(struct call *c, struct json_object **result)
{
    (void)result;
    c->event.id = arg_number(c, "rule", 0);
    return 0;
}

const struct handler rule_handlers[] = {
    {"rule list", EV_NONE, handle_rule_list},
    {"rule add", EV_CMD_RULE_ADD, handle_rule_add},
    {"rule remove", EV_CMD_RULE_REMOVE, handle_rule_remove},
    {.name = NULL},
};
