/* serve_load.c - handles requests for load, balancing, power saving and placement forecasts. */
#include "service/handler.h"

#include "core/explain/outlook.h"
#include "service/view_host_storage.h"
#include "service/view_impl.h"
#include "service/view_load.h"

/* ---- load ---- */

static struct json_object *build_load_json_row(const char *name, const struct load_series *series,
                                               bool is_node)
{
    struct json_object *o = json_object_new_object();

    view_put_text(o, "name", name);
    view_put_load_figures(o, &series->window, is_node);
    return o;
}

static struct json_object *list_node_and_vm_loads(const struct view *v)
{
    struct json_object *o = json_object_new_object(), *nodes = json_object_new_array(),
                       *vms = json_object_new_array(), *row;
    const struct load_series *series;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n != NULL && (series = view_node_load_series(v, n)) != NULL) {
            row = build_load_json_row(n->name, series, true);
            view_put_int(row, "cpus", n->cpus);
            append_json(nodes, row);
        }
    }
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        if ((series = view_vm_load_series(v, vm)) != NULL) {
            row = build_load_json_row(vm->name, series, false);
            view_put_int(row, "cpus", vm->cpus);
            view_put(row, "node", view_node_name(v, vm_where(v->s, vm)));
            append_json(vms, row);
        }
    }
    view_put_int(o, "window_ms", v->s->opt.balance_window_ms);
    view_put(o, "node_loads", nodes);
    view_put(o, "vm_loads", vms);
    return o;
}

/* Lists the means of the steps that have samples, oldest first. */
static struct json_object *build_load_history_json(const struct loads *l, const struct load_series *series,
                                                   enum load_period period, bool is_node)
{
    const int64_t step_ms = load_scales[period].step_ms;
    struct json_object *list = json_object_new_array();

    for (unsigned ago = load_scales[period].steps; series != NULL && ago-- > 0;) {
        const struct load *mean = load_mean_of_past_step(l, series, period, ago);
        struct json_object *o = mean != NULL ? json_object_new_object() : NULL;

        if (o != NULL) {
            view_put_time(o, "time", l->wall_ms - (int64_t)l->now_ms % step_ms - ago * step_ms);
            view_put_load_figures(o, mean, is_node);
            append_json(list, o);
        }
    }
    return answer_wrap("history", list);
}

static int handle_load_query(struct call *c, struct json_object **result)
{
    const struct loads *l = c->view.world.loads;
    const struct node *n = arg_node(c, "node");
    const char *name = arg_text(c, "vm");
    const struct vm *vm = name != NULL ? state_vm(c->view.s, name) : NULL;
    const enum load_period period = arg_flag(c, "hour") ? LOAD_HOUR : LOAD_DAY;

    if (name != NULL && vm == NULL) {
        return refuse_unknown(c, "VM", name);
    }
    *result = vm != NULL ? build_load_history_json(l, load_of_vm(l, vm), period, false)
              : n != NULL
                  ? build_load_history_json(l, l != NULL ? &l->node[n->id].series : NULL, period, true)
                  : list_node_and_vm_loads(&c->view);
    return 0;
}

/* ---- balancing and power saving ---- */

#define NO_CONTENTION_TEXT "no VM waits for CPU or memory"

static int handle_balance_dry_run(struct call *c, struct json_object **result)
{
    const struct view *v = &c->view;
    struct json_object *o;
    struct advice advice;
    bool measured = false, moves;

    if (!c->view.quorate) {
        return refuse_without_quorum(c);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        measured = measured || load_of_node(v->world.loads, &v->s->opt, id) != NULL;
    }
    balance_recommend_migration(v->s, &v->world, true, &advice);
    moves = advice.kind == ADVICE_MIGRATE;
    o = json_object_new_object();
    view_put_text(o, "vm", moves ? advice.vm->name : NULL);
    view_put(o, "from", view_node_name(v, moves ? advice.node : 0));
    view_put(o, "to", view_node_name(v, advice.to));
    view_put_text(o, "why",
                  advice.why[0] != '\0' ? advice.why
                  : measured            ? NO_CONTENTION_TEXT
                                        : "the load is not measured yet");
    *result = answer_wrap("balance", o);
    return 0;
}

