/* view_backup_op.c - backups in `ops list`. */
#include "service/backup.h"

#include "core/state_edit.h"
#include "service/view_impl.h"

struct json_object *view_backup_op(const struct view *v, const struct vm *vm, const struct backup_op *op)
{
    static const char *const unused[] = {"from", "to", "volume", "fence", "parent"};
    enum op_state state = backup_op_state(v->s, vm, op);
    bool was_interrupted = state == OPS_CANCELLED && op->error[0] == '\0';
    struct json_object *o = json_object_new_object();
    char fraction[16];

    text_format(fraction, sizeof fraction, "%u.%02u", op->percent / 100, op->percent % 100);
    view_put_id(o, "id", op->id);
    view_put_text(o, "kind", "backup");
    view_put_text(o, "vm", vm->name);
    view_put_text(o, "state", op_state_key(state));
    view_put(o, "progress",
             state == OPS_RUNNING && op->percent > 0 ? json_object_new_double_s(op->percent / 100.0, fraction)
                                                     : NULL);
    view_put_time(o, "started", op->started_ms);
    view_put_time(o, "ended", op->ended_ms);
    view_put_text(o, "error", was_interrupted ? "interrupted; the next backup continues it" : op->error);
    view_put(o, "node", view_node_name(v, op->node));
    view_put_text(o, "by", op->by);
    view_put_text(o, "why", op == vm->backup.op[BACKUP_SCHEDULED] ? "the scheduled backup is due" : NULL);
    for (size_t i = 0; i < sizeof unused / sizeof *unused; i++) {
        view_put(o, unused[i], NULL);
    }
    return o;
}

static int compare_ids(const void *a, const void *b)
{
    int64_t x = json_object_get_int64(get_json(*(struct json_object *const *)a, "id"));
    int64_t y = json_object_get_int64(get_json(*(struct json_object *const *)b, "id"));

    return (x > y) - (x < y);
}

void view_backup_ops(const struct view *v, bool with_finished, struct json_object *list)
{
    AUTO_JSON struct json_object *finished = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        for (unsigned origin = 0; origin < BACKUP_ORIGINS; origin++) {
            const struct backup_op *op = vm->backup.op[origin];

            if (op != NULL && backup_op_state(v->s, vm, op) < OPS_DONE) {
                append_json(list, view_backup_op(v, vm, op));
            } else if (op != NULL && with_finished) {
                append_json(finished, view_backup_op(v, vm, op));
            }
        }
    }
    json_object_array_sort(finished, compare_ids);
    for (size_t n = 1; n <= list_length(finished) && n <= OPS_KEPT; n++) {
        append_json(list, json_object_get(json_object_array_get_idx(finished, list_length(finished) - n)));
    }
    json_object_array_sort(list, compare_ids);
}
