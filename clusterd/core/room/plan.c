/* plan.c - plans room for all VMs that a round of decisions could not place, and describes that plan. */
#include "core/room/room.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/guest/guest.h"
#include "core/load/optimize.h"
#include "core/placement/impl.h"
#include "core/rolling/drill.h"

#define VMS_NAMED 3

/* ---- placement with plans ---- */

static void lift_units(struct decide *d, unsigned first, unsigned end)
{
    for (unsigned i = first; i < end; i++) {
        if (d->unit[i].choice.node != 0) {
            place_lift_unit(d, &d->unit[i]);
        }
    }
}

static void hold_capacity(struct decide *d, unsigned first_step)
{
    unsigned count;
    const struct room_step *step = room_steps(d, &count);

    for (unsigned i = first_step; i < count; i++) {
        if (step[i].to != 0) {
            d->used.held.mib[step[i].to] += (uint64_t)step[i].need.mib;
            d->used.held.cpus[step[i].to] += (uint32_t)step[i].need.cpus;
            d->used.held.vms[step[i].to]++;
        }
    }
}

static unsigned count_steps(const struct decide *d)
{
    unsigned count;

    (void)room_steps(d, &count);
    return count;
}

static void place_in_order(struct decide *d, unsigned first, unsigned end)
{
    for (unsigned i = first; i < end; i++) {
        struct unit *u = &d->unit[i];
        unsigned steps = count_steps(d);

        if (!place_whole_unit(d, i) && u->room_nodes != 0 && room_search_place(d, u)) {
            hold_capacity(d, steps);
        }
        /* Otherwise a VM could be displaced only to leave room for a VM of its own priority. */
        if (i + 1 == end || d->unit[i + 1].displaces_below != u->displaces_below) {
            room_search_improve(d);
        }
    }
}

static void restore_units(struct decide *d, const struct unit *before, unsigned count)
{
    lift_units(d, 0, count);
    for (unsigned i = 0; i < count; i++) {
        d->unit[i] = before[i];
        if (before[i].choice.node != 0) {
            place_put_unit(d, &d->unit[i], before[i].choice.node);
        }
    }
}

void room_place_units(struct decide *d, unsigned count)
{
    struct unit *before;
    unsigned first = 0;

    while (first < count && (d->unit[first].choice.node != 0 || d->unit[first].room_nodes == 0)) {
        first++;
    }
    if (first == count) {
        return;
    }
    before = malloc(count * sizeof *before);
    if (before == NULL) {
        d->rc = RC_NO_MEMORY;
        return;
    }
    memcpy(before, d->unit, count * sizeof *before);
    lift_units(d, first, count);
    place_in_order(d, first, count);
    if (count_steps(d) == 0) {
        restore_units(d, before, count);
    }
    free(before);
}

/* ---- a round of decisions ---- */

/* A host that shuts down has no time for it, and power saving no need. A drill disturbs as few VMs as it can.
 */
static bool drain_may_rearrange(const struct decide *d, const struct vm *vm)
{
    const struct op *drain = decide_node_op(d, vm->claim[0].node, OP_DRAIN);

    return drain != NULL && drain->phase == DRAIN_HOST_STAYS &&
           (drain->flags & (EVF_SLEEP | EVF_LOSS)) == 0 && !drill_owns_op(d->s, drain);
}

/* Returns the nodes where the VM is expected to run if it had room, or none if no plan may serve it. */
static node_set nodes_worth_a_plan(const struct decide *d, const struct vm *vm)
{
    if (vm->op != 0 || vm->room.plans >= ROOM_PLANS_MAX || vm == drill_canary(d->s)) {
        return 0;
    }
    if (vm->claims != 0) {
        return drain_may_rearrange(d, vm) ? d->open : 0;
    }
    if (vm->tries >= DRAIN_TRIES || vm->images.refusal[0] != '\0' || place_back(d, vm, vm->owner, 0) != 0) {
        return 0;
    }
    return place_restart_nodes(d, vm) & ~vm_nodes_without_uplink(d, vm);
}

static void prepare_unit(const struct decide *d, struct unit *u, bool approved)
{
    u->room_nodes = avoid_if_possible(u->nodes, d->unsteady);
    u->displaces_below = PRIO_NONE;
    for (unsigned i = 0; i < u->vms; i++) {
        u->room_nodes &= nodes_worth_a_plan(d, u->vm[i]);
        if (u->vm[i]->claims == 0 && (approved || !room_vm_awaits_its_host(d->s, u->vm[i]))) {
            u->displaces_below = MAX(u->displaces_below, order_applied_priority(d->s, u->vm[i]));
        }
    }
    if (u->room_nodes != 0 && u->down && u->choice.node == 0 &&
        power_find_sleeping_node_for_vm(d, u->vm[0]) != 0) {
        u->room_nodes = 0;
    }
}