static int handle_balance(struct call *c, struct json_object **result)
{
    struct advice advice;

    (void)result;
    if (!c->view.quorate) {
        return refuse_without_quorum(c);
    }
    balance_recommend_migration(c->view.s, &c->view.world, true, &advice);
    if (advice.kind != ADVICE_MIGRATE) {
        return err_set(c->err, RC_REFUSED, "%s", advice.why[0] != '\0' ? advice.why : NO_CONTENTION_TEXT);
    }
    return balance_fill_migration_event(&advice, &c->event);
}

static int handle_node_sleep(struct call *c, struct json_object **result)
{
    const struct node *n = arg_node(c, "node");
    const struct state *s = c->view.s;
    char why[TEXT_SIZE];

    (void)result;
    /* Even if the storage could spare the host now, it would stay degraded while the host sleeps (N10). */
    if ((n->storage.report.serves & SERVES_CHECKED) != 0 && !arg_flag(c, "ignore_storage")) {
        (void)err_set(c->err, RC_REFUSED, "the node runs %s, and the storage would be degraded without it",
                      n->storage.report.servers);
        err_hint(c->err, "to power it off anyway: clusterctl node sleep %s --ignore-storage", n->name);
        return RC_REFUSED;
    }
    /* Test whether the node can be powered off only if it is online and active, there is quorum, and power
     * saving is enabled. The core refuses all other cases, with more specific errors. */
    if (c->view.quorate && s->opt.power_saving != OPTIMIZE_OFF && n->state == NODE_ONLINE &&
        n->mode == MODE_ACTIVE && !power_node_can_be_powered_off(s, &c->view.world, n, why)) {
        return err_set(c->err, RC_REFUSED, "%s", why);
    }
    c->event.node = n->id;
    c->adapted = view_storage_drain_warnings(&c->view, NODE_BIT(n->id));
    c->event.flags = EVF_SLEEP;
    return 0;
}

static int handle_node_wake(struct call *c, struct json_object **result)
{
    (void)result;
    c->event.node = arg_node(c, "node")->id;
    return 0;
}

/* ---- explain --where ---- */

static struct json_object *int_or_null(bool known, int64_t value)
{
    return known ? json_object_new_int64(value) : NULL;
}

static int handle_explain_vm_placement(struct call *c, struct json_object **result)
{
    const struct view *v = &c->view;
    const struct vm *vm = state_vm(v->s, arg_text(c, "vm"));
    struct node_rank rank[NODES_MAX];
    struct json_object *list;
    unsigned n;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    if (!c->view.quorate) {
        return refuse_without_quorum(c);
    }
    list = json_object_new_array();
    n = outlook_rank_nodes(v->s, &v->world, vm, rank);
    for (const struct node_rank *r = rank; r < rank + n; r++) {
        struct json_object *o = json_object_new_object();

        view_put(o, "rank", int_or_null(r->rank != 0, r->rank));
        view_put(o, "node", view_node_name(v, r->node));
        view_put(o, "cpu_percent", int_or_null(r->rating.measured, r->rating.cpu_percent));
        view_put_int(o, "starts", r->rating.starts);
        view_put_int(o, "free_mib", r->rating.free_mib);
        view_put(o, "spare_nodes", int_or_null(r->spare_nodes >= 0, r->spare_nodes));
        view_put_text(o, "remark", r->remark);
        append_json(list, o);
    }
    *result = answer_wrap("ranking", list);
    return 0;
}

const struct handler load_handlers[] = {
    {"load", EV_NONE, handle_load_query},
    {"balance plan", EV_NONE, handle_balance_dry_run},
    {"balance", EV_CMD_VM_MIGRATE, handle_balance},
    {"node sleep", EV_CMD_NODE_DRAIN, handle_node_sleep},
    {"node wake", EV_CMD_NODE_WAKE, handle_node_wake},
    {"explain where", EV_NONE, handle_explain_vm_placement},
    {.name = NULL},
};
