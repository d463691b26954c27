#include "core/explain/forecast.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/exclusive/exclusive.h"
#include "core/explain/failover.h"
#include "core/explain/outlook.h"
#include "core/fence/health.h"
#include "core/node/isolation.h"
#include "core/node/losses.h"
#include "core/node/zone.h"
#include "core/placement/placement.h"
#include "core/volume/host_storage.h"

#define PLAYED_VMS_MAX 1000 /* for forecast_each_crash(): copies of a VM, over all crashes that it plays */

/* Whether something with this label is among `nodes`. A label without nodes is a third place. */
static bool is_located_at(const struct state *s, const char *zone, node_set nodes)
{
    return (zone_nodes(s, zone) & nodes) != 0;
}

/* The nodes whose zones' volumes and witness are lost to the other nodes. */
static node_set lost_places(struct failure failure)
{
    return failure.kind == FAILURE_CRASH ? 0 : failure.nodes;
}

/* ---- the nodes ---- */

static bool isolated_side_takes_over(const struct forecast_basis *b, node_set failed)
{
    return b->takeover_side != 0 && (b->takeover_side & failed) == 0 && (b->w->present & failed) != 0;
}

struct incident_facts forecast_node_facts(const struct forecast_basis *b, uint32_t node)
{
    struct incident_facts f = b->cluster;

    incident_read_state(b->s, &b->s->node[node], &f);
    f.lacks_vote = (f.present_nodes & NODE_BIT(node)) == 0;
    f.isolated_side_takes_over = isolated_side_takes_over(b, NODE_BIT(node));
    f.disk_ms = b->disk_ms[node];
    return f;
}

static struct group_facts read_group_facts(const struct forecast_basis *b, struct failure failure)
{
    const struct state *s = b->s;
    struct split_forecast split;
    struct group_facts group = {
        .voters = (unsigned)__builtin_popcountll(b->cluster.present_nodes & failure.nodes),
        .is_split = failure.kind == FAILURE_SPLIT,
        .reaches_fence_devices = failure.kind == FAILURE_CRASH,
        .others_reach_witness = !is_located_at(s, zone_of_witness(s), lost_places(failure))};

    if (!group.is_split) {
        return group;
    }
    group.reaches_witness = !is_located_at(s, zone_of_witness(s), ~failure.nodes);
    for (unsigned i = 0; i < s->volumes; i++) {
        group.loses_volume |= is_located_at(s, s->volume[i]->zone, ~failure.nodes);
    }
    group.is_left_running = split_forecast(s, b->w, failure.nodes, &split) && split.keeps;
    return group;
}

static bool all_have_power_fence(const struct state *s, node_set nodes)
{
    while (nodes != 0 && fence_node_has_working_power_level(s, node_set_first(nodes))) {
        nodes &= nodes - 1;
    }
    return nodes == 0;
}

static node_set nodes_in_state(const struct state *s, enum node_state state)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        nodes |= s->node[id].id != 0 && s->node[id].state == state ? NODE_BIT(id) : 0;
    }
    return nodes;
}

/* The watchdog's time runs meanwhile, so only the fence devices are delayed. */
static uint32_t outage_grace_ms(const struct state *s, node_set failed)
{
    const node_set online = nodes_in_state(s, NODE_ONLINE);

    return losses_suggest_outage((unsigned)__builtin_popcountll(online & failed),
                                 (unsigned)__builtin_popcountll(online))
               ? s->opt.outage_grace_ms
               : 0;
}

/* The failure as one node sees it. That node need not be among the failed ones. */
static struct group_outcome forecast_node(const struct forecast_basis *b, struct failure failure,
                                          struct group_facts group, uint32_t node)
{
    struct incident_facts f = forecast_node_facts(b, node);

