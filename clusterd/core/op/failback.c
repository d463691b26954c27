/*
 * failback.c - returns VMs to the node that a drain or a crash took them from (REQ-F5). resume.c begins the
 * operation.
 */
#include "core/guest/guest.h"
#include "core/exclusive/exclusive.h"
#include "core/op/op.h"
#include "core/placement/impl.h"
#include "core/rolling/rolling.h"

#include <string.h>

#define PENDING_FAILBACK_LEVEL 11
#define NAMES_SIZE             280 /* for the VMs that the operation's error names */

/* ---- what the VMs remember ---- */

bool failback_has_vms(const struct state *s, const struct node *n)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->home == n->id) {
            return true;
        }
    }
    return false;
}

bool failback_is_pending(const struct state *s, const struct node *n)
{
    const struct op *o = state_op(s, n->op);

    return s->level >= PENDING_FAILBACK_LEVEL && (n->home_later || (o != NULL && o->kind == OP_RESUME)) &&
           failback_has_vms(s, n);
}

void failback_record_lost_node(const struct state *s, struct vm *vm, uint32_t node)
{
    const struct node *earlier = state_node(s, vm->lost_from);

    /* If the VM's refuge fails too, the VM still belongs on the first node. */
    if (!LEGACY_BELOW(s, 10) && vm->claims == 0 && (earlier == NULL || earlier->state == NODE_ONLINE)) {
        vm->lost_from = node;
    }
}

static bool returns_after_crash(const struct vm *vm, const struct node *n)
{
    return vm->lost_from == n->id && vm->owner != n->id;
}

bool failback_has_crashed_vms(const struct state *s, const struct node *n)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (returns_after_crash(s->vm[i], n)) {
            return true;
        }
    }
    return false;
}

void failback_include_crashed_vms(struct state *s, const struct node *n)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (returns_after_crash(s->vm[i], n)) {
            s->vm[i]->home = n->id;
            s->vm[i]->lost_from = 0;
        }
    }
}

void failback_give_up_vm(const struct state *s, struct vm *vm, const struct op *resume)
{
    if (!LEGACY_BELOW(s, 10)) {
        vm->left_by_failback = resume->id;
    } else {
        vm->home = 0;
    }
}

/* ---- one VM ---- */

const struct op *failback_of_vm(const struct decide *d, const struct vm *vm)
{
    const struct op *resume = vm->home != vm->owner ? decide_node_op(d, vm->home, OP_RESUME) : NULL;

    return resume != NULL && vm->left_by_failback != resume->id ? resume : NULL;
}

const char *failback_obstacle(const struct decide *d, const struct vm *vm)
{
    if (vm->claims == 0) {
        return NULL;
    }
    if (vm_preferred_move_kind(d, vm) == OP_NONE) {
        return why_vm_cannot_leave_node(d, vm);
    }
    if (vm_exclusive(d->s, vm) != NULL) {
        return "the VM stays with its exclusive volume (D5); clusterctl vm migrate moves both";
    }
    if ((member_nodes_with_no_more_members_than(vm, vm->claim[0].node) & NODE_BIT(vm->home)) == 0) {
        return "the original node has more members of the VM's guest cluster than its current node";
    }
    return NULL;
}

bool failback_op_is_refusal(const struct state *s, const struct op *o)
{
    const struct op *parent = o->to == 0 && o->state == OPS_QUEUED ? state_op(s, o->parent) : NULL;

    return parent != NULL && parent->kind == OP_RESUME;
}

bool failback_fails_blocked_migration(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct op *parent = o->state == OPS_QUEUED && !o->cancel ? state_op(d->s, o->parent) : NULL;
    const char *obstacle;

    if (parent == NULL || parent->kind != OP_RESUME) {
        return false;
    }
    obstacle = o->to == 0 ? o->why : vm->home != 0 ? failback_obstacle(d, vm) : NULL;
    if (obstacle != NULL) {
        decide_op_failed(d, o, obstacle);
    }
    return obstacle != NULL;
}

/* Whether a VM has its place on another node, but has not begun to migrate there. */
static bool any_vm_is_about_to_leave(const struct decide *d, uint32_t node)
{
    unsigned n;
    struct vm *const *on = state_on(d->s, node, &n);

    for (unsigned i = 0; i < n; i++) {
        if (on[i]->claims == 1 && on[i]->claim[0].node == node && place_occupied(on[i]) != NODE_BIT(node)) {
            return true;
        }
    }
    return false;
}

