#include "core/explain/failover.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/placement/impl.h"

#define ROUNDS_MAX 18 /* a displaced VM can displace others in the next round */

struct vm_fate {
    struct vm_failover failover; /* `from` is 0 unless the VM's node is lost */
    /* What core_forecast_joint_loss() says. It knows the obstacles that a real start only runs into. */
    uint32_t forecast_to;
    bool forecast_down, excluded;
    /* The VM's node after the current round, if `moves` is set. */
    bool moves;
    uint32_t node;
};

struct simulation {
    struct state *s;
    struct world w;
    const struct failover_listener *listener;
    struct vm_fate *fate;    /* owned; indexed like s->vm */
    struct vm **movable;     /* owned */
    struct restart *restart; /* owned; the lost VMs that restart, in order */
    unsigned restarts;
    uint64_t round_ms; /* when the current round begins */
    bool approved;     /* an operator has stepped in */
};

static struct vm_fate *fate_of(const struct simulation *sim, const struct vm *vm)
{
    return &sim->fate[state_vm_position(sim->s, vm->name)];
}

static void keep_forecast(void *ctx, const struct restart_forecast *f)
{
    struct vm_fate *fate = fate_of(ctx, f->vm);

    fate->forecast_to = f->to;
    fate->forecast_down = f->to == 0 && !f->no_other_node;
    if (fate->forecast_down) {
        text_format(fate->failover.why, TEXT_SIZE, "no node can take the VM; %s", f->why);
    }
}

uint32_t failover_node_of(const struct state *s, const struct vm *vm)
{
    uint32_t where = vm->claims != 0 ? vm_where(s, vm) : 0;

    return where == 0 && vm->claims != 0 ? vm->claim[0].node : where;
}

static void mark_lost_vms(struct simulation *sim, node_set nodes)
{
    struct decide d;

    decide_init(&d, sim->s, &sim->w, NULL);
    d.forecasts_loss = true;
    for (unsigned i = 0; i < sim->s->vms; i++) {
        struct vm *vm = sim->s->vm[i];
        struct vm_fate *fate = &sim->fate[i];
        uint32_t node = failover_node_of(sim->s, vm);

        fate->failover.vm = vm;
        fate->failover.from = node != 0 && (nodes & NODE_BIT(node)) != 0 ? node : 0;
        fate->excluded =
            fate->forecast_down && (vm->next != NULL || (place_restart_nodes(&d, vm) & ~nodes) == 0);
        vm->lacks |= fate->failover.from != 0 ? vm->readiness.reporters[FINDING_UNFIT_HOST] : 0;
    }
    decide_fini(&d);
}

static void lose_nodes(struct simulation *sim, node_set nodes)
{
    struct state *s = sim->s;
    const struct event e = {.kind = EV_NODE_DOWN, .time_ms = s->time_ms};
    struct applied applied = {0};
    struct apply a = {s, &e, ++s->index, &applied};

    sim->w.present &= ~nodes;
    sim->w.ring &= ~nodes;
    state_touch_begin(s);
    state_touch(s, NULL);
    if (room_running_op(s) != NULL) {
        op_finish(&a, state_op(s, room_running_op(s)->id), OPS_CANCELLED, "");
    }
    for (; nodes != 0; nodes &= nodes - 1) {
        node_lose(&a, &s->node[node_set_first(nodes)], NODE_UNCLEAN);
        node_down(&a, &s->node[node_set_first(nodes)], true);
    }
    state_touch_end(s);
}

/* ---- one round of placement ---- */

static void record_restart(struct simulation *sim, struct vm_fate *fate, uint32_t node, uint32_t delay_ms)
{
    struct vm_failover *f = &fate->failover;

    f->to = node;
    sim->restart[sim->restarts++] =
        (struct restart){.vm = f->vm,
                         .from = f->from,
                         .to = node,
                         .earliest_ms = sim->listener->first_start_ms[f->from] + sim->round_ms + delay_ms};
}

/* Returns where a VM of a lost node starts automatically in this round, or 0. */
static uint32_t predict_restart(struct simulation *sim, const struct decide *d, struct vm_fate *fate)
{
    const struct place p = {.need_room = true};
    struct vm_failover *f = &fate->failover;
    char why[TEXT_SIZE];
    bool soon = false;
    uint32_t node = place_of(d, f->vm, &p, &soon, why), delay_ms = 0;

    if (f->vm->room_planned_on != 0) {
        node = f->vm->room_planned_on;
        delay_ms = room_ready_ms(d, node);
        text_format(why, sizeof why, "room is made on node '%s'", decide_node_name(d, node));
    } else if (node == 0 && fate->forecast_to != 0 &&
               (f->vm->next != NULL || d->unit[f->vm->unit - 1].nodes == 0)) {
        node = fate->forecast_to; /* its exclusive volume moves, or it starts without pending changes */
        text_format(why, sizeof why, "node '%s' can start the VM as it runs now", decide_node_name(d, node));
    }
    if (node != 0 || !fate->forecast_down) {
        text_copy(f->why, sizeof f->why, why);
    }
    if (node != 0) {
        record_restart(sim, fate, node, delay_ms);
    }
    return node;
}

static void predict_start(struct simulation *sim, const struct decide *d, struct vm *vm)
{
    struct vm_fate *fate = fate_of(sim, vm);

    if (!sim->approved && fate->failover.from != 0 && fate->failover.to == 0) {
        fate->node = predict_restart(sim, d, fate);
    } else {
        fate->node = vm->plan;
        if (vm->plan != 0 && (vm->room.displaced_in != 0 || sim->approved)) {
            sim->listener->step(sim->listener->ctx,
                                &(struct room_step){.action = ROOM_ARRIVE, .vm = vm, .to = vm->plan},
                                sim->approved);
        }
    }
    fate->moves = fate->node != 0;
}