    f.isolated_side_takes_over = isolated_side_takes_over(b, failure.nodes);
    f.storage_needs_host = (storage_nodes_with_tolerance(b->s, 0) & failure.nodes) != 0;
    f.has_qnetd = f.has_qnetd && all_have_power_fence(b->s, failure.nodes & b->w->present); /* A11 */
    f.fence_ms += f.fence_ms != INCIDENT_NEVER ? outage_grace_ms(b->s, failure.nodes) : 0;
    if (group.is_split && !group.is_left_running && (failure.nodes & NODE_BIT(node)) != 0) {
        group.is_left_running = isolation_fencing_would_only_stop_vms(b->s, b->w, failure.nodes, node);
    }
    return incident_forecast_group(&f, &group);
}

static enum down_cause cause_of(const struct incident_outcome *o)
{
    static const enum down_cause causes[EFFECTS] = {[EFFECT_DOWN_WITHOUT_QUORUM] = DOWN_LOSES_QUORUM,
                                                    [EFFECT_DOWN_PAUSED] = DOWN_DISARMED,
                                                    [EFFECT_DOWN_UNFENCED] = DOWN_UNFENCED,
                                                    [EFFECT_STORAGE_STOPS] = DOWN_STORAGE};

    return causes[o->effect];
}

static bool restarts(const struct incident_outcome *o)
{
    return o->start_ms != 0;
}

static uint32_t first_start_ms(const struct incident_outcome *o)
{
    return restarts(o) ? o->after_ms - o->start_ms : 0;
}

static void add_failed_node(struct failure_forecast *out, const struct group_outcome *o, bool is_first)
{
    if (is_first || (restarts(&out->own) && (!restarts(&o->own) || o->own.after_ms > out->own.after_ms))) {
        out->own = o->own;
        out->cause = cause_of(&o->own);
    }
    out->keeps_quorum &= o->keeps_quorum;
    out->needs_fence_devices |= o->needs_fence_devices;
    out->detection_ms = MAX(out->detection_ms, o->detection_ms);
    out->fence_ms = MAX(out->fence_ms, o->fence_ms);
}

void forecast_nodes(const struct forecast_basis *b, struct failure failure, struct failure_forecast *out)
{
    const struct group_facts group = read_group_facts(b, failure);
    const node_set off = nodes_in_state(b->s, NODE_OFFLINE), online = nodes_in_state(b->s, NODE_ONLINE);
    const node_set failing = avoid_if_possible(failure.nodes, off);

    *out = (struct failure_forecast){.keeps_quorum = true};
    for (node_set left = failing; left != 0; left &= left - 1) {
        const struct group_outcome o = forecast_node(b, failure, group, node_set_first(left));

        out->of_node[node_set_first(left)] = o.own;
        add_failed_node(out, &o, left == failing);
    }
    for (node_set left = out->keeps_quorum ? 0 : online & ~failure.nodes; left != 0; left &= left - 1) {
        const struct group_outcome o = forecast_node(b, failure, group, node_set_first(left));

        out->of_node[node_set_first(left)] = o.others;
        out->others = incident_stops_vms(&out->others) ? out->others : o.others;
    }
    if (!b->quorate) {
        *out = (struct failure_forecast){.cause = DOWN_NO_QUORUM,
                                         .own = {.effect = EFFECT_DOWN_WITHOUT_QUORUM},
                                         .detection_ms = out->detection_ms,
                                         .fence_ms = out->fence_ms};
    }
}

/* ---- one VM ---- */

struct forecaster {
    const struct forecast_basis *b;
    const struct forecast_listener *listener;
    struct failure failure;
    const struct incident_outcome *of_node;
    bool *displaced; /* indexed like s->vm; NULL: no plan was played */
};

static bool uses_volume_at(const struct state *s, const struct vm *vm, node_set nodes)
{
    for (unsigned i = 0; i < vm->disks && nodes != 0; i++) {
        const struct volume *volume = vm_volume(s, vm->disk[i]);

        if (volume != NULL && is_located_at(s, volume->zone, nodes)) {
            return true;
        }
    }
    return false;
}

