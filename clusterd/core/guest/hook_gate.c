/* hook_gate.c - decides which jobs wait for the VM's hook, and which operations the hook can refuse (G5). */
#include "core/guest/hook.h"

#include "core/age.h"
#include "core/exclusive/exclusive_move.h"
#include "core/guest/guest.h"
#include "core/placement/impl.h"
#include "core/room/room.h"
#include "core/shutdown/shutdown.h"
#include "core/site/site.h"
#include "core/volume/lost_path.h"

#define LEFT_ALONE_MS 3600000

/* ---- planned work ---- */

static bool has_flag_or_inherits_it(const struct state *s, const struct op *o, uint32_t flag)
{
    while (o != NULL && (o->flags & flag) == 0) {
        o = state_op(s, o->parent);
    }
    return o != NULL;
}

/* The power or the host will be gone at a time that no guest may change. */
static bool has_hard_deadline(const struct state *s, uint32_t node)
{
    const struct op *drain = state_op(s, s->node[node].op);

    if (shutdown_is_active(s)) {
        return s->shutdown.off_ms != 0;
    }
    return drain != NULL && drain->kind == OP_DRAIN && drain->phase != DRAIN_HOST_STAYS;
}

static bool makes_room_for_vm_that_is_down(const struct state *s, const struct vm *vm, const struct op *o)
{
    const struct vm *served = room_owns_op(s, o) ? state_vm(s, vm->room.serves) : NULL;

    return served != NULL && served->claims == 0;
}

/* Whether this VM or another one is out of service until the operation is done. */
static bool is_recovery(const struct state *s, const struct vm *vm, const struct op *o)
{
    const uint32_t node = vm->claim[0].node;

    /* Of the operations that the cluster begins alone, only migrations improve a VM that works. */
    if (o->recovery && (o->kind != OP_LIVE || vm_find_network_without_uplink(s, vm, node) != NULL)) {
        return true;
    }
    return has_flag_or_inherits_it(s, o, EVF_LOSS) || vm_find_volume_lost_on_node(s, vm, node) != NULL ||
           makes_room_for_vm_that_is_down(s, vm, o);
}

static bool is_planned(const struct state *s, const struct vm *vm, const struct op *o)
{
    const bool is_forced_stop = o->kind == OP_STOP && (o->flags & EVF_FORCE) != 0;

    /* A guest that continues at another site would never get `after`. */
    return hook_guest_is_callable(vm) && !is_forced_stop && !vm_is_failing_over(vm) &&
           !has_hard_deadline(s, vm->claim[0].node) && !is_recovery(s, vm, o);
}

static bool has_call_to_make_or_await(const struct vm *vm, const struct op *o)
{
    return o->hook == OP_HOOK_AWAITED || (o->hook == OP_HOOK_NOT_CALLED && vm->set.hook[0] != '\0');
}

bool hook_precedes_job(const struct state *s, const struct vm *vm, const struct op *o, enum job_kind kind)
{
    return hook_is_about_job(kind) && o != NULL && has_call_to_make_or_await(vm, o) && o->kind != OP_ARRIVE &&
           is_planned(s, vm, o);
}

/* ---- refusals ---- */

static bool returns_with_its_group(const struct state *s, const struct op *o)
{
    return op_is_part_of_group_migration(s, o) && state_op(s, o->parent)->from == o->to;
}

bool hook_may_refuse(const struct state *s, const struct vm *vm, const struct op *o)
{
    return vm->set.on_hook_failed == HOOK_REFUSE && is_planned(s, vm, o) && !shutdown_is_active(s) &&
           !has_flag_or_inherits_it(s, o, EVF_OVERRIDE_HOOK) && !returns_with_its_group(s, o);
}

bool hook_refuses(const struct state *s, const struct vm *vm, const struct op *o)
{
    return o->hook == OP_HOOK_FAILED && hook_may_refuse(s, vm, o);
}

bool hook_decide_refusal(struct decide *d, const struct vm *vm, const struct op *o)
{
    char why[TEXT_SIZE];

    if (!hook_refuses(d->s, vm, o)) {
        return false;
    }
    text_format(why, sizeof why, "%s (on_hook_failed=refuse)", o->hook_failure);
    decide_op_end(d, o, OPS_FAILED, why);
    return true;
}

bool hook_blocks_drain(const struct vm *vm, const struct op *drain)
{
    return vm->hook.refused_ms != 0 && vm->hook.refused_in == drain->id;
}

