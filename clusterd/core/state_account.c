/*
 * state_account.c - what is derived from the state: what is spoken for on each node, who is where, who waits,
 * and whom core_decide has to look at. It follows what an entry has touched.
 */
#include "core/op/op.h"
#include "core/op/stop_order.h"
#include "core/op/storage_firmware.h"
#include "core/placement/impl.h"
#include "core/vm/images.h"
#include "core/vm/processor.h"
#include "core/state_edit.h"
#include "core/vm/last_run.h"
#include "core/vm/xml_facts.h"

#include <stdlib.h>
#include <string.h>

/* ---- what is spoken for ---- */

uint64_t node_memory_mib(const struct state *s, const struct node *n)
{
    return n->memory_mib > s->opt.memory_reserve_mib ? n->memory_mib - s->opt.memory_reserve_mib : 0;
}

uint64_t node_idle_huge_mib(const struct node *n, uint64_t huge_mib)
{
    return n->hugepages_mib > huge_mib ? n->hugepages_mib - huge_mib : 0;
}

uint64_t vm_huge_mib(const struct vm *vm)
{
    return xml_uses_huge_pages(vm->xml, vm->parse_xml) ? vm->memory_mib : 0;
}

uint32_t node_vcpus(const struct state *s, const struct node *n)
{
    uint64_t cpus = n->cpus > s->opt.cpu_reserve ? n->cpus - s->opt.cpu_reserve : 0;

    if (LEGACY_BELOW(s, 2) || s->opt.cpu_overcommit_percent == 0) {
        return UINT32_MAX;
    }
    cpus = cpus * s->opt.cpu_overcommit_percent / 100;
    return cpus < UINT32_MAX ? (uint32_t)cpus : UINT32_MAX;
}

uint64_t node_memory_used_mib(const struct state *s, uint32_t node)
{
    return s->used.mib[node];
}

uint32_t node_vcpus_used(const struct state *s, uint32_t node)
{
    return s->used.cpus[node];
}

/*
 * Where it is, and where it is bound: a quick migration's target is spoken for while the source still saves.
 * What waits for its turn has its place too: a whole set is placed before it is moved.
 */
static node_set reserves_on(const struct vm *vm, const struct op *o)
{
    node_set set = vm_claim_set(vm);

    if (o != NULL && o->to != 0 && o->state < OPS_DONE &&
        (op_row(o->kind)->moves || op_row(o->kind)->starts)) {
        set |= NODE_BIT(o->to);
    }
    if (o != NULL && o->kind == OP_STORAGE && (o->phase & FIRMWARE_SAVED) != 0) {
        set |= NODE_BIT(o->from); /* it is restored there */
    }
    return set;
}

static uint32_t holds_on(const struct vm *vm)
{
    return vm->room.action != ROOM_NONE ? vm->room.to : 0;
}

static void hold(struct held_capacity *held, const struct vm *vm, int sign)
{
    if (vm->held_on != 0) {
        held->mib[vm->held_on] += (uint64_t)(sign * (int64_t)vm->reserved_mib);
        held->cpus[vm->held_on] += (uint32_t)(sign * (int64_t)vm->reserved_cpus);
        held->vms[vm->held_on] += (uint32_t)sign;
    }
}

static void spend(struct state *s, const struct vm *vm, bool back)
{
    for (node_set left = vm->reserved_on; left != 0; left &= left - 1) {
        unsigned id = (unsigned)__builtin_ctzll(left) + 1;

        s->used.mib[id] += back ? -vm->reserved_mib : vm->reserved_mib;
        s->used.huge_mib[id] += back ? -vm->reserved_huge_mib : vm->reserved_huge_mib;
        s->used.cpus[id] += back ? -vm->reserved_cpus : vm->reserved_cpus;
        s->used.vms[id] = back ? s->used.vms[id] - 1 : s->used.vms[id] + 1;
    }
    hold(&s->used.held, vm, back ? -1 : 1);
}

