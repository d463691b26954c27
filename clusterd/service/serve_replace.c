/* serve_replace.c - handles the requests of `vm restore --replace` (core/op/replace.h). */
#include "service/handler.h"

#include <stdio.h>

#include "core/op/replace.h"

static int handle_replace_check(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    const struct vm *vm = state_vm_by_uuid(s, arg_text(c, "uuid"));

    if (vm == NULL) {
        (void)err_set(c->err, RC_NOT_FOUND, "no VM of this cluster has the backup's UUID %.36s",
                      arg_text(c, "uuid"));
        err_hint(c->err, "restore the backup as a new VM, without --replace");
        return RC_NOT_FOUND;
    }
    if (replace_check_vm(s, vm, c->err) != 0) {
        return c->err->rc;
    }
    *result = answer_wrap("vm", json_object_new_string(vm->name));
    return 0;
}

static int handle_replace_hold(struct call *c, struct json_object **result)
{
    c->event.id = c->creation;
    return fill_subject(c, result);
}

static int handle_replace_commit(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));
    struct json_object *xml = arg_get(c, "xml");

    (void)result;
    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    text_copy(c->event.why, sizeof c->event.why, arg_text(c, "why"));
    return fill_definition(c, vm, json_object_get_string(xml), (size_t)json_object_get_string_len(xml));
}

const struct handler replace_handlers[] = {
    {"replace check", EV_NONE, handle_replace_check},
    {"replace hold", EV_CMD_VM_HOLD, handle_replace_hold},
    {"replace commit", EV_CMD_VM_REPLACE, handle_replace_commit},
    {.name = NULL},
};