static void judge_running_vm(const struct forecaster *c, struct vm_forecast *f)
{
    const bool is_isolated = (c->failure.nodes & NODE_BIT(f->from)) != 0;
    const node_set unreachable = is_isolated ? ~c->failure.nodes : lost_places(c->failure);

    if (incident_stops_vms(&c->of_node[f->from])) {
        f->outcome = VM_IS_STOPPED;
    } else {
        f->outcome = uses_volume_at(c->b->s, f->vm, unreachable) ? VM_HANGS : VM_KEEPS_RUNNING;
    }
}

/* Sets the outcome of a VM whose placement is known. */
static void report_vm(const struct forecaster *c, struct vm_forecast f)
{
    const struct incident_outcome *node = &c->of_node[f.from];
    const struct restart_times times = f.times;

    f.outcome = VM_STAYS_DOWN;
    f.cause = cause_of(node);
    f.times = (struct restart_times){0};
    if (!c->b->quorate) {
        f.outcome = VM_OUTCOME_UNKNOWN;
        f.cause = DOWN_NO_QUORUM;
    } else if (f.cause != DOWN_NO_CAUSE) {
        /* The node is not recovered. */
    } else if (c->displaced != NULL && c->displaced[state_vm_position(c->b->s, f.vm->name)]) {
        f.cause = DOWN_DISPLACED;
        f.candidate = 0;
    } else if (!restarts(node)) {
        judge_running_vm(c, &f);
    } else if (f.candidate == 0) {
        f.cause = vm_comes_back(f.vm) ? DOWN_NO_NODE : DOWN_UNPROTECTED;
    } else {
        f.outcome = VM_RESTARTS;
        f.times = times;
    }
    f.start_ms = outlook_estimate_start_ms(&c->b->s->node[f.from], f.vm);
    f.measured = f.vm->pace.start_ms != 0;
    c->listener->vm(c->listener->ctx, &f);
}

/* ---- the placement ---- */

static void assume_takeover(struct state *scratch, struct world *w, node_set side)
{
    w->present = w->ring = side;
    for (node_set left = side; left != 0; left &= left - 1) {
        struct node *n = &scratch->node[node_set_first(left)];

        n->state = NODE_ONLINE;
        n->patience = PATIENCE_NONE;
        n->inventory_term = scratch->term;
    }
    /* K9: these nodes would have reported the loss of a volume. */
    for (unsigned i = 0; i < scratch->volumes; i++) {
        struct volume *volume = scratch->volume[i];

        if (volume->online != 0 && !volume_is_exclusive(volume)) {
            volume->online |= side;
            volume->id.unverified &= ~side;
        }
    }
}

/* Returns a copy of the state in which the failure's VMs can be placed, or NULL if memory runs out. */
static struct state *prepare_scratch(const struct forecast_basis *b, struct failure failure, struct world *w)
{
    struct buf encoded = BUF_INIT;
    struct state *scratch;

    state_encode(b->s, &encoded);
    scratch = encoded.failed ? NULL : state_decode(encoded.data, encoded.len, NULL);
    buf_fini(&encoded);
    if (scratch == NULL) {
        return NULL;
    }
    *w = *b->w;
    scratch->shows_all = true;
    scratch->disarm.index = 0;
    if (isolated_side_takes_over(b, failure.nodes)) {
        assume_takeover(scratch, w, b->takeover_side);
    }
    for (unsigned i = 0; i < scratch->volumes; i++) {
        if (is_located_at(scratch, scratch->volume[i]->zone, lost_places(failure))) {
            scratch->volume[i]->online = 0;
        }
    }
    return scratch;
}

static void report_failover(void *ctx, const struct vm_failover *f)
{
    const struct forecaster *c = ctx;

    report_vm(c, (struct vm_forecast){.vm = state_vm(c->b->s, f->vm->name),
                                      .from = f->from,
                                      .candidate = f->to,
                                      .why = f->why,
                                      .times = f->times});
}

