#include "core/explain/outlook.h"

#include <stdlib.h>

#include "core/fence/health.h"
#include "core/fence/verify.h"
#include "core/op/op.h"
#include "core/placement/impl.h"

#define GUESS_FENCE_MS 5000
#define GUESS_START_MS 2000

/* ---- where a VM would go ---- */

static void set_remark_on_ranked_node(const struct decide *d, const struct vm *vm, struct node_rank *r)
{
    text_format(r->remark, sizeof r->remark, "%s",
                vm_claim(vm, r->node) != NULL                    ? "current node"
                : (d->unsteady & NODE_BIT(r->node)) != 0         ? "last resort: the node was lost repeatedly"
                : (place_preferred(vm) & NODE_BIT(r->node)) != 0 ? "preferred owner"
                : vm->owner == r->node                           ? "previous node"
                : r->rating.short_of_memory                      ? "short of memory"
                : r->rating.overloaded                           ? "would be overloaded"
                                                                 : "");
}

static int tolerated_node_failures_if_vm_on_node(const struct state *s, const struct world *w,
                                                 const struct vm *vm, uint32_t node)
{
    struct spare sp;

    return core_spare(s, w, vm, node, &sp) == 0 && sp.vms > 0 ? (int)sp.nodes : -1;
}

unsigned outlook_rank_nodes(const struct state *s, const struct world *w, const struct vm *vm,
                            struct node_rank out[NODES_MAX])
{
    const struct place p = {.need_room = true};
    node_set fit = 0, excluded = 0;
    unsigned n = 0, rank = 0;
    enum place_ground ground;
    char why[TEXT_SIZE];
    struct decide d;
    bool soon;

    decide_init(&d, s, w, NULL);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (vm_claim(vm, id) != NULL) {
            out[n] = (struct node_rank){id, 0, rating_of_node_for_vm(&d, vm, id), -1, ""};
            set_remark_on_ranked_node(&d, vm, &out[n++]);
        } else if (s->node[id].id != 0) {
            *(place_fits(&d, vm, id, &p, &soon, why) ? &fit : &excluded) |= NODE_BIT(id);
        }
    }
    while (fit != 0) {
        uint32_t id = place_best(&d, fit, place_preferred(vm), vm, &ground);

        out[n] = (struct node_rank){id, ++rank, rating_of_node_for_vm(&d, vm, id), -1, ""};
        set_remark_on_ranked_node(&d, vm, &out[n++]);
        fit &= ~NODE_BIT(id);
    }
    for (; excluded != 0; excluded &= excluded - 1) {
        uint32_t id = node_set_first(excluded);

        (void)place_fits(&d, vm, id, &p, &soon, why);
        out[n] = (struct node_rank){id, 0, rating_of_node_for_vm(&d, vm, id), -1, ""};
        text_format(out[n++].remark, TEXT_SIZE, "excluded: %.370s", why);
    }
    decide_fini(&d);
    for (unsigned i = 0; i < n; i++) {
        if (out[i].rank != 0 ? out[i].rank <= RANKS_WITH_SPARE : vm_claim(vm, out[i].node) != NULL) {
            out[i].spare_nodes =
                tolerated_node_failures_if_vm_on_node(s, w, out[i].rank != 0 ? vm : NULL, out[i].node);
        }
    }
    return n;
}

/* ---- if a node were lost ---- */

/* Fencing still tries these levels first. */
static uint32_t failing_levels_before_working_one(const struct state *s, uint32_t node)
{
    const struct fence_device *f;
    uint32_t count = 0, last_level = 0;

    for (uint32_t i = 0; (f = fence_device_after(s, node, i)) != NULL; i++) {
        if (fence_level_works(s, node, f->level)) {
            break;
        }
        count += f->level != last_level && fence_find_unverified_in_level(s, node, f->level) == NULL;
        last_level = f->level;
    }
    return count;
}

uint32_t outlook_estimate_power_off_ms(const struct state *s, const struct node *n)
{
    uint32_t ms = n->pace.fence_ms; /* of its last loss, which may have been a drill */

    for (uint32_t id = 1; id <= NODES_MAX && ms == 0;
         id++) { /* else use another node's time: BMCs tend to be alike */
        ms = s->node[id].id != 0 ? s->node[id].pace.fence_ms : 0;
    }
    return ms != 0 ? ms : GUESS_FENCE_MS;
}

uint32_t outlook_estimate_fence_ms(const struct state *s, const struct node *n)
{
    if (!fence_node_has_working_power_level(s, n->id)) {
        return n->armed_ms != 0 ? core_takeover_ms(s, n) : FENCE_NEVER;
    }
    return failing_levels_before_working_one(s, n->id) * DEAD_DEVICE_MS + outlook_estimate_power_off_ms(s, n);
}

uint32_t outlook_estimate_start_ms(const struct node *lost, const struct vm *vm)
{
    uint32_t guess_ms = lost->drill.passed_ms != 0 ? lost->drill.times.restart_ms : GUESS_START_MS;

    return vm != NULL && vm->pace.start_ms != 0 ? vm->pace.start_ms : guess_ms;
}

/* Simulates how long VMs wait to start after a failover. A node starts starts_per_node VMs at a time, and
 * a volume allows a limited number of starts in each BOOT_MS interval. */
struct queues {
    uint64_t work_ms[NODES_MAX + 1];
    unsigned starts[NODES_MAX + 1];
    unsigned *on_volume; /* owned; starts so far on each volume, indexed like s->volume */
};

