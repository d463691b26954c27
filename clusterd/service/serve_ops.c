/* serve_ops.c - handles the `ops` and `events` requests. */
#include "service/handler.h"

#include <inttypes.h>

#include "core/state_edit.h"
#include "service/backup.h"

#define EVENTS_LIMIT 500 /* maximum rows per response */

static int handle_ops_list(struct call *c, struct json_object **result)
{
    struct json_object *list = json_object_new_array();
    const struct state *s = c->view.s;

    for (unsigned i = 0; i < s->ops; i++) {
        if (arg_flag(c, "all") || s->op[i].state < OPS_DONE) {
            append_json(list, view_operation(&c->view, &s->op[i], false));
        }
    }
    view_backup_ops(&c->view, arg_flag(c, "all"), list);
    *result = answer_wrap("operations", list);
    return 0;
}

int refuse_unknown_operation(struct call *c)
{
    (void)err_set(c->err, RC_NOT_FOUND, "operation %" PRIu64 " does not exist", arg_number(c, "op", 0));
    err_hint(c->err, "only the last %d finished operations are kept; for older ones: clusterctl events",
             OPS_KEPT);
    return RC_NOT_FOUND;
}

static int show_backup(struct call *c, struct json_object **result)
{
    const struct vm *vm = NULL;
    const struct backup_op *op = backup_op_find(c->view.s, arg_number(c, "op", 0), &vm);

    if (op == NULL) {
        return refuse_unknown_operation(c);
    }
    *result = view_backup_op(&c->view, vm, op);
    return 0;
}

static int handle_ops_show(struct call *c, struct json_object **result)
{
    const struct op *op = state_op(c->view.s, arg_number(c, "op", 0));

    if (op == NULL) {
        return show_backup(c, result);
    }
    *result = view_operation(&c->view, op, true);
    return 0;
}

static int handle_ops_cancel_pause_or_resume(struct call *c, struct json_object **result)
{
    const struct vm *vm = NULL;

    (void)result;
    c->event.id = arg_number(c, "op", 0);
    if (backup_op_find(c->view.s, c->event.id, &vm) == NULL) {
        return 0;
    }
    if (c->event.kind != EV_CMD_OP_CANCEL) {
        return err_set(c->err, RC_REFUSED, "a backup can be cancelled, but not paused or resumed");
    }
    c->event.kind = EV_CMD_VM_BACKUP;
    text_copy(c->event.subject, sizeof c->event.subject, vm->name);
    return event_put(&c->event, "cancel", "yes");
}

static void append_history_event_json(void *list, const struct history_row *row)
{
    append_json(list, view_event(row));
}

static int handle_event_history_query(struct call *c, struct json_object **result)
{
    struct json_object *list = json_object_new_array();
    uint64_t more = 0;
    struct history_filter f = {.after_index = arg_number(c, "after_index", 0),
                               .before_index = arg_number(c, "before_index", 0),
                               .since_ms = (int64_t)arg_number(c, "since_ms", 0),
                               .vm = arg_text(c, "vm"),
                               .node = arg_text(c, "node"),
                               .search = arg_text(c, "search"),
                               .recoveries =
                                   arg_flag(c, "recoveries") && arg_number(c, "after_index", 0) == 0,
                               .more = &more,
                               .limit = (unsigned)arg_number(c, "limit", EVENTS_LIMIT)};
    int rc;

    if (f.limit == 0 || f.limit > EVENTS_LIMIT) {
        f.limit = EVENTS_LIMIT;
    }
    rc = c->ctx->store->history_read(c->ctx->store->ctx, &f,
                                     f.recoveries ? view_append_event_with_fields : append_history_event_json,
                                     list);
    if (rc != 0) {
        json_object_put(list);
        return err_set(c->err, rc, "the event history cannot be read on this node");
    }
    /* A removed node may still have events, so an unknown name is refused only if there are none. */
    if (f.node != NULL && state_node_by_name(c->view.s, f.node) == NULL && f.after_index == 0 &&
        f.before_index == 0 && json_object_array_length(list) == 0) {
        json_object_put(list);
        return refuse_unknown_node(c, f.node);
    }
    *result = answer_wrap("events", list);
    put_json(*result, "more", more != 0 ? json_object_new_int64((int64_t)more) : NULL);
    return 0;
}

const struct handler ops_handlers[] = {
    {"ops list", EV_NONE, handle_ops_list},
    {"ops show", EV_NONE, handle_ops_show},
    {"ops cancel", EV_CMD_OP_CANCEL, handle_ops_cancel_pause_or_resume},
    {"ops pause", EV_CMD_OP_PAUSE, handle_ops_cancel_pause_or_resume},
    {"ops resume", EV_CMD_OP_RESUME, handle_ops_cancel_pause_or_resume},
    {"events", EV_NONE, handle_event_history_query},
    {.name = NULL},
};
