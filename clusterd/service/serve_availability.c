/* serve_availability.c - handles the `availability` request. */
#include "service/handler.h"

#include "service/view_availability.h"

/* It outlives its call if the store answers later. */
struct page_query {
    struct request_ctx *ctx;
    uint64_t request;
    bool read_only;
    struct json_object *args;
    int64_t until_ms;
};

static void on_page_read(void *ctx, int rc, const struct availability_page *page)
{
    struct page_query *q = ctx;
    struct err err = ERR_INIT;
    struct call c = {.ctx = q->ctx, .request = q->request, .args = q->args, .err = &err};

    view_init(&c.view, q->ctx->shell);
    c.view.read_only = q->read_only;
    if (rc != 0) {
        (void)err_set(&err, rc, "the availability record cannot be read on this node%s",
                      rc == RC_TIMED_OUT ? ": its system disk is slow or hung" : "");
        err_hint(&err, "run the command on another node");
    }
    request_answer_deferred_query(&c, rc, rc == 0 ? view_availability(&c.view, page, q->until_ms) : NULL);
    json_object_put(q->args);
    g_free(q);
}

static int handle_availability(struct call *c, struct json_object **result G_GNUC_UNUSED)
{
    const uint64_t now_ms = (uint64_t)MAX(g_get_real_time() / 1000, c->view.s->time_ms);
    const struct store_port *store = c->ctx->store;
    struct page_query *q;

    if (store->availability_read == NULL || c->ctx->answer == NULL) {
        return err_set(c->err, RC_REFUSED, "this node keeps no availability record");
    }
    q = g_new(struct page_query, 1);
    *q = (struct page_query){c->ctx, c->request, c->view.read_only, json_object_get(c->args),
                             (int64_t)MIN(arg_number(c, "until_ms", now_ms), now_ms)};
    store->availability_read(store->ctx, &(struct availability_query){
                                             .since_ms = (int64_t)arg_number(c, "since_ms", 0),
                                             .until_ms = q->until_ms,
                                             .after = arg_number(c, "after", 0),
                                             .done = on_page_read,
                                             .ctx = q,
                                         });
    return REQUEST_DEFERRED;
}

const struct handler availability_handlers[] = {
    {"availability", EV_NONE, handle_availability},
    {.name = NULL},
};