static uint64_t queue_start_and_estimate_delay_ms(const struct state *s, struct queues *q,
                                                  const struct vm *vm, uint32_t node,
                                                  uint32_t start_duration_ms)
{
    uint32_t slots = s->opt.starts_per_node;
    uint64_t ms =
        q->starts[node] < slots ? 0 : q->work_ms[node] / q->starts[node] * (q->starts[node] / slots);

    q->work_ms[node] += start_duration_ms;
    q->starts[node]++;
    for (unsigned i = 0; i < s->volumes; i++) {
        uint32_t most = order_volume_start_limit(s, s->volume[i]);
        uint64_t turn_ms = most != 0 && vm_uses_volume(vm, s->volume[i])
                               ? (uint64_t)(q->on_volume[i]++ / most) * BOOT_MS
                               : 0;

        ms = turn_ms > ms ? turn_ms : ms;
    }
    return ms;
}

/* The VMs of the node, and what core_forecast_restarts() says about them; `from` is 0 if it says nothing. */
struct lost_vms {
    uint32_t node;
    struct restart_forecast *forecast; /* owned */
    unsigned n;
};

static void keep_forecast(void *ctx, const struct restart_forecast *f)
{
    struct lost_vms *lost = ctx;

    for (unsigned i = 0; i < lost->n && f->from == lost->node; i++) {
        if (lost->forecast[i].vm == f->vm) {
            lost->forecast[i] = *f;
        }
    }
}

static int collect_lost_vms(const struct state *s, const struct world *w, struct lost_vms *lost)
{
    lost->forecast = calloc(s->vms + 1, sizeof *lost->forecast);
    if (lost->forecast == NULL) {
        return RC_NO_MEMORY;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        if (vm_claim(s->vm[i], lost->node) != NULL) {
            lost->forecast[lost->n++].vm = s->vm[i];
        }
    }
    return core_forecast_restarts(s, w, keep_forecast, lost);
}

static bool stays_down(const struct restart_forecast *f)
{
    return f->from != 0 && f->to == 0 && !f->no_other_node;
}

static void predict_failover(struct decide *d, struct queues *q, const struct node *lost,
                             uint32_t earliest_start_ms, const struct restart_forecast *forecast,
                             struct vm_failover *f)
{
    const struct place p = {.need_room = true};
    uint32_t start_ms = outlook_estimate_start_ms(lost, f->vm);
    uint64_t ms;
    bool soon = false;

    if (stays_down(forecast)) {
        text_format(f->why, sizeof f->why, "no node can take the VM; %s", forecast->why);
        return;
    }
    if (f->vm->unit == 0) {
        decide_vm(d, f->vm);
        text_copy(f->why, sizeof f->why, d->note);
        return;
    }
    f->to = place_of(d, f->vm, &p, &soon, f->why);
    if (f->to == 0 &&
        forecast->to != 0) { /* its exclusive volume moves, or it starts without pending changes */
        f->to = forecast->to;
        text_format(f->why, sizeof f->why, "node '%s' can start the VM as it runs now",
                    decide_node_name(d, f->to));
    }
    if (f->to != 0) {
        ms =
            earliest_start_ms + queue_start_and_estimate_delay_ms(d->s, q, f->vm, f->to, start_ms) + start_ms;
        f->down_ms = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
        f->measured = f->vm->pace.start_ms != 0;
    }
}

static void simulate_node_loss(struct state *s, struct world *w, struct node *n)
{
    const struct event e = {.kind = EV_NODE_DOWN, .node = n->id, .time_ms = s->time_ms};
    struct applied applied = {0};
    struct apply a = {s, &e, ++s->index, &applied};

    w->present &= ~NODE_BIT(n->id);
    w->ring &= ~NODE_BIT(n->id);
    state_touch_begin(s);
    state_touch(s, NULL);
    node_lose(&a, n, NODE_UNCLEAN);
    node_down(&a, n, true);
    state_touch_end(s);
}

int outlook_predict_node_failover(struct state *scratch_state, const struct world *w, uint32_t node,
                                  uint32_t earliest_start_ms,
                                  void (*cb)(void *ctx, const struct vm_failover *f), void *ctx)
{
    struct queues q = {.on_volume = calloc(scratch_state->volumes + 1, sizeof *q.on_volume)};
    struct vm **restarting = malloc((scratch_state->vms + 1) * sizeof(struct vm *));
    struct lost_vms lost = {.node = node};
    bool failed = restarting == NULL || q.on_volume == NULL || collect_lost_vms(scratch_state, w, &lost) != 0;
    struct world after = *w;
    struct decide d;
    unsigned n = 0;

    simulate_node_loss(scratch_state, &after, &scratch_state->node[node]);
    for (unsigned i = 0; i < lost.n && !failed; i++) {
        struct vm *vm = lost.forecast[i].vm;

        if (!stays_down(&lost.forecast[i])) {
            vm->lacks |= vm->readiness.reporters[FINDING_UNFIT_HOST];
            restarting[n++] = vm;
        }
    }
    decide_init(&d, scratch_state, &after, NULL);
    d.all = true;
    (void)place_plan(&d, restarting, n);
    d.rc = failed ? RC_NO_MEMORY : d.rc;
    /* In start order. The last pass takes the VMs that were not placed. */
    for (unsigned unit = 1; unit <= d.units + 1 && d.rc == 0; unit++) {
        for (unsigned i = 0; i < lost.n; i++) {
            struct vm_failover f = {.vm = lost.forecast[i].vm};

            if (f.vm->unit == (unit <= d.units ? unit : 0)) {
                predict_failover(&d, &q, &scratch_state->node[node], earliest_start_ms, &lost.forecast[i],
                                 &f);
                cb(ctx, &f);
            }
        }
    }
    decide_fini(&d);
    free(restarting);
    free(lost.forecast);
    free(q.on_volume);
    return d.rc;
}
