/* serve_room.c - handles `make-room`, and `explain node --if-lost`, which forecasts the same plans. */
#include "service/handler.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "service/view_forecast.h"
#include "service/view_tag_forecast.h"
#include "service/view_impl.h"

static struct json_object *step_to_json(const struct view *v, const struct room_step *step)
{
    struct json_object *o = json_object_new_object();

    view_put_text(o, "vm", step->vm->name);
    view_put_text(o, "priority", priority_key((enum priority)order_priority(step->vm)));
    view_put_int(o, "memory_mib", step->vm->memory_mib);
    view_put_text(o, "action", step->from != 0 && step->to != 0 ? "migrate" : room_action_key(step->action));
    view_put(o, "from", view_node_name(v, step->from));
    view_put(o, "to", view_node_name(v, step->to));
    view_put_text(o, "serves", step->serves != NULL ? step->serves->name : NULL);
    return o;
}

/* ---- make-room ---- */

/* Identifies the VMs that the plan displaces, so that no other VM is shut down than the operator has seen. */
static void identify_displaced_vms(const struct decide *d, char id[NAME_SIZE])
{
    unsigned count;
    const struct room_step *step = room_steps(d, &count);
    uint64_t sum = 0;

    for (unsigned i = 0; i < count; i++) {
        sum += step[i].action == ROOM_DISPLACE ? name_hash(step[i].vm->name) : 0;
    }
    text_format(id, NAME_SIZE, "%016" PRIx64, sum);
}

/* Returns whether there is a plan. `why` describes it, or says why there is none. */
static bool describe_proposal(const struct decide *d, char why[TEXT_SIZE])
{
    unsigned count;

    (void)room_steps(d, &count);
    if (count > 0) {
        room_describe_plan(d, why);
    } else if (room_mode(d->s) == OPTIMIZE_OFF) {
        text_copy(why, TEXT_SIZE, "the option make_room is off");
    } else if (d->s->disarm.index != 0) {
        text_copy(why, TEXT_SIZE, "high availability is paused");
    } else if (d->room_op != NULL) {
        text_format(why, TEXT_SIZE, "operation %" PRIu64 " is already making room", d->room_op->id);
    } else if (d->units == 0) {
        text_copy(why, TEXT_SIZE, "no VM is waiting for a node");
    } else {
        text_format(why, TEXT_SIZE,
                    "neither migrations nor shutting down less important VMs would help; for details: "
                    "clusterctl explain vm %s",
                    d->unit[0].vm[0]->name);
    }
    return count > 0;
}

static int handle_make_room_dry_run(struct call *c, struct json_object **result)
{
    struct json_object *o, *list;
    const struct room_step *step;
    char why[TEXT_SIZE], id[NAME_SIZE];
    uint32_t takes_ms = 0;
    struct decide d;
    unsigned count;

    if (!c->view.quorate) {
        return refuse_without_quorum(c);
    }
    room_propose(&d, c->view.s, &c->view.world);
    step = room_steps(&d, &count);
    list = json_object_new_array();
    for (unsigned i = 0; i < count; i++) {
        append_json(list, step_to_json(&c->view, &step[i]));
        takes_ms = MAX(takes_ms, room_ready_ms(&d, step[i].to));
    }
    (void)describe_proposal(&d, why);
    identify_displaced_vms(&d, id);
    decide_fini(&d);
    o = json_object_new_object();
    view_put_text(o, "why", why);
    view_put_text(o, "id", id);
    view_put_int(o, "takes_ms", takes_ms);
    view_put(o, "room_steps", list);
    *result = answer_wrap("make_room", o);
    return 0;
}

static int fill_approved_plan(struct call *c, const struct decide *d)
{
    const char *approved = arg_text(c, "id");
    char id[NAME_SIZE];

    if (!describe_proposal(d, c->event.why)) {
        return err_set(c->err, RC_REFUSED, "%s", c->event.why);
    }
    identify_displaced_vms(d, id);
    if (approved != NULL && strcmp(approved, id) != 0) {
        (void)err_set(c->err, RC_REFUSED,
                      "the cluster has changed, and the plan would now shut down other VMs");
        err_hint(c->err, "to see the new plan: clusterctl make-room");
        return RC_REFUSED;
    }
    return room_fill_event(d, &c->event);
}