static bool fits_on_original_node(const struct decide *d, const struct vm *vm, bool *soon,
                                  char why[TEXT_SIZE])
{
    const struct place p = {.need_room = vm->claims != 0};

    if (vm->plan == vm->home) {
        return true;
    }
    if (place_is_deferred(d, vm)) {
        return place_of(d, vm, &p, soon, why) != 0;
    }
    if (!place_fits(d, vm, vm->home, &p, soon, why)) {
        *soon = *soon || (p.need_room && any_vm_is_about_to_leave(d, vm->home));
        return false;
    }
    text_format(why, TEXT_SIZE, "the other VMs of its together rule cannot return with it");
    return vm->unit == 0 || d->unit[vm->unit - 1].vms == 1;
}

/* A VM that cannot return gets an operation too, which reports the reason. That operation has no target,
 * because a target would reserve capacity that the other VMs need. */
static void begin_migration(struct decide *d, const struct vm *vm, const struct op *resume,
                            const char *refusal)
{
    bool is_quick = vm_preferred_move_kind(d, vm) == OP_QUICK && vm_moves_saved(d->s, vm);
    char why[TEXT_SIZE] = "failback to the VM's original node";

    if (refusal != NULL) {
        text_format(why, sizeof why, "cannot fail back to node '%s': %.400s",
                    decide_node_name(d, resume->node), refusal);
    } else {
        place_take(d, vm, resume->node);
    }
    (void)decide_emit_begin(d, vm, is_quick ? OP_QUICK : OP_LIVE, resume->id, vm->claim[0].node,
                            refusal == NULL ? resume->node : 0, why);
}

void failback_vm(struct decide *d, const struct vm *vm, const struct op *resume)
{
    const char *obstacle = failback_obstacle(d, vm);
    char why[TEXT_SIZE], text[TEXT_SIZE];
    bool soon = false, fits = fits_on_original_node(d, vm, &soon, why);

    if (!fits) {
        decide_note(d, "the VM should fail back to node '%s', but %s", decide_node_name(d, resume->node),
                    why);
        if (soon) {
            return;
        }
    }
    if (vm->claims != 0) {
        begin_migration(d, vm, resume, obstacle != NULL || fits ? obstacle : why);
    } else if (fits) {
        decide_emit_assign(
            d, vm, resume->node, resume->id,
            "failback to the original node; the VM is stopped, so only its owner node changes");
    } else {
        text_format(text, sizeof text, "failback skipped, so the VM stays on its current node: %.400s", why);
        decide_emit_assign(d, vm, vm->owner, resume->id, text);
    }
}

/* ---- all VMs of a node ---- */

void failback_decide_deferred_start(struct decide *d, const struct node *n)
{
    struct event *e;

    if (!n->home_later || n->mode != MODE_ACTIVE || n->op != 0 || !d->w->quiet || !decide_ready(d, n->id) ||
        !failback_has_vms(d->s, n)) {
        return;
    }
    /* An update or drill would time out waiting for the failback. A cluster shutdown would make it fail. */
    if (rolling_running_op(d->s) != NULL || d->s->shutdown.phase != SHUTDOWN_NONE) {
        d->nodes_wait = true;
        return;
    }
    e = decide_emit(d, EV_OP_BEGIN,
                    "quiet hours have begun, so the VMs drained from node '%s' now fail back (quiet_hours)",
                    n->name);
    if (e != NULL) {
        e->num = OP_RESUME;
        e->node = n->id;
    }
}

/* Whether the VM cannot fail back now, so that the operation must not wait for it (L2). */
static bool is_left(const struct decide *d, const struct vm *vm, const struct op *resume)
{
    if (vm_state_stays_unresolved(vm) || (vm_comes_back(vm) && vm_cannot_start_now(d, vm))) {
        return true;
    }
    return vm->op == 0 && (vm->left_by_failback == resume->id || vm_unheard(d, vm) != 0);
}

static void append_name(char names[NAMES_SIZE], const char *name)
{
    size_t len = strlen(names);

    if (len + strlen(name) + sizeof ", '', ..." <= NAMES_SIZE) {
        text_format(names + len, NAMES_SIZE - len, "%s'%s'", len > 0 ? ", " : "", name);
    } else if (names[len - 1] != '.') {
        text_format(names + len, NAMES_SIZE - len, ", ...");
    }
}

void failback_decide_end(struct decide *d, const struct op *resume)
{
    const char *node = decide_node_name(d, resume->node);
    char names[NAMES_SIZE] = "", why[TEXT_SIZE];
    unsigned left = 0;

    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (vm->home != resume->node || (vm->owner == resume->node && vm->op == 0)) {
            continue;
        }
        if (!is_left(d, vm, resume)) {
            return;
        }
        append_name(names, vm->name);
        left++;
    }
    if (left == 0) {
        decide_op_end(d, resume, OPS_DONE, "all VMs that could fail back have returned to the node");
        return;
    }
    text_format(
        why, sizeof why,
        "%u VM%s did not return to node '%s': %s; to try again: clusterctl node resume %s --failback now",
        left, left == 1 ? "" : "s", node, names, node);
    decide_op_end(d, resume, OPS_FAILED, why);
}
