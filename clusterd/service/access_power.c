/* access_power.c - checks the requests of a token that is limited to the power of named VMs. */
#include "service/access.h"

#include <string.h>

#include "core/op/op.h"

/* All that such a token may send, with the arguments that each request may have. */
static const struct {
    const char *request, *arguments;
} allowed[] = {
    {"role mine", ""},  {"ops show", "op"},        {"vm show", "vm"},
    {"vm start", "vm"}, {"vm reset", "vm"},        {"vm power", "vm"},
    {"vm list", ""},    {"vm reboot", "vm,check"}, {"vm stop", "vm,force"},
};

static bool has_only_arguments(const struct call *c, const char *arguments)
{
    JSON_EACH(c->args, it)
    {
        if (!list_contains(arguments, json_object_iter_peek_name(&it))) {
            return false;
        }
    }
    return true;
}

static bool request_is_allowed(const struct call *c)
{
    for (size_t i = 0; i < sizeof allowed / sizeof *allowed; i++) {
        if (strcmp(allowed[i].request, c->command->name) == 0) {
            return has_only_arguments(c, allowed[i].arguments);
        }
    }
    return false;
}

static int refuse(struct call *c)
{
    return err_set(c->err, RC_DENIED, "token '%s' may only control the power of these VMs: %.300s",
                   c->token->name, c->token->power);
}

bool access_power_hides_vm(const struct call *c, const char *vm)
{
    return caller_has_only_power(c) && !list_contains(c->token->power, vm);
}

static int require_listed_vm(struct call *c, const char *vm)
{
    return list_contains(c->token->power, vm) ? access_require(c, ACCESS_OPERATE, vm, "") : refuse(c);
}

int access_check_power(struct call *c)
{
    const struct op *o;

    if (!request_is_allowed(c)) {
        return refuse(c);
    }
    if (request_check(c) != 0) {
        return c->err->rc;
    }
    if (arg_get(c, "op") == NULL) {
        return arg_get(c, "vm") != NULL ? require_listed_vm(c, arg_text(c, "vm")) : 0;
    }
    o = state_op(c->view.s, arg_number(c, "op", 0));
    if (o == NULL) {
        return refuse_unknown_operation(c);
    }
    return op_row(o->kind)->subject == OF_VM ? require_listed_vm(c, o->subject) : refuse(c);
}