static int handle_make_room(struct call *c, struct json_object **result)
{
    struct decide d;
    int rc;

    (void)result;
    if (!c->view.quorate) {
        return refuse_without_quorum(c);
    }
    room_propose(&d, c->view.s, &c->view.world);
    rc = fill_approved_plan(c, &d);
    decide_fini(&d);
    return rc;
}

/* ---- explain node --if-lost ---- */

struct failovers {
    const struct view *v;
    node_set nodes;
    struct json_object *vms, *steps;
    GHashTable *tags;
    bool needs_approval;
};

static void append_failover(void *ctx, const struct vm_forecast *f)
{
    struct failovers *all = ctx;
    const bool is_lost = (all->nodes & NODE_BIT(f->from)) != 0;

    if (is_lost) {
        append_json(all->vms, view_vm_forecast(all->v, f));
    }
    if (is_lost || (f->outcome != VM_KEEPS_RUNNING && f->outcome != VM_OUTCOME_UNKNOWN)) {
        tag_forecasts_add(all->tags, all->v, f);
    }
}

static void append_step(void *ctx, const struct room_step *step, bool needs_approval)
{
    struct failovers *all = ctx;
    struct json_object *o = step_to_json(all->v, step);

    view_put_bool(o, "needs_approval", needs_approval);
    append_json(all->steps, o);
    all->needs_approval |= needs_approval;
}

/* Returns the time of the nodes' oldest drill, or 0 if one of them has passed none. */
static int64_t oldest_drill_ms(const struct state *s, node_set nodes)
{
    int64_t oldest_ms = INT64_MAX;

    for (; nodes != 0; nodes &= nodes - 1) {
        oldest_ms = MIN(oldest_ms, s->node[node_set_first(nodes)].drill.passed_ms);
    }
    return oldest_ms;
}

static int handle_explain_node_loss(struct call *c, struct json_object **result)
{
    const struct view *v = &c->view;
    const struct forecast_basis basis = view_forecast_basis(v);
    const struct failure failure = {arg_text(c, "zone") != NULL ? FAILURE_POWER_LOSS : FAILURE_CRASH,
                                    NODE_BIT(arg_node(c, "node")->id) | arg_nodes(c, "nodes")};
    g_autoptr(GHashTable) tags = tag_forecasts_new();
    struct failovers all = {v, failure.nodes, json_object_new_array(), json_object_new_array(), tags, false};
    const struct forecast_listener listener = {.vm = append_failover, .step = append_step, .ctx = &all};
    struct failure_forecast f;

    if (forecast_failure(&basis, failure, &listener, &f) != 0) {
        json_object_put(all.vms);
        json_object_put(all.steps);
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    *result = answer_wrap("failovers", all.vms);
    view_put(*result, "tags", tag_forecasts_to_json(tags, v));
    view_put(*result, "room_steps", all.steps);
    view_put_bool(*result, "needs_approval", all.needs_approval);
    view_put_int(*result, "detection_ms", f.detection_ms);
    view_put_time(*result, "drill_passed",
                  failure.kind == FAILURE_CRASH ? oldest_drill_ms(v->s, failure.nodes) : 0);
    view_put(*result, "fence_ms", f.fence_ms != INCIDENT_NEVER ? json_object_new_int64(f.fence_ms) : NULL);
    view_put_bool(*result, "quorate", v->quorate);
    view_put_bool(*result, "keeps_quorum", f.keeps_quorum);
    view_put_text(*result, "outlook", view_cause_outlook(f.cause));
    return 0;
}

const struct handler room_handlers[] = {
    {"make-room plan", EV_NONE, handle_make_room_dry_run},
    {"make-room", EV_CMD_MAKE_ROOM, handle_make_room},
    {"explain loss", EV_NONE, handle_explain_node_loss},
    {.name = NULL},
};
