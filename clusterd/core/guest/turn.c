/*
 * turn.c - only one member of a guest cluster at a time is migrated or reset (G1).
 *
 * That member holds the turn until it has been responsive for a while. If it stays unresponsive, its turn is
 * overdue: migrations of the others then fail instead of waiting (L2), and resets go ahead.
 */
#include "common/units.h"
#include "core/exclusive/exclusive.h"
#include "core/guest/guest.h"
#include "core/guest/hook.h"

#define REST_HEARTBEATS 5
#define REST_MIN_MS     5000
#define REST_MAX_MS     60000
#define OVERDUE_MS      240000

void member_take_turn(const struct apply *a, struct vm *vm)
{
    if (vm_guests_rule(vm) != NULL) {
        vm->turn = (struct vm_turn){.index = a->index,
                                    .awaits_agent = vm->turn.awaits_agent || vm->guest != GUEST_UNKNOWN,
                                    .awaits_check = vm->turn.awaits_check || vm->check.passed_at != 0};
    }
}

bool turn_awaits_guest_agent_reply(const struct vm *vm)
{
    return vm->turn.awaits_agent && (vm->guest != GUEST_ANSWERS || vm->guest_at < vm->changed);
}

static bool turn_awaits_app_check(const struct vm *vm)
{
    return vm->turn.awaits_check && vm->set.check[0] != '\0' &&
           (vm->check.state != CHECK_PASSED || vm->check.index < vm->changed);
}

/* Returns why the other members must still wait for this VM (a static string). Returns NULL if the VM is
 * responsive, or an operator has stopped it. */
static const char *why_member_is_unresponsive(const struct vm *vm)
{
    if (vm->claims == 0 && vm->wanted != WANT_RUNNING) {
        return NULL;
    }
    return vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING ? "is not running"
           : turn_awaits_guest_agent_reply(vm)                ? "has a guest agent that has not answered"
           : turn_awaits_app_check(vm)                        ? "has not passed its application check"
                                                              : NULL;
}

static uint32_t required_responsive_time_ms(const struct vm *vm)
{
    const struct rule *r = vm_guests_rule(vm);
    uint32_t ms = r != NULL ? REST_HEARTBEATS * r->heartbeat_ms : 0;

    return ms < REST_MIN_MS ? REST_MIN_MS : ms > REST_MAX_MS ? REST_MAX_MS : ms;
}

/* ---- the timer ---- */

/* Fills in the timer that ends the VM's turn once it has been responsive for long enough, or else marks
 * the turn as overdue. Returns false if no timer is needed. For a responsive VM, the timer's number
 * changes with each new status report, which restarts the timer. */
static bool get_turn_timer(const struct vm *vm, struct deadline *out)
{
    bool rests = why_member_is_unresponsive(vm) == NULL;
    uint64_t since = vm->guest_at > vm->check.index ? vm->guest_at : vm->check.index;

    since = since > vm->changed ? since : vm->changed;
    *out = (struct deadline){DL_TURN, name_hash(vm->name), rests ? 2 * since : 2 * vm->turn.index + 1,
                             rests ? required_responsive_time_ms(vm) : OVERDUE_MS};
    return vm->turn.index != 0 && (rests ? vm->job == 0 : !vm->turn.overdue && vm->job != vm->turn.index);
}

void turn_list_deadlines(const struct vm *vm, void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    struct deadline timer;

    if (vm->turn.index != 0 && get_turn_timer(vm, &timer)) {
        cb(ctx, &timer);
    }
}

int apply_member_turn_timeout(struct apply *a)
{
    unsigned n;
    struct vm *const *timed = state_subset(a->s, VMS_TIMED, &n);
    struct deadline timer;

    for (unsigned i = 0; i < n; i++) {
        struct vm *vm = timed[i];

        if (get_turn_timer(vm, &timer) && timer.id == a->e->id && timer.n == a->e->index) {
            if (why_member_is_unresponsive(vm) == NULL) {
                vm->turn = (struct vm_turn){.index = 0};
            } else {
                vm->turn.overdue = true;
            }
            return 0;
        }
    }
    return reject(a, RC_REFUSED, "the timer is obsolete, because the guest cluster member has changed since");
}

/* ---- waiting for the turn ---- */

const struct vm *turn_find_member_delaying_reset(const struct vm *vm)
{
    const struct rule *r = vm_guests_rule(vm);

    for (unsigned i = 0; r != NULL && i < r->vms; i++) {
        if (r->vm[i] != vm && r->vm[i]->turn.index != 0 && !r->vm[i]->turn.overdue) {
            return r->vm[i];
        }
    }
    return NULL;
}

/* Returns the other member that holds the turn, or takes it in this round of decisions, or NULL. */
static const struct vm *find_other_member_holding_turn(const struct decide *d, const struct rule *r,
                                                       const struct vm *vm)
{
    for (unsigned i = 0; i < r->vms; i++) {
        if (r->vm[i] != vm && r->vm[i]->turn.index != 0) {
            return r->vm[i];
        }
    }
    for (unsigned i = 0; d->out != NULL && i < d->out->n; i++) {
        const struct event *e = &d->out->e[i];
        bool takes = e->kind == EV_JOB ? e->to != 0 && job_row(e->num)->subject == OF_VM
                                       : e->kind == EV_OP_BEGIN && e->num == OP_RESET;
        const struct vm *other = takes ? state_vm(d->s, e->subject) : NULL;

        if (other != NULL && other != vm && vm_guests_rule(other) == r) {
            return other;
        }
    }
    return NULL;
}

/* G5: a member's turn begins with its hook, or two members could hand their roles to each other. */
static const struct vm *find_other_member_in_hook(const struct decide *d, const struct rule *r,
                                                  const struct vm *vm)
{
    for (unsigned i = 0; i < r->vms; i++) {
        if (r->vm[i] != vm && hook_serves_migration(d, r->vm[i])) {
            return r->vm[i];
        }
    }
    return NULL;
}

bool turn_allows_migration(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct rule *r = vm_guests_rule(vm);
    const struct vm *other;
    const char *state;
    char why[TEXT_SIZE];

    /* Two kinds of member do not wait for their turn: one that has lost access to its disks is already
     * stalled (D8), and one on an exclusive volume must move with that volume (D13). */
    if (r == NULL || d->s->shows_all || (o->flags & EVF_LOSS) != 0 || vm_exclusive(d->s, vm) != NULL) {
        return true;
    }
    other = find_other_member_holding_turn(d, r, vm);
    if (other == NULL) {
        other = o->hook == OP_HOOK_NOT_CALLED ? find_other_member_in_hook(d, r, vm) : NULL;
        if (other != NULL) {
            decide_note(d,
                        "the hook of guest cluster member '%s' must first finish its migration (rule %llu)",
                        other->name, (unsigned long long)r->id);
        }
        return other == NULL;
    }
    state = why_member_is_unresponsive(other);
    if (other->turn.overdue && state != NULL) {
        text_format(why, sizeof why,
                    "guest cluster member '%s' %s since it was migrated or reset; repair or stop that VM, or "
                    "add rule %llu again to stop waiting for it (G1)",
                    other->name, state, (unsigned long long)r->id);
        decide_op_failed(d, o, why);
    } else {
        decide_note(d,
                    "guest cluster member '%s' must first be responsive for %s after its migration or reset "
                    "(rule %llu)",
                    other->name, duration_text(required_responsive_time_ms(other)).text,
                    (unsigned long long)r->id);
    }
    return false;
}