static void report_step(void *ctx, const struct room_step *step, bool needs_approval)
{
    const struct forecaster *c = ctx;

    if (c->displaced == NULL) {
        return;
    }
    if (!needs_approval) {
        c->displaced[state_vm_position(c->b->s, step->vm->name)] = step->to == 0;
    }
    if (c->listener->step != NULL) {
        c->listener->step(c->listener->ctx, step, needs_approval);
    }
}

/* Places and reports the VMs of `placed`, which are failed nodes. */
static int play_recovery(struct forecaster *c, node_set placed)
{
    struct world w;
    struct state *scratch = prepare_scratch(c->b, c->failure, &w);
    struct failover_listener listener = {
        .vm = report_failover, .step = report_step, .ctx = c, .unattended = c->listener->step == NULL};
    int rc;

    if (scratch == NULL) {
        return RC_NO_MEMORY;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        listener.first_start_ms[id] = first_start_ms(&c->of_node[id]);
    }
    w.present &= placed | ~c->failure.nodes;
    w.ring &= placed | ~c->failure.nodes;
    rc = failover_predict(scratch, &w, placed, &listener);
    state_free(scratch);
    return rc;
}

static void report_unplaced_vms(const struct forecaster *c, node_set nodes)
{
    for (unsigned i = 0; i < c->b->s->vms; i++) {
        struct vm *vm = c->b->s->vm[i];
        const uint32_t node = failover_node_of(c->b->s, vm);

        if (node != 0 && (nodes & NODE_BIT(node)) != 0) {
            report_vm(c, (struct vm_forecast){.vm = vm, .from = node, .why = ""});
        }
    }
}

int forecast_failure(const struct forecast_basis *b, struct failure failure,
                     const struct forecast_listener *listener, struct failure_forecast *out)
{
    struct forecaster c = {.b = b, .listener = listener, .failure = failure, .of_node = out->of_node};
    node_set placed = 0;
    int rc = 0;

    forecast_nodes(b, failure, out);
    for (node_set left = failure.nodes; left != 0; left &= left - 1) {
        placed |= restarts(&out->of_node[node_set_first(left)]) ? NODE_BIT(node_set_first(left)) : 0;
    }
    if (placed != 0) {
        c.displaced = calloc(b->s->vms + 1, sizeof *c.displaced);
        rc = c.displaced != NULL ? play_recovery(&c, placed) : RC_NO_MEMORY;
    } else if (out->cause == DOWN_UNFENCED || out->cause == DOWN_DISARMED) {
        placed = failure.nodes; /* only for the candidates, which an operator can make use of */
        rc = play_recovery(&c, placed);
    }
    if (rc == 0) {
        report_unplaced_vms(&c, failure.nodes & ~placed);
        report_unplaced_vms(&c, ~failure.nodes);
    }
    free(c.displaced);
    return rc;
}

/* ---- each crash ---- */

struct crash_estimate {
    struct forecaster forecaster;
    /* The restarts of one node's VMs, which are reported together. NULL if no times are needed. */
    struct restart *restart;
    unsigned restarts;
    int rc;
};

static void time_and_report_restarts(struct crash_estimate *e)
{
    const struct state *s = e->forecaster.b->s;

    if (e->restarts > 0 && e->rc == 0) {
        e->rc = forecast_time_restarts(s, NODE_BIT(e->restart[0].from), e->restart, e->restarts);
    }
    for (const struct restart *r = e->restart; r < e->restart + e->restarts && e->rc == 0; r++) {
        report_vm(&e->forecaster, (struct vm_forecast){.vm = state_vm(s, r->vm->name),
                                                       .from = r->from,
                                                       .candidate = r->to,
                                                       .why = "",
                                                       .times = r->times});
    }
    e->restarts = 0;
}