static bool any_unit_is_left_out(const struct decide *d)
{
    for (unsigned i = 0; i < d->units; i++) {
        if (d->unit[i].choice.node == 0 && d->unit[i].nodes != 0) {
            return true;
        }
    }
    return false;
}

void room_plan_round(struct decide *d, bool approved)
{
    bool wanted = false;

    if (room_mode(d->s) == OPTIMIZE_OFF || d->s->disarm.index != 0 || d->room_op != NULL || d->rc != 0 ||
        !any_unit_is_left_out(d)) {
        return;
    }
    for (unsigned i = 0; i < d->units; i++) {
        prepare_unit(d, &d->unit[i], approved);
        wanted = wanted || (d->unit[i].choice.node == 0 && d->unit[i].room_nodes != 0);
    }
    if (wanted && room_search_begin(d)) {
        room_search_reset(d, 0, approved ? PRIO_HIGH : room_displaces_below(d->s));
        place_sort_units(d);
        d->steps = 0;
        room_place_units(d, d->units);
    }
}

void room_propose(struct decide *d, const struct state *s, const struct world *w)
{
    decide_init(d, s, w, NULL);
    d->all = true;
    (void)place_plan(d, s->vm, s->vms);
    room_plan_round(d, true);
}

/* The node is joining, or is mounting the VM's volumes. */
static bool node_is_about_to_suit(const struct decide *d, const struct vm *vm, const struct node *n)
{
    const struct place anywhere = {.need_room = false};
    char why[TEXT_SIZE];
    bool soon = false;

    return (d->w->ring & ~place_reachable(d, vm) & place_possible(vm) & NODE_BIT(n->id)) != 0 &&
           !place_fits(d, vm, n->id, &anywhere, &soon, why) && soon;
}

void room_decide_begin(struct decide *d)
{
    unsigned count;
    const struct room_step *step = room_steps(d, &count);
    char why[TEXT_SIZE];
    struct event *e;

    /* The VMs of a node that is being fenced might be more important than those that wait now. */
    if (count == 0 || d->fencing != 0) {
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(d->s, id);

        if (n != NULL && node_is_about_to_suit(d, step->serves, n)) {
            return;
        }
    }
    room_describe_plan(d, why);
    e = decide_emit(d, EV_OP_BEGIN, "%s", why);
    if (e != NULL) {
        e->num = OP_MAKE_ROOM;
        d->rc = room_fill_event(d, e);
    }
}

/* ---- the plan as an event, and as text ---- */

const char *room_action_key(enum room_action action)
{
    static const char *const keys[ROOM_ACTIONS] = {"", "displace", "migrate", "start"};

    return keys[action];
}

int room_fill_event(const struct decide *d, struct event *e)
{
    unsigned count;
    const struct room_step *step = room_steps(d, &count);

    for (unsigned i = 0; i < count; i++) {
        bool is_first = i == 0 || step[i].serves != step[i - 1].serves;

        if ((is_first && event_put(e, "for", step[i].serves->name) != 0) ||
            event_putf(e, room_action_key(step[i].action), "%u %s", step[i].to, step[i].vm->name) != 0) {
            return RC_NO_MEMORY;
        }
    }
    return 0;
}

/* Writes a text such as "4 VMs (a, b, c, …)", and returns the number. */
static unsigned name_vms(const struct decide *d, enum room_action action, char out[TEXT_SIZE])
{
    unsigned count, found = 0;
    const struct room_step *step = room_steps(d, &count);
    char names[TEXT_SIZE] = "";

    for (unsigned i = 0; i < count; i++) {
        size_t len = strlen(names);

        if (step[i].action == action && ++found <= VMS_NAMED + 1) {
            text_format(names + len, sizeof names - len, "%s%.30s", found > 1 ? ", " : "",
                        found <= VMS_NAMED ? step[i].vm->name : "…");
        }
    }
    text_format(out, TEXT_SIZE, "%u VM%s (%s)", found, found == 1 ? "" : "s", names);
    return found;
}

void room_describe_plan(const struct decide *d, char out[TEXT_SIZE])
{
    char migrated[TEXT_SIZE], displaced[TEXT_SIZE], served[TEXT_SIZE];
    bool migrates = name_vms(d, ROOM_MIGRATE, migrated) > 0;
    bool displaces = name_vms(d, ROOM_DISPLACE, displaced) > 0;

    (void)name_vms(d, ROOM_ARRIVE, served);
    if (migrates && displaces) {
        text_format(out, TEXT_SIZE, "migrating %s and shutting down %s makes room for %s", migrated,
                    displaced, served);
    } else {
        text_format(out, TEXT_SIZE, "%s %s makes room for %s", migrates ? "migrating" : "shutting down",
                    migrates ? migrated : displaced, served);
    }
}
