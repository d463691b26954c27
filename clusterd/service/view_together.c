/* view_together.c - the move of VMs that rules keep together, as a document: who they are, and how far each
 * is. */
#include "service/view_impl.h"

#include "core/placement/placement.h"

/* Those that wait, and for what; but for the pause after a failure, whose reason their operation has. */
static struct json_object *blocked(const struct view *v, struct vm *const *group, unsigned n)
{
    struct waits *waits = core_waits_new(v->s, &v->world);
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < n; i++) {
        const char *why = group[i]->job == 0 && !group[i]->wait ? core_waits_of(waits, group[i]) : "";

        if (why[0] != '\0') {
            struct json_object *o = json_object_new_object();

            view_put_text(o, "vm", group[i]->name);
            view_put_text(o, "why", why);
            append_json(list, o);
        }
    }
    core_waits_free(waits);
    return list;
}

void view_together(const struct view *v, const struct op *op, struct json_object *o, bool full)
{
    struct json_object *names = json_object_new_array(), *parts;
    struct vm *group[RULE_VMS_MAX], *first = state_vm(v->s, op->subject);
    unsigned n = first != NULL ? place_group(first, group) : 0;

    for (unsigned i = 0; i < n; i++) {
        append_text(names, group[i]->name);
    }
    view_put_text(o, "vm", op->subject);
    view_put(o, "vms", names);
    if (!full) {
        return;
    }
    parts = json_object_new_array();
    for (unsigned i = 0; i < v->s->ops; i++) {
        if (v->s->op[i].parent == op->id) {
            append_json(parts, view_operation(v, &v->s->op[i], false));
        }
    }
    view_put(o, "operations", parts);
    view_put(o, "blocked", blocked(v, group, op->state < OPS_DONE ? n : 0));
}
