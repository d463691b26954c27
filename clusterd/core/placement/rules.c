/* rules.c - what the rules of placement say: who is apart, who together, which nodes may have a VM. */
#include <string.h>

#include "core/guest/guest.h"
#include "core/op/op.h"
#include "core/placement/impl.h"

unsigned place_group(struct vm *vm, struct vm *out[RULE_VMS_MAX])
{
    unsigned n = 1;

    out[0] = vm;
    for (unsigned at = 0; at < n; at++) {
        for (unsigned i = 0; i < out[at]->rules; i++) {
            const struct rule *r = out[at]->rule[i];

            for (unsigned k = 0; r->kind == RULE_TOGETHER && k < r->vms; k++) {
                unsigned have = 0;

                while (have < n && out[have] != r->vm[k]) {
                    have++;
                }
                if (have == n && n < RULE_VMS_MAX) {
                    out[n++] = r->vm[k];
                }
            }
        }
    }
    return n;
}

bool place_has_rule(const struct vm *vm, enum rule_kind kind)
{
    for (unsigned i = 0; i < vm->rules; i++) {
        if (vm->rule[i]->kind == kind) {
            return true;
        }
    }
    return false;
}

node_set place_possible(const struct vm *vm)
{
    node_set set = ~(node_set)0;

    for (unsigned i = 0; i < vm->rules; i++) {
        if (vm->rule[i]->kind == RULE_OWNERS && vm->rule[i]->possible != 0) {
            set &= vm->rule[i]->possible;
        }
    }
    return set;
}

node_set place_preferred(const struct vm *vm)
{
    node_set set = 0;

    for (unsigned i = 0; i < vm->rules; i++) {
        set |= vm->rule[i]->preferred;
    }
    return set;
}

node_set place_occupied(const struct vm *vm)
{
    return (vm->unit != 0 ? vm_claim_set(vm) : vm->reserved_on) | (vm->plan != 0 ? NODE_BIT(vm->plan) : 0);
}

uint32_t place_held_on(const struct vm *vm)
{
    return vm->room_planned_on != 0 ? vm->room_planned_on : vm->held_on;
}

static node_set occupied_or_held(const struct vm *vm)
{
    return place_occupied(vm) | (place_held_on(vm) != 0 ? NODE_BIT(place_held_on(vm)) : 0);
}

/* A move that has not begun, or has only resumed its VM so far, and may go elsewhere than where its place is:
 * nobody said where to. */
static bool may_be_placed_anew(const struct state *s, const struct vm *vm, const struct op *o)
{
    bool begins = o->state == OPS_QUEUED || (vm->job == 0 && o->tries == 0 && vm->saved.tag == 0 &&
                                             vm->claims == 1 && vm->claim[0].node == o->from);

    return op_row(o->kind)->moves && begins && (o->to == 0 || !op_has_fixed_target(s, o));
}

node_set place_bound_for(const struct state *s, const struct vm *vm)
{
    const struct op *o = vm->op ? state_op(s, vm->op) : NULL;

    if (vm->plan != 0) {
        return NODE_BIT(vm->plan);
    }
    if (place_held_on(vm) != 0) {
        return NODE_BIT(place_held_on(vm));
    }
    if (o != NULL && (may_be_placed_anew(s, vm, o) || o->kind == OP_STOP)) {
        return 0;
    }
    if (vm->claims > 0 && o != NULL && o->to != 0 && (vm->reserved_on & NODE_BIT(o->to)) != 0) {
        return NODE_BIT(o->to);
    }
    return vm_claim_set(vm); /* one that only has its place may still get another */
}

node_set place_kept_apart(const struct vm *vm)
{
    node_set set = 0;

    for (unsigned i = 0; i < vm->rules; i++) {
        const struct rule *r = vm->rule[i];

        for (unsigned k = 0; k < r->vms; k++) {
            set |= rule_separates(r, vm, r->vm[k]) ? occupied_or_held(r->vm[k]) : 0;
        }
    }
    return set;
}

/* The VM of an apart rule that is in the way on the node, or NULL. */
static const struct vm *in_the_way(const struct vm *vm, uint32_t node, const struct rule **rule)
{
    for (unsigned i = 0; i < vm->rules; i++) {
        const struct rule *r = vm->rule[i];

        for (unsigned k = 0; k < r->vms; k++) {
            if ((occupied_or_held(r->vm[k]) & NODE_BIT(node)) != 0 && rule_separates(r, vm, r->vm[k])) {
                *rule = r;
                return r->vm[k];
            }
        }
    }
    return NULL;
}

bool place_may_go_alone(const struct vm *vm)
{
    return vm->ended && vm->claims == 0;
}

/* The rules may have changed since the joint move began, so that its first VM is in another group now. */
static bool moves_with_group(const struct state *s, const struct vm *vm, struct vm *const *group, unsigned n)
{
    const struct op *part = state_op(s, vm->op);

    for (unsigned i = 0; i < n && op_is_part_of_group_migration(s, part); i++) {
        if (LEGACY_BELOW(s, 7) || strcmp(group[i]->name, state_op(s, part->parent)->subject) == 0) {
            return true;
        }
    }
    return false;
}

const struct vm *place_held_elsewhere(const struct state *s, const struct vm *vm, uint32_t node)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n;

    if (!place_has_rule(vm, RULE_TOGETHER)) {
        return NULL;
    }
    n = place_group((struct vm *)(uintptr_t)vm, group);
    if (moves_with_group(s, vm, group, n)) {
        return NULL;
    }
    for (unsigned i = 1; i < n; i++) {
        node_set bound = place_bound_for(s, group[i]);

        if ((vm->unit == 0 || group[i]->unit != vm->unit) && bound != 0 && (bound & NODE_BIT(node)) == 0) {
            return group[i];
        }
    }
    return NULL;
}

void place_append_partner(const struct state *s, const struct vm *partner, char why[TEXT_SIZE])
{
    const uint32_t node = node_set_first(place_bound_for(s, partner));

    text_append(why, TEXT_SIZE, "VM '%s', which is %s node '%s'", partner->name,
                vm_claim(partner, node) != NULL ? "on" : "assigned to", s->node[node].name);
}

bool place_rules_bar(const struct state *s, const struct vm *vm, uint32_t node, bool alone, char *why)
{
    const struct rule *r = NULL;
    const struct vm *other;

    if (vm->shared != 0 && shared_disk_has_conflict(s, vm, why)) {
        return true;
    }
    if (vm->rules == 0) {
        return false;
    }
    if ((place_possible(vm) & NODE_BIT(node)) == 0) {
        if (why != NULL) {
            text_format(why, TEXT_SIZE, "an owners rule does not allow the VM on this node");
        }
        return true;
    }
    other = in_the_way(vm, node, &r);
    if (other != NULL) {
        if (why != NULL) {
            text_format(why, TEXT_SIZE, "rule %llu keeps the VM apart from VM '%s', which is on this node%s",
                        (unsigned long long)r->id, other->name,
                        r->kind == RULE_GUESTS ? " and reserves the same LUN (G2)" : "");
        }
        return true;
    }
    other = alone || place_may_go_alone(vm) ? NULL : place_held_elsewhere(s, vm, node);
    if (other != NULL && why != NULL) {
        text_copy(why, TEXT_SIZE, "a rule keeps the VM together with ");
        place_append_partner(s, other, why);
    }
    return other != NULL;
}