void state_account_gone(struct state *s, const struct vm *vm)
{
    spend(s, vm, true);
    s->touches = s->looks = 0;
    s->touched_all = s->lists_invalid = true; /* all is derived anew when the entry has been applied */
}

void state_account_vm(struct state *s, struct vm *vm)
{
    const struct op *o = vm->op ? state_op(s, vm->op) : NULL;
    node_set before = vm->reserved_on;
    uint64_t mib = vm->reserved_mib, huge_mib = vm->reserved_huge_mib;
    uint32_t cpus = vm->reserved_cpus;

    spend(s, vm, true);
    vm->parse_xml = !LEGACY_BELOW(s, 9);
    vm->reserved_on = reserves_on(vm, o);
    vm->reserved_mib = vm->memory_mib + s->opt.vm_overhead_mib;
    vm->reserved_huge_mib = vm_huge_mib(vm);
    vm->reserved_cpus = vm->cpus;
    s->room += vm->held_on != holds_on(vm);
    vm->held_on = holds_on(vm);
    vm->has_backing_files = images_record_has_backing_files(vm);
    vm->directories = images_directory_filter(vm);
    spend(s, vm, false);
    vm->queued = o != NULL && o->kind == OP_START && o->state == OPS_QUEUED && vm->claims == 0 ? o->to : 0;
    s->room += vm->queued != 0; /* whom it gives way to is looked at */
    vm->stuck = 0;
    s->room += vm->planned; /* its place is taken now, or free again */
    vm->planned = false;
    /* Where it leaves there is room; where it comes, those that rules keep together with it may follow. */
    s->room += (before & ~vm->reserved_on) != 0 || (before != vm->reserved_on && vm->rules > 0);
    s->room += vm->reserved_mib < mib || vm->reserved_cpus < cpus; /* it was made smaller */
    s->room += vm->reserved_huge_mib != huge_mib;
    /* An incoming VM can overfill its node, so that a queued start must go elsewhere (H1). */
    s->look_all |= before != vm->reserved_on && o != NULL && o->kind == OP_ARRIVE;
    s->look_all |= before != 0 && (vm->reserved_mib > mib || vm->reserved_cpus > cpus ||
                                   vm->reserved_huge_mib != huge_mib); /* and so can one that grows */
    s->room += s->opt.make_room != OPTIMIZE_OFF && vm->op == 0; /* a plan might migrate or displace it now */
    /* Whether it is to run as well, or not any more, is the others' matter too. */
    s->room += place_has_rule(vm, RULE_TOGETHER);
}

/* ---- lists ---- */

static unsigned subsets_of(const struct state *s, const struct vm *vm)
{
    bool timed = vm->wait || vm->copy != NULL || (vm->op != 0 && vm->set.start_after[0] != '\0') ||
                 vm->turn.index != 0 || vm->hook.step != HOOK_IDLE || vm->room.awaited_host != 0 ||
                 vm->luns.loss.node != 0 || (vm->op != 0 && stop_order_holds_op(state_op(s, vm->op)));
    bool shares = vm->shared != 0 || (vm->next != NULL && vm->next->shared != 0);
    bool unsealed = vm->claims == 0 && vm->op == 0 && vm->wanted != WANT_RUNNING && vm->images.learned &&
                    (!vm->images.sealed || vm->images.launches != 0);

    return (timed ? 1U << VMS_TIMED : 0) | (vm->targets > 0 ? 1U << VMS_TARGETS : 0) |
           (vm->replica != NULL && vm->replica->asked != 0 ? 1U << VMS_ASKED : 0) |
           (unsealed ? 1U << VMS_UNSEALED : 0) | (shares ? 1U << VMS_SHARING : 0) |
           (last_run_has_released_disk(vm) ? 1U << VMS_RELEASED : 0);
}

static void list_add(struct state *s, struct vm_list *list, struct vm *vm)
{
    if (!s->lists_invalid &&
        list_insert((void ***)(void *)&list->vm, list->n, offsetof(struct vm, name), vm) == 0) {
        list->n++;
    } else {
        s->lists_invalid = true;
    }
}

