/* view_together.c - builds the JSON document for a `move-together` operation: its VMs and their progress. */
#include "service/view_impl.h"

#include "core/exclusive/exclusive.h"
#include "core/op/op.h"

/* Lists the group's VMs that wait to move, with the reasons. A VM that only waits to retry after a failure
 * is omitted, because its own operation shows the error. */
static struct json_object *list_waiting_vms(const struct view *v, struct vm *const *group, unsigned n)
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

/* Explains why several VMs move, because the operator named only one. */
static struct json_object *explain_group_move(const struct state *s, struct vm *const *group, unsigned n)
{
    struct json_object *list = json_object_new_array();
    const struct volume *volume = NULL;
    char text[TEXT_SIZE];

    for (unsigned i = 0; i < n && volume == NULL; i++) {
        volume = vm_exclusive(s, group[i]);
    }
    if (volume != NULL) {
        text_format(text, sizeof text, "moving %u VMs together, because only one node can mount volume '%s'",
                    n, volume->name);
        append_text(list, text);
    }
    return list;
}

void view_together(const struct view *v, const struct op *op, struct json_object *o, bool full)
{
    struct json_object *names = json_object_new_array(), *parts;
    struct vm *group[RULE_VMS_MAX];
    unsigned n = together_list_vms(v->s, op, group);

    for (unsigned i = 0; i < n; i++) {
        append_text(names, group[i]->name);
    }
    view_put_text(o, "vm", op->subject);
    view_put(o, "vms", names);
    if ((op->flags & EVF_VOLUME) != 0) {
        view_put(o, "steps", explain_group_move(v->s, group, n));
    }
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
    view_put(o, "blocked", list_waiting_vms(v, group, op->state < OPS_DONE ? n : 0));
}
