/*
 * drain_remedy.c - suggests to the operator how to unblock a VM that cannot leave a draining node. This
 * code makes no decisions.
 */
#include "common/units.h"
#include "core/guest/guest.h"
#include "core/guest/hook.h"
#include "core/vm/blocker.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"
#include "core/placement/impl.h"
#include "core/volume/lost_path.h"

#include <string.h>

/* Returns the node's running or most recent drain, or NULL. */
static const struct op *latest_drain(const struct state *s, uint32_t node)
{
    for (unsigned i = s->ops; i-- > 0;) {
        if (s->op[i].kind == OP_DRAIN && s->op[i].node == node && !op_is_scheduled(&s->op[i])) {
            return &s->op[i];
        }
    }
    return NULL;
}

static void append_remedy(char out[TEXT_SIZE], const char *remedy)
{
    char before[TEXT_SIZE];

    text_copy(before, sizeof before, out);
    text_format(out, TEXT_SIZE, "%s%s%s", before, before[0] != '\0' ? "; or " : "", remedy);
}

/* Suggests the migration method that the drain has not tried, if the cause of the failures spares it. */
static void suggest_other_method(const struct decide *d, const struct vm *vm, const struct op *drain,
                                 char out[TEXT_SIZE])
{
    enum op_kind way = drain_requested_op_kind(d, vm, drain);
    bool cause_spares_it = vm->only_method_failed || d->s->level < DISK_JOB_LEVEL;
    char text[TEXT_SIZE];

    if (!cause_spares_it ||
        drain_find_failed_move(d, vm, drain, way == OP_LIVE ? OP_QUICK : OP_LIVE) != NULL) {
        return;
    }
    if (way == OP_LIVE && strcmp(drain->blocked, "wait") == 0 && vm_moves_saved(d->s, vm) &&
        vm_find_volume_lost_on_node(d->s, vm, drain->node) == NULL) {
        text_format(text, sizeof text,
                    "use quick migration (save and restore): clusterctl node drain %s --blocked quick",
                    decide_node_name(d, drain->node));
        append_remedy(out, text);
    } else if (way == OP_QUICK && vm_can_migrate_live_alone(d, vm)) {
        text_format(text, sizeof text, "use live migration: clusterctl vm migrate %s --live", vm->name);
        append_remedy(out, text);
    }
}

/* Whether --blocked shutdown would move the VM. It needs a guest that shuts down, and a node to start on. */
static bool shutdown_would_help(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    const struct place p = {.avoid = NODE_BIT(drain->node), .need_room = true, .alone = true};
    char why[TEXT_SIZE];
    bool soon = false;

    if (strcmp(drain->blocked, "shutdown") == 0 || vm_would_stay_off_if_stopped(d, vm) ||
        stop_wait_is_over(vm)) {
        return false;
    }
    return place_choose(d, vm, &p, &soon, why) != 0 || soon;
}

/* Suggests remedies for a VM whose settings forbid migration, or whose migrations have failed too often. */
static void suggest_setting_changes(const struct decide *d, const struct vm *vm, const struct op *drain,
                                    char out[TEXT_SIZE])
{
    const char *node = decide_node_name(d, drain->node);
    enum op_kind way = vm_preferred_move_kind(d, vm);
    char text[TEXT_SIZE];

    if (way == OP_NONE && vm->fixed[0] == '\0' && vm->stuck_live && vm->set.migration != MIG_NONE) {
        text_format(text, sizeof text,
                    "restart the VM to make live migration possible: clusterctl vm stop %s, then clusterctl "
                    "vm start %s",
                    vm->name, vm->name);
        append_remedy(out, text);
    } else if (way == OP_NONE && vm->fixed[0] == '\0' && vm->set.migration == MIG_NONE) {
        text_format(text, sizeof text, "allow migration: clusterctl vm set %s migration=auto", vm->name);
        append_remedy(out, text);
    }
    suggest_other_method(d, vm, drain, out);
    if (shutdown_would_help(d, vm, drain)) {
        text_format(
            text, sizeof text,
            "shut the VM down and restart it on another node: clusterctl node drain %s --blocked shutdown",
            node);
        append_remedy(out, text);
    }
}

/* Whether `other`, which a rule keeps together with `vm`, is bound to a node other than `node` and will
 * stay there. */
static bool together_vm_is_bound_elsewhere(const struct decide *d, const struct vm *vm,
                                           const struct vm *other, uint32_t node)
{
    node_set bound = place_bound_for(d->s, other);

    return bound != 0 && (bound & NODE_BIT(node)) == 0 &&
           (other->claims == 0 || vm_claim(other, vm->claim[0].node) == NULL ||
            vm_preferred_move_kind(d, other) == OP_NONE);
}