/* Adds the VM to its lists. Returns the nodes whose lists it has left: see prune_lists(). */
static node_set list_vm(struct state *s, struct vm *vm)
{
    node_set on = vm_claim_set(vm) | vm->unseen, gone = vm->on & ~on;
    unsigned subsets = subsets_of(s, vm);

    for (node_set left = on & ~vm->on; left != 0; left &= left - 1) {
        list_add(s, &s->on[node_set_first(left)], vm);
    }
    for (unsigned i = 0; i < VM_SUBSETS && subsets != vm->subsets && !s->lists_invalid; i++) {
        if ((subsets & ~vm->subsets & 1U << i) != 0) {
            list_add(s, &s->subset[i], vm);
        } else if ((vm->subsets & ~subsets & 1U << i) != 0) {
            list_drop((void **)s->subset[i].vm, s->subset[i].n--, vm);
        }
    }
    vm->on = on;
    vm->subsets = subsets;
    return gone;
}

/* One pass per node, because one inventory can take thousands of new VMs off its list. */
static void prune_lists(struct state *s, node_set nodes)
{
    for (; nodes != 0 && !s->lists_invalid; nodes &= nodes - 1) {
        uint32_t id = node_set_first(nodes);
        struct vm_list *list = &s->on[id];
        unsigned kept = 0;

        for (unsigned i = 0; i < list->n; i++) {
            if ((list->vm[i]->on & NODE_BIT(id)) != 0) {
                list->vm[kept++] = list->vm[i];
            }
        }
        list->n = kept;
    }
}

static void clear_lists(struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        s->on[id].n = 0;
    }
    for (unsigned i = 0; i < VM_SUBSETS; i++) {
        s->subset[i].n = 0;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        s->vm[i]->on = 0;
        s->vm[i]->subsets = 0;
    }
    s->lists_invalid = false;
}

static struct vm *const *list_or_all(const struct state *s, const struct vm_list *list, unsigned *n)
{
    *n = s->lists_invalid ? s->vms : list->n;
    return s->lists_invalid ? s->vm : list->vm;
}

struct vm *const *state_on(const struct state *s, uint32_t node, unsigned *n)
{
    return list_or_all(s, &s->on[node], n);
}

struct vm *const *state_subset(const struct state *s, enum vm_subset which, unsigned *n)
{
    return list_or_all(s, &s->subset[which], n);
}

void state_look_at(struct state *s, struct vm *vm, bool wanted)
{
    if (wanted && !vm->looked_at) {
        if (list_insert((void ***)(void *)&s->look, s->looks, offsetof(struct vm, name), vm) != 0) {
            s->look_all = true;
            return;
        }
        s->looks++;
    } else if (!wanted && vm->looked_at) {
        list_drop((void **)s->look, s->looks--, vm);
    }
    vm->looked_at = wanted;
    vm->start_ticket = 0;
}

/* A rule may bar queued starts from the nodes that this VM has entered or left. */
static void look_at_queued_rule_members(struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->rules; i++) {
        for (unsigned k = 0; k < vm->rule[i]->vms; k++) {
            if (vm->rule[i]->vm[k]->start_ticket != 0) {
                state_look_at(s, vm->rule[i]->vm[k], true);
            }
        }
    }
}

/* ---- after an entry ---- */

static void account_cluster(struct state *s)
{
    s->all_touched = s->index;
    s->look_all = true;
    s->room++;
    processors_update_compatibility(s);
}

static bool is_node_op(const struct op *o)
{
    return o->state < OPS_DONE && op_row(o->kind)->subject != OF_VM && !op_is_scheduled(o);
}