bool hook_has_refused_recently(const struct state *s, const struct vm *vm)
{
    return vm->hook.refused_ms != 0 && vm->set.on_hook_failed == HOOK_REFUSE &&
           age_ms(s, s->time_ms, vm->hook.refused_ms) < LEFT_ALONE_MS;
}

/* ---- the gate ---- */

static bool is_called_in_this_round(const struct decide *d, const struct vm *vm, enum hook_work work)
{
    for (unsigned i = 0; d->out != NULL && i < d->out->n; i++) {
        if (d->out->e[i].kind == EV_HOOK_CALL && d->out->e[i].id == vm->op && d->out->e[i].num == work) {
            return true;
        }
    }
    return false;
}

bool hook_serves_migration(const struct decide *d, const struct vm *vm)
{
    return (hook_is_active(vm) && vm->hook.work == HOOK_MIGRATE) ||
           is_called_in_this_round(d, vm, HOOK_MIGRATE);
}

static enum hook_work work_of(const struct op *o)
{
    return o->kind == OP_STOP || o->kind == OP_SAVE || op_row(o->kind)->restarts ? HOOK_STOP : HOOK_MIGRATE;
}

static void call_hook(struct decide *d, const struct vm *vm, const struct op *o)
{
    struct event *e = decide_emit(d, EV_HOOK_CALL, "the guest prepares for operation %llu (%s)",
                                  (unsigned long long)o->id, op_row(o->kind)->word);

    if (e != NULL) {
        e->id = o->id;
        e->num = work_of(o);
        e->node = vm->claim[0].node;
        text_copy(e->subject, sizeof e->subject, vm->name);
    }
}

/* An earlier `after` comes first, so that the calls alternate. */
static void prepare_guest(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (o->hook == OP_HOOK_AWAITED) {
        decide_note(d, "the hook of VM '%s' is running 'before %s'", vm->name, hook_work_key(vm->hook.work));
    } else if (hook_is_active(vm)) {
        decide_note(d, "the hook of VM '%s' must first run 'after %s'", vm->name,
                    hook_work_key(vm->hook.work));
    } else if (!is_called_in_this_round(d, vm, work_of(o))) {
        call_hook(d, vm, o);
    }
}

static bool has_begun_to_leave(const struct state *s, const struct vm *vm, const struct op *o)
{
    const struct job *j = state_job(s, vm->job);

    return vm->claims != 1 || vm->claim[0].node != o->from || (j != NULL && j->kind != JOB_PROBE);
}

/* D13: the others stay paused until this VM has left their volume. */
static bool volume_has_begun_to_move(const struct state *s, struct vm *const *group, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        const struct op *o = vm_current_migration_op(s, group[i]);

        if (o != NULL && vm_exclusive(s, group[i]) != NULL && has_begun_to_leave(s, group[i], o)) {
            return true;
        }
    }
    return false;
}

/* VMs that must move together prepare together, so that none leaves before all have agreed. */
static bool group_is_preparing(struct decide *d, const struct vm *vm)
{
    struct vm *group[RULE_VMS_MAX];
    const unsigned n = exclusive_list_vms_moving_with(d->s, state_vm(d->s, vm->name), group);
    bool waits = false;

    if (volume_has_begun_to_move(d->s, group, n)) {
        return false;
    }
    for (unsigned i = 0; i < n; i++) {
        const struct op *o = vm_current_migration_op(d->s, group[i]);

        if (o == NULL || group[i]->job != 0 || !decide_ready(d, group[i]->claim[0].node)) {
            continue;
        }
        if (hook_precedes_job(d->s, group[i], o, JOB_MIGRATE)) {
            prepare_guest(d, group[i], o);
            waits = true;
        }
        waits = waits || hook_refuses(d->s, group[i], o);
    }
    return waits;
}

static bool moves_with_others(const struct state *s, const struct vm *vm, enum job_kind kind)
{
    return (kind == JOB_MIGRATE || kind == JOB_SAVE) && vm_current_migration_op(s, vm) != NULL &&
           (vm_exclusive(s, vm) != NULL || place_has_rule(vm, RULE_TOGETHER));
}

bool hook_delays_job(struct decide *d, const struct vm *vm, enum job_kind kind)
{
    const struct op *o = state_op(d->s, vm->op);

    if (d->s->shows_all) { /* a dry run calls nothing */
        return false;
    }
    if (moves_with_others(d->s, vm, kind) && is_planned(d->s, vm, o)) {
        return group_is_preparing(d, vm);
    }
    if (!hook_precedes_job(d->s, vm, o, kind)) {
        return false;
    }
    prepare_guest(d, vm, o);
    return true;
}