static void report_restart(void *ctx, const struct restart_forecast *f)
{
    struct crash_estimate *e = ctx;
    const struct forecaster *c = &e->forecaster;
    struct vm *vm = c->b->takeover_side != 0 ? state_vm(c->b->s, f->vm->name) : f->vm;

    if ((c->failure.nodes & NODE_BIT(f->from)) == 0) {
        return;
    }
    if (e->restart == NULL || f->to == 0) {
        report_vm(c, (struct vm_forecast){.vm = vm,
                                          .from = f->from,
                                          .candidate = f->to,
                                          .no_other_node = f->no_other_node,
                                          .why = f->why});
        return;
    }
    if (e->restarts > 0 && e->restart[0].from != f->from) {
        time_and_report_restarts(e);
    }
    e->restart[e->restarts++] = (struct restart){
        .vm = vm, .from = f->from, .to = f->to, .earliest_ms = first_start_ms(&c->of_node[f->from])};
}

/* Uses the placement of spare.c, which needs no copy of the state for each node. */
static int place_vms_of_each_node(struct crash_estimate *e)
{
    const struct forecast_basis *b = e->forecaster.b;
    struct state *scratch;
    struct world w;
    int rc;

    if (b->takeover_side == 0) {
        return core_forecast_restarts(b->s, b->w, report_restart, e);
    }
    scratch = prepare_scratch(b, e->forecaster.failure, &w);
    rc = scratch != NULL ? core_forecast_restarts(scratch, &w, report_restart, e) : RC_NO_MEMORY;
    state_free(scratch);
    return rc;
}

static int estimate_crashes(const struct forecast_basis *b, node_set nodes,
                            const struct forecast_listener *listener)
{
    struct incident_outcome of_node[NODES_MAX + 1] = {0};
    struct crash_estimate e = {.forecaster = {b, listener, {FAILURE_CRASH, nodes}, of_node, NULL}};
    int rc;

    if (listener->needs_times && (e.restart = calloc(b->s->vms + 1, sizeof *e.restart)) == NULL) {
        return RC_NO_MEMORY;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct failure crash = {FAILURE_CRASH, NODE_BIT(id)};

        if (b->s->node[id].id != 0) {
            of_node[id] = forecast_node(b, crash, read_group_facts(b, crash), id).own;
        }
    }
    rc = place_vms_of_each_node(&e);
    if (e.restart != NULL) {
        time_and_report_restarts(&e);
    }
    free(e.restart);
    return rc != 0 ? rc : e.rc;
}

static void note_node_that_lacks_room(void *ctx, const struct vm_forecast *f)
{
    *(node_set *)ctx |= f->cause == DOWN_NO_NODE && !f->no_other_node ? NODE_BIT(f->from) : 0;
}

/* With make_room=auto, a second plan can start a VM that the estimate leaves down. Returns the nodes whose
 * crash is therefore played in full. */
static node_set crashes_to_play(const struct forecast_basis *b)
{
    node_set nodes = 0;

    if (room_mode(b->s) == OPTIMIZE_AUTO && b->s->vms <= PLAYED_VMS_MAX) {
        (void)estimate_crashes(b, ~b->takeover_side,
                               &(struct forecast_listener){.vm = note_node_that_lacks_room, .ctx = &nodes});
    }
    return (unsigned)__builtin_popcountll(nodes) * b->s->vms <= PLAYED_VMS_MAX ? nodes : 0;
}

static void forward_protected_vm(void *ctx, const struct vm_forecast *f)
{
    const struct forecaster *c = ctx;

    if (c->failure.nodes == NODE_BIT(f->from) && vm_comes_back(f->vm)) {
        c->listener->vm(c->listener->ctx, f);
    }
}

int forecast_each_crash(const struct forecast_basis *b, const struct forecast_listener *listener)
{
    node_set played;
    int rc;

    if (!b->quorate) {
        return 0;
    }
    played = crashes_to_play(b);
    rc = estimate_crashes(b, ~b->takeover_side & ~played, listener);
    for (; played != 0 && rc == 0; played &= played - 1) {
        struct forecaster c = {.listener = listener,
                               .failure = {FAILURE_CRASH, NODE_BIT(node_set_first(played))}};
        struct failure_forecast unused;

        rc = forecast_failure(b, c.failure,
                              &(struct forecast_listener){.vm = forward_protected_vm, .ctx = &c}, &unused);
    }
    return rc;
}