void state_account(struct state *s)
{
    node_set gone = 0;

    if (s->lists_invalid) {
        clear_lists(s);
    }
    s->looks = 0;
    for (unsigned i = 0; i < s->vms; i++) {
        state_account_vm(s, s->vm[i]);
        gone |= list_vm(s, s->vm[i]);
        s->vm[i]->looked_at = false;
    }
    prune_lists(s, gone);
    order_inherit_priorities(s);
    account_cluster(s);
    s->node_ops = s->scheduled = s->ended = 0;
    for (unsigned i = 0; i < s->ops; i++) {
        s->ended += s->op[i].state >= OPS_DONE;
        s->node_ops += is_node_op(&s->op[i]);
        s->scheduled += op_is_scheduled(&s->op[i]);
    }
}

bool state_accounts(const struct state *s)
{
    struct usage u = {.mib = {0}};
    unsigned ended = 0, node_ops = 0;

    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->reserved_on != reserves_on(vm, vm->op ? state_op(s, vm->op) : NULL) ||
            vm->on != (vm_claim_set(vm) | vm->unseen) || vm->subsets != subsets_of(s, vm) ||
            vm->held_on != holds_on(vm) || vm->has_backing_files != images_record_has_backing_files(vm) ||
            vm->directories != images_directory_filter(vm) || order_is_outdated(vm)) {
            return false;
        }
        hold(&u.held, vm, 1);
        for (node_set left = vm->reserved_on; left != 0; left &= left - 1) {
            u.mib[__builtin_ctzll(left) + 1] += vm->memory_mib + s->opt.vm_overhead_mib;
            u.huge_mib[__builtin_ctzll(left) + 1] += vm_huge_mib(vm);
            u.cpus[__builtin_ctzll(left) + 1] += vm->cpus;
            u.vms[__builtin_ctzll(left) + 1]++;
        }
    }
    for (unsigned i = 0; i < s->ops; i++) {
        ended += s->op[i].state >= OPS_DONE;
        node_ops += is_node_op(&s->op[i]);
    }
    return ended == s->ended && node_ops == s->node_ops && memcmp(&u, &s->used, sizeof u) == 0;
}

void state_touch(struct state *s, struct vm *vm)
{
    if (vm != NULL && vm->touched == s->index) {
        return;
    }
    if (vm != NULL && s->touches < s->touched_cap) {
        vm->touched = s->index;
        s->touched[s->touches++] = vm;
        return;
    }
    if (vm != NULL) {
        unsigned cap = s->touched_cap ? 2 * s->touched_cap : 16;
        struct vm **grown = realloc(s->touched, cap * sizeof *grown);

        if (grown != NULL) {
            s->touched = grown;
            s->touched_cap = cap;
            state_touch(s, vm);
            return;
        }
    }
    s->touched_all = true;
}

void state_touch_cluster(struct state *s)
{
    s->touched_cluster = true;
    s->touched_all = s->touched_all || LEGACY_BELOW(s, 7); /* definitions_settle() ran on all VMs */
}

bool state_all_touched_since(const struct state *s, uint64_t index)
{
    return s->all_touched > index;
}

bool vm_is_touched_since(const struct vm *vm, uint64_t index)
{
    return vm->touched > index;
}

void state_touch_begin(struct state *s)
{
    s->touches = 0;
    s->touched_all = s->touched_cluster = false;
}

void state_touch_end(struct state *s)
{
    node_set gone = 0;
    bool order_changed = false;

    if (s->touched_all) {
        state_account(s);
        return;
    }
    for (unsigned i = 0; i < s->touches; i++) {
        node_set reserved = s->touched[i]->reserved_on;

        state_account_vm(s, s->touched[i]);
        if (s->touched[i]->reserved_on != reserved) {
            look_at_queued_rule_members(s, s->touched[i]);
        }
        gone |= list_vm(s, s->touched[i]);
        state_look_at(s, s->touched[i], true);
        order_changed = order_changed || order_is_outdated(s->touched[i]);
    }
    prune_lists(s, gone);
    if (order_changed) {
        order_inherit_priorities(s);
        s->look_all = true; /* the ranks of queued starts have changed */
    }
    if (s->touched_cluster) {
        account_cluster(s);
    }
}