static bool rule_excludes_node(const struct decide *d, const struct vm *vm, const struct rule *r,
                               uint32_t node)
{
    if (r->kind == RULE_OWNERS) {
        return r->possible != 0 && (r->possible & NODE_BIT(node)) == 0;
    }
    for (unsigned i = 0; i < r->vms; i++) {
        if (r->vm[i] != vm &&
            (r->kind != RULE_TOGETHER
                 ? (place_occupied(r->vm[i]) & NODE_BIT(node)) != 0 && rule_separates(r, vm, r->vm[i])
                 : together_vm_is_bound_elsewhere(d, vm, r->vm[i], node))) {
            return true;
        }
    }
    return false;
}

/* Returns the rule that keeps the VM off the node, or NULL if no rule or several rules do. */
static const struct rule *sole_blocking_rule(const struct decide *d, const struct vm *vm, uint32_t node)
{
    const struct rule *only = NULL;

    for (unsigned i = 0; i < vm->rules; i++) {
        if (rule_excludes_node(d, vm, vm->rule[i], node)) {
            if (only != NULL) {
                return NULL;
            }
            only = vm->rule[i];
        }
    }
    return only;
}

/* Suggests remedies if no node can take the VM: removing a rule, or freeing memory on the node that is
 * closest to having enough. */
static void suggest_placement_remedies(const struct decide *d, const struct vm *vm, char out[TEXT_SIZE])
{
    const struct place p = {.avoid = NODE_BIT(vm->claim[0].node)};
    uint64_t need = place_need_mib(d->s, vm), least = UINT64_MAX;
    const struct rule *rule = NULL;
    uint32_t to = 0, roomy = 0;
    char text[TEXT_SIZE];
    bool soon = false;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        uint64_t left = place_free_mib(d, id);
        enum place_bar bar;

        if (state_node(d->s, id) == NULL || !place_fits(d, vm, id, &p, &soon, text)) {
            continue;
        }
        bar = place_barred(d->s, &d->used, vm, id, NULL);
        if (bar == BAR_RULE && left >= need && rule == NULL) {
            rule = sole_blocking_rule(d, vm, id);
            to = id;
        } else if (bar == BAR_ROOM && left < need && need - left < least) {
            least = need - left;
            roomy = id;
        }
    }
    if (rule != NULL) {
        text_format(text, sizeof text,
                    "remove the rule that keeps the VM off node '%s': clusterctl rule remove %llu",
                    decide_node_name(d, to), (unsigned long long)rule->id);
        append_remedy(out, text);
    }
    if (roomy != 0) {
        text_format(text, sizeof text, "free about %s more memory on node '%s'", mib_text(least).text,
                    decide_node_name(d, roomy));
        append_remedy(out, text);
    }
}

void drain_suggest_remedy(const struct decide *d, const struct vm *vm, char out[TEXT_SIZE])
{
    const struct node *n = vm->claims == 1 ? state_node(d->s, vm->claim[0].node) : NULL;
    const struct op *drain = n != NULL && n->mode == MODE_DRAINING ? latest_drain(d->s, n->id) : NULL;
    struct place p = {.need_room = true};
    bool soon = false;
    char why[TEXT_SIZE];

    out[0] = '\0';
    if (last_copy_describe_data_loss_risk(d->s, vm, why, out)) {
        return;
    }
    if (vm_is_frozen(vm)) {
        condition_freeze_hint(d->s, vm, out);
        return;
    }
    if (drain == NULL || drain->phase != DRAIN_HOST_STAYS || vm->op != 0 || vm->job != 0 ||
        !decide_ready(d, n->id) || vm_state_stays_unresolved(vm)) {
        return;
    }
    p.avoid = NODE_BIT(n->id);
    if (hook_blocks_drain(vm, drain)) {
        text_format(out, TEXT_SIZE,
                    "repair the guest, and drain the node again; or move the VM anyway: clusterctl vm "
                    "migrate %s --force",
                    vm->name);
    } else if (vm->disk_job[0] != '\0') {
        vm_suggest_ending_disk_job(d->s, vm, out);
    } else if (drain_choose_op_kind(d, vm, drain) == OP_NONE) {
        suggest_setting_changes(d, vm, drain, out);
    } else if (place_of(d, vm, &p, &soon, why) == 0 && !soon) {
        suggest_placement_remedies(d, vm, out);
    }
}
