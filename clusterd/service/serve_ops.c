/* serve_ops.c - handles the `ops` and `events` requests. */
#include "service/handler.h"

#include <glib.h>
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

/* ---- events ---- */

/* A read of the audit trail. It outlives its call if the store answers later. */
struct events_query {
    struct request_ctx *ctx;
    uint64_t request;
    bool read_only;
    struct json_object *args; /* a reference, which keeps the filter's texts alive */
    struct history_filter filter;
    uint64_t more;
    struct json_object *list;
};

static void free_events_query(struct events_query *q)
{
    json_object_put(q->args);
    json_object_put(q->list);
    g_free(q);
}

static void append_event(void *ctx, const struct history_row *row)
{
    const struct events_query *q = ctx;

    if (q->filter.recoveries) {
        view_append_event_with_fields(q->list, row);
    } else {
        append_json(q->list, view_event(row));
    }
}

static int make_events_result(struct call *c, const struct events_query *q, int rc,
                              struct json_object **result)
{
    const struct history_filter *f = &q->filter;

    if (rc == RC_TIMED_OUT) {
        (void)err_set(c->err, rc,
                      "the event history cannot be read on this node: its system disk is slow or hung");
        err_hint(c->err, "run the command on another node");
        return rc;
    }
    if (rc != 0) {
        return err_set(c->err, rc, "the event history cannot be read on this node");
    }
    /* A removed node may still have events, so an unknown name is refused only if there are none. */
    if (f->node != NULL && state_node_by_name(c->view.s, f->node) == NULL && f->from_position == 0 &&
        f->before_position == 0 && json_object_array_length(q->list) == 0) {
        return refuse_unknown_node(c, f->node);
    }
    *result = answer_wrap("events", json_object_get(q->list));
    put_json(*result, "more", q->more != 0 ? json_object_new_int64((int64_t)q->more) : NULL);
    return 0;
}

static void on_events_read(void *ctx, int rc)
{
    struct events_query *q = ctx;
    struct err err = ERR_INIT;
    struct call c = {.ctx = q->ctx, .request = q->request, .args = q->args, .err = &err};
    struct json_object *result = NULL;

    view_init(&c.view, q->ctx->shell);
    c.view.read_only = q->read_only;
    rc = make_events_result(&c, q, rc, &result);
    request_answer_deferred_query(&c, rc, result);
    free_events_query(q);
}

static int handle_event_history_query(struct call *c, struct json_object **result)
{
    struct events_query *q = g_new(struct events_query, 1);
    uint64_t limit = arg_number(c, "limit", 0);
    int rc;

    *q = (struct events_query){
        .ctx = c->ctx,
        .request = c->request,
        .read_only = c->view.read_only,
        .args = json_object_get(c->args),
        .filter = {.from_position = arg_number(c, "after_index", 0),
                   .before_position = arg_number(c, "before_index", 0),
                   .since_ms = (int64_t)arg_number(c, "since_ms", 0),
                   .vm = arg_text(c, "vm"),
                   .node = arg_text(c, "node"),
                   .search = arg_text(c, "search"),
                   .recoveries = arg_flag(c, "recoveries") && arg_number(c, "after_index", 0) == 0,
                   .limit = limit == 0 || limit > EVENTS_LIMIT ? EVENTS_LIMIT : (unsigned)limit,
                   .more = &q->more,
                   .done = on_events_read},
        .list = json_object_new_array()};
    rc = c->ctx->store->history_read(c->ctx->store->ctx, &q->filter, append_event, q);
    if (rc == STORE_LATER) {
        return REQUEST_DEFERRED;
    }
    rc = make_events_result(c, q, rc, result);
    free_events_query(q);
    return rc;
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
