/* serve_room.c - handles `make-room`, and `explain node --if-lost`, which forecasts the same plans. */
#include "service/handler.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "core/explain/failover.h"
#include "core/explain/outlook.h"
#include "service/plan.h"
#include "service/view_impl.h"
#include "service/view_takeover.h"
#include "service/view_zone.h"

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
    room_propose(&d, c->view.s, &c->view.world);
    rc = fill_approved_plan(c, &d);
    decide_fini(&d);
    return rc;
}

/* ---- explain node --if-lost ---- */

struct failovers {
    const struct view *v;
    struct json_object *vms, *steps;
    bool automatic, needs_approval;
};

static void append_failover(void *ctx, const struct vm_failover *f)
{
    struct failovers *all = ctx;
    struct json_object *o = json_object_new_object();

    view_put_text(o, "vm", f->vm->name);
    view_put(o, "from", view_node_name(all->v, f->from));
    view_put(o, "to", view_node_name(all->v, f->to));
    view_put(o, "down_ms", f->to != 0 && all->automatic ? json_object_new_int64(f->down_ms) : NULL);
    view_put_bool(o, "measured", f->measured);
    view_put_text(o, "why", f->why);
    append_json(all->vms, o);
}

static void append_step(void *ctx, const struct room_step *step, bool needs_approval)
{
    struct failovers *all = ctx;
    struct json_object *o = step_to_json(all->v, step);

    view_put_bool(o, "needs_approval", needs_approval);
    append_json(all->steps, o);
    all->needs_approval |= needs_approval;
}

/* The slowest node determines each time. */
struct loss_times {
    uint32_t detection_ms, fence_ms;
    int64_t drill_passed_ms; /* the oldest drill; 0: a node has passed none */
};

static struct loss_times estimate_loss_times(const struct view *v, node_set nodes)
{
    struct loss_times t = {.drill_passed_ms = INT64_MAX};

    for (; nodes != 0; nodes &= nodes - 1) {
        const struct node *n = &v->s->node[node_set_first(nodes)];
        uint32_t ms = n->drill.passed_ms != 0 ? n->drill.times.detection_ms : shell_ring_ms(v->shell);

        t.detection_ms = MAX(t.detection_ms, ms);
        t.fence_ms = MAX(t.fence_ms, outlook_estimate_fence_ms(v->s, n));
        t.drill_passed_ms = MIN(t.drill_passed_ms, n->drill.passed_ms);
    }
    return t;
}

static int votes_that_can_be_lost(const struct view *v)
{
    struct journal_status *j = calloc(1, sizeof *j);
    unsigned votes = 0;

    if (j != NULL && v->journal != NULL && v->quorate) {
        journal_status(v->journal, j);
        votes = view_spare_votes(v, j);
    }
    free(j);
    return (int)votes;
}

static bool keeps_quorum_without(const struct view *v, node_set nodes)
{
    int lost = __builtin_popcountll(v->world.present & nodes);

    return lost <= votes_that_can_be_lost(v) ||
           (view_takeover_side(v) != 0 && (view_takeover_side(v) & nodes) == 0) ||
           (view_half_goes_on(v) && 2 * lost <= __builtin_popcountll(v->world.present));
}

/* No fence device answers, and the witness may be lost too. Returns whether the other nodes keep quorum. */
static bool assume_zone_loses_power(const struct view *v, const char *zone, struct loss_times *t)
{
    const struct group_outcome o = view_zone_power_loss(v, zone);
    uint32_t wait_ms = o.own.after_ms - o.own.start_ms;

    t->fence_ms = o.own.start_ms != 0 ? wait_ms - MIN(t->detection_ms, wait_ms) : FENCE_NEVER;
    t->drill_passed_ms = 0;
    return o.keeps_quorum;
}

static int handle_explain_node_loss(struct call *c, struct json_object **result)
{
    const struct view *v = &c->view;
    node_set nodes = NODE_BIT(arg_node(c, "node")->id) | arg_nodes(c, "nodes");
    struct loss_times t = estimate_loss_times(v, nodes);
    const char *zone = v->shell != NULL && v->journal != NULL ? arg_text(c, "zone") : NULL;
    bool keeps_quorum = zone != NULL ? assume_zone_loses_power(v, zone, &t) : keeps_quorum_without(v, nodes);
    struct failovers all = {.v = v, .automatic = t.fence_ms != FENCE_NEVER};
    struct plan p;
    int rc = plan_init(&p, v, c->err);

    if (rc != 0) {
        return rc;
    }
    if ((v->world.present & nodes) != 0) {
        view_assume_takeover(v, &p);
    }
    view_lose_volumes_of_zone(p.s, zone != NULL ? zone : "");
    all.vms = json_object_new_array();
    all.steps = json_object_new_array();
    rc = failover_predict(
        p.s, &p.world, nodes, all.automatic ? t.detection_ms + t.fence_ms : 0,
        &(struct failover_listener){.vm = append_failover, .step = append_step, .ctx = &all});
    plan_fini(&p);
    if (rc != 0) {
        json_object_put(all.vms);
        json_object_put(all.steps);
        return err_set(c->err, rc, "out of memory");
    }
    *result = answer_wrap("failovers", all.vms);
    view_put(*result, "room_steps", all.steps);
    view_put_bool(*result, "needs_approval", all.needs_approval);
    view_put_int(*result, "detection_ms", t.detection_ms);
    view_put_time(*result, "drill_passed", t.drill_passed_ms);
    view_put(*result, "fence_ms", all.automatic ? json_object_new_int64(t.fence_ms) : NULL);
    view_put_bool(*result, "keeps_quorum", keeps_quorum);
    return 0;
}

const struct handler room_handlers[] = {
    {"make-room plan", EV_NONE, handle_make_room_dry_run},
    {"make-room", EV_CMD_MAKE_ROOM, handle_make_room},
    {"explain loss", EV_NONE, handle_explain_node_loss},
    {.name = NULL},
};