static void note_why_unplaced_vms_wait(struct simulation *sim, struct decide *d)
{
    for (struct vm_fate *fate = sim->fate; fate < sim->fate + sim->s->vms; fate++) {
        if (fate->failover.from == 0 || fate->forecast_down || fate->failover.vm->unit != 0) {
            continue;
        }
        if (fate->failover.vm->claims != 0 && fate->forecast_to != 0) {
            text_copy(fate->failover.why, TEXT_SIZE, "the VM's migration would fail, so it starts again");
            record_restart(sim, fate, fate->forecast_to, 0);
        } else {
            decide_vm(d, fate->failover.vm);
            text_copy(fate->failover.why, TEXT_SIZE, d->note);
        }
    }
}

static void predict_steps(struct simulation *sim, const struct decide *d)
{
    unsigned count;
    const struct room_step *step = room_steps(d, &count);
    uint32_t longest_ms = 0;

    for (unsigned i = 0; i < count; i++) {
        struct vm_fate *fate = fate_of(sim, step[i].vm);

        fate->moves = true;
        fate->node = step[i].to;
        longest_ms = MAX(longest_ms, room_ready_ms(d, step[i].to));
        sim->listener->step(sim->listener->ctx, &step[i], sim->approved);
    }
    sim->round_ms += longest_ms;
}

/* Gives the VMs their nodes, as if all jobs had succeeded. Returns whether any VM has moved. */
static bool move_vms(struct simulation *sim)
{
    bool moved = false;

    for (struct vm_fate *fate = sim->fate; fate < sim->fate + sim->s->vms; fate++) {
        struct vm *vm = fate->failover.vm;

        if (fate->moves) {
            vm->claims = fate->node != 0;
            vm->claim[0] = (struct claim){.node = fate->node, .index = sim->s->index, .obs = OBS_RUNNING};
            vm->owner = fate->node != 0 ? fate->node : vm->owner;
            vm->room.displaced_in = fate->node == 0 ? sim->s->index : 0;
            vm->op = 0;
            moved = true;
        }
        fate->moves = false;
    }
    state_account(sim->s);
    return moved;
}

static int simulate_round(struct simulation *sim, unsigned round, bool approves)
{
    struct decide d;
    unsigned n = 0;

    for (unsigned i = 0; i < sim->s->vms; i++) {
        if (sim->s->vm[i]->claims == 0 && !sim->fate[i].excluded) {
            sim->movable[n++] = sim->s->vm[i];
        }
    }
    decide_init(&d, sim->s, &sim->w, NULL);
    d.all = true;
    (void)place_plan(&d, sim->movable, n);
    room_plan_round(&d, approves);
    for (unsigned i = 0; i < d.units && d.rc == 0; i++) {
        for (unsigned k = 0; k < d.unit[i].vms; k++) {
            if (d.unit[i].vm[k]->claims == 0) {
                predict_start(sim, &d, d.unit[i].vm[k]);
            }
        }
    }
    if (round == 0) {
        note_why_unplaced_vms_wait(sim, &d);
    }
    predict_steps(sim, &d);
    decide_fini(&d);
    return d.rc;
}

/* With make_room=ask, the operator approves a plan whenever nothing more happens automatically. */
static int simulate(struct simulation *sim, node_set nodes)
{
    bool can_approve = room_mode(sim->s) == OPTIMIZE_ASK && !sim->listener->unattended, approves = false;
    int rc = core_forecast_joint_loss(sim->s, &sim->w, nodes, keep_forecast, sim);

    mark_lost_vms(sim, nodes);
    lose_nodes(sim, nodes);
    for (unsigned round = 0; round < ROUNDS_MAX && rc == 0; round++) {
        bool moved;

        rc = simulate_round(sim, round, approves);
        moved = move_vms(sim);
        if (room_mode(sim->s) == OPTIMIZE_OFF || (!moved && (approves || !can_approve))) {
            break;
        }
        approves = !moved;
        sim->approved |= approves;
    }
    return rc;
}

int failover_predict(struct state *scratch, const struct world *w, node_set nodes,
                     const struct failover_listener *listener)
{
    struct simulation sim = {.s = scratch, .w = *w, .listener = listener};
    int rc = RC_NO_MEMORY;

    sim.fate = calloc(scratch->vms + 1, sizeof *sim.fate);
    sim.movable = calloc(scratch->vms + 1, sizeof(struct vm *));
    sim.restart = calloc(scratch->vms + 1, sizeof *sim.restart);
    if (sim.fate != NULL && sim.movable != NULL && sim.restart != NULL) {
        rc = simulate(&sim, nodes);
    }
    rc = rc != 0 ? rc : forecast_time_restarts(scratch, nodes, sim.restart, sim.restarts);
    for (unsigned i = 0; i < sim.restarts && rc == 0; i++) {
        struct vm_failover *f = &fate_of(&sim, sim.restart[i].vm)->failover;

        f->times = sim.restart[i].times;
        listener->vm(listener->ctx, f);
    }
    for (int priority = PRIO_HIGH; priority >= PRIO_NONE && rc == 0; priority--) {
        for (unsigned i = 0; i < scratch->vms; i++) {
            const struct vm_failover *f = &sim.fate[i].failover;

            if (f->from != 0 && f->to == 0 && (int)f->vm->set.priority == priority) {
                listener->vm(listener->ctx, f);
            }
        }
    }
    free(sim.fate);
    free(sim.movable);
    free(sim.restart);
    return rc;
}
