/* drain_vm.c - decides how one VM leaves a draining node (REQ-F5). */
#include "common/image_list.h"
#include "core/exclusive/exclusive_move.h"
#include "core/guest/guest.h"
#include "core/guest/hook.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"
#include "core/vm/processor.h"
#include "core/rolling/drill.h"

#include <string.h>

#define HOST_SHUTDOWN_REASON                                                                                 \
    "shutting down the VM, because its host is shutting down and the VM cannot be migrated"

enum op_kind vm_preferred_move_kind(const struct decide *d, const struct vm *vm)
{
    if (vm->fixed[0] != '\0' || vm_cpu_rules_out_all_targets(d->s, vm, d->open) ||
        vm_holds_last_copy_of_image(d->s, vm, NULL) || freeze_blocks_vm(d->s, vm) ||
        stop_wait_left_vm_running(vm)) {
        return OP_NONE;
    }
    if (!vm->suspended && vm->set.migration != MIG_NONE && vm_stuck_live(vm) == NULL &&
        vm_find_volume_lost_on_node(d->s, vm, vm->claim[0].node) != NULL) {
        return OP_LIVE; /* the VM cannot be saved to a lost volume (D8) */
    }
    if (vm->claim[0].obs != OBS_RUNNING || vm->set.migration == MIG_QUICK) {
        return OP_QUICK;
    }
    if (vm->set.migration == MIG_NONE || member_live_migration_obstacle(d->s, vm) != NULL) {
        return OP_NONE;
    }
    if (vm_exclusive(d->s, vm) != NULL && exclusive_drain_can_migrate_live(d, vm)) {
        return OP_LIVE;
    }
    /* Such a VM can leave only by quick migration. An exclusive volume then moves to the target between
     * the VM's save and its restore (D5). */
    if (vm_stuck_live(vm) != NULL || vm_exclusive(d->s, vm) != NULL) {
        return vm_moves_saved(d->s, vm) ? OP_QUICK : OP_NONE;
    }
    if (live_migration_has_no_target(d, vm->claim[0].node)) {
        return vm->set.migration == MIG_AUTO && vm_moves_saved(d->s, vm) ? OP_QUICK : OP_NONE;
    }
    if (vm->set.migration != MIG_AUTO || !vm_prefers_quick_migration(d->s, vm)) {
        return OP_LIVE;
    }
    /* C6: live migration is safer than a save whose state no other QEMU can accept beforehand. */
    return vm_moves_saved(d->s, vm) && !quick_can_overlap(d, vm) ? OP_LIVE : OP_QUICK;
}

/* Returns how many attempts the VM's preferred method gets. Each attempt uses a different target node. */
static uint32_t max_drain_attempts(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    uint32_t nodes = (uint32_t)__builtin_popcountll(place_reachable(d, vm) & ~NODE_BIT(drain->node));

    return nodes < DRAIN_TRIES ? DRAIN_TRIES : nodes < 2 * DRAIN_TRIES ? nodes : 2 * DRAIN_TRIES;
}

enum op_kind drain_requested_op_kind(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    enum op_kind own = vm_preferred_move_kind(d, vm);

    if (own == OP_NONE || drain->mode == MIG_AUTO || vm->claim[0].obs != OBS_RUNNING ||
        vm->set.migration == MIG_QUICK || vm_stuck_live(vm) != NULL || vm_exclusive(d->s, vm) != NULL) {
        return own;
    }
    return drain->mode == MIG_QUICK ? OP_QUICK : OP_LIVE;
}

bool vm_can_migrate_live_alone(const struct decide *d, const struct vm *vm)
{
    return vm->claim[0].obs == OBS_RUNNING && vm_stuck_live(vm) == NULL && vm_exclusive(d->s, vm) == NULL &&
           member_live_migration_obstacle(d->s, vm) == NULL &&
           !live_migration_has_no_target(d, vm->claim[0].node);
}

/* Whether the VM migrates live instead of by quick migration, because it cannot be saved and nothing rules
 * out a live migration. */
static bool live_replaces_quick(const struct decide *d, const struct vm *vm)
{
    return !vm_moves_saved(d->s, vm) && vm_can_migrate_live_alone(d, vm);
}

const struct op *drain_find_failed_move(const struct decide *d, const struct vm *vm, const struct op *drain,
                                        enum op_kind kind)
{
    for (unsigned i = d->s->ops; vm->tries > 0 && i-- > 0;) {
        const struct op *o = &d->s->op[i];

        if (o->parent == drain->id && o->kind == kind && o->state == OPS_FAILED &&
            strcmp(o->subject, vm->name) == 0) {
            return o;
        }
    }
    return NULL;
}

/* Whether the drain tries live migration, because a quick migration that no operator has asked for has failed
 * and left the VM running. */
static bool live_follows_failed_quick(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    return drain->mode == MIG_AUTO && vm->set.migration == MIG_AUTO &&
           drain_find_failed_move(d, vm, drain, OP_QUICK) != NULL &&
           drain_requested_op_kind(d, vm, drain) == OP_QUICK && vm_can_migrate_live_alone(d, vm);
}

bool drain_moves_live(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    enum op_kind way = drain_requested_op_kind(d, vm, drain);

    return way == OP_LIVE || (way == OP_QUICK && live_replaces_quick(d, vm)) ||
           live_follows_failed_quick(d, vm, drain);
}

/* Whether this drain has already saved the VM and had to restore it on the same node. The drain does not
 * save such a VM again. */
static bool was_restored_on_source(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    const struct op *o = drain_find_failed_move(d, vm, drain, OP_QUICK);

    return o != NULL && o->to == o->from;
}

bool drain_vm_fails_to_start_anywhere(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    bool nowhere = vm->claims == 0 && vm->op == 0 && vm->tries >= DRAIN_TRIES && vm_comes_back(vm);

    for (unsigned i = 0; nowhere && i < d->s->ops; i++) {
        nowhere = d->s->op[i].parent != drain->id || strcmp(d->s->op[i].subject, vm->name) != 0;
    }
    return nowhere;
}

bool vm_would_stay_off_if_stopped(const struct decide *d, const struct vm *vm)
{
    return vm->wanted != WANT_STOPPED && (!vm_comes_back(vm) || d->s->disarm.index != 0 || vm->unseen != 0);
}

/* Whether the drain is allowed to shut the VM down. If the host is going down, this includes VMs that
 * would not be restarted, because they would otherwise lose power. */
bool drain_may_shut_down(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    if (strcmp(drain->blocked, "shutdown") != 0 || hook_blocks_drain(vm, drain)) {
        return false;
    }
    if (vm_holds_last_copy_of_image(d->s, vm, NULL)) { /* D11 */
        return false;
    }
    if (freeze_blocks_vm(d->s, vm)) { /* the shutdown would end in a kill */
        return false;
    }
    if (stop_wait_is_over(vm) && drain->phase == DRAIN_HOST_STAYS && drain->by_ms == 0) {
        return false;
    }
    if (rolling_owns_drain(d->s, drain) && !rolling_may_stop_vm(d->s, vm)) { /* N8 */
        return false;
    }
    if (vm->tries >= max_drain_attempts(d, vm, drain) + DRAIN_TRIES) { /* limited attempts (L2) */
        return false;
    }
    return drain->phase != DRAIN_HOST_STAYS || !vm_would_stay_off_if_stopped(d, vm);
}

/* Returns the operation by which the VM should leave, assuming that it can be saved (REQ-F5). Returns
 * OP_NONE if the VM must not move. */
static enum op_kind drain_op_kind_if_savable(const struct decide *d, const struct vm *vm,
                                             const struct op *drain)
{
    enum op_kind way = drain->phase == DRAIN_HOST_LATE || was_restored_on_source(d, vm, drain)
                           ? OP_NONE
                           : drain_requested_op_kind(d, vm, drain);
    uint32_t tries = max_drain_attempts(d, vm, drain);

    if (drain->phase != DRAIN_HOST_LATE && vm->tries < tries && live_follows_failed_quick(d, vm, drain)) {
        return OP_LIVE;
    }
    if (way != OP_NONE && vm->tries < tries) {
        return way;
    }
    if (vm->tries >= tries + DRAIN_TRIES) { /* the fallback method has limited attempts too (L2) */
        return OP_NONE;
    }
    if (way == OP_QUICK && live_migration_unreachable_nodes(d, drain->node) != 0) {
        return OP_QUICK; /* refused live migrations may have used up the attempts */
    }
    if (drain_may_shut_down(d, vm, drain)) {
        return OP_STOP;
    }
    return way == OP_LIVE && strcmp(drain->blocked, "quick") == 0 ? OP_QUICK : OP_NONE;
}

enum op_kind drain_op_kind_ignoring_deadline(const struct decide *d, const struct vm *vm,
                                             const struct op *drain)
{
    enum op_kind kind = drain_op_kind_if_savable(d, vm, drain);

    if (hook_blocks_drain(vm, drain) || (drill_owns_op(d->s, drain) && kind != OP_LIVE)) { /* G5, N9 */
        return OP_NONE;
    }
    if ((drain->flags & EVF_LOSS) != 0 && vm_find_volume_lost_on_node(d->s, vm, drain->node) != NULL) {
        /* Its volume is lost: it stays until the node is fenced, while the others leave (D8). */
        return OP_NONE;
    }
    if (kind != OP_QUICK || vm_moves_saved(d->s, vm)) {
        return kind;
    }
    return live_replaces_quick(d, vm) && vm->tries < max_drain_attempts(d, vm, drain) ? OP_LIVE
           : drain_may_shut_down(d, vm, drain)                                        ? OP_STOP
                                                                                      : OP_NONE;
}

enum op_kind drain_choose_op_kind(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    enum op_kind kind = drain_op_kind_ignoring_deadline(d, vm, drain);

    if (drain->by_ms == 0 || vm_claim(vm, drain->node) == NULL) {
        return kind;
    }
    if (vm->leaves.way == WAY_STOP && drain_may_shut_down(d, vm, drain)) {
        return OP_STOP;
    }
    return kind == OP_LIVE && vm->leaves.way == WAY_QUICK && vm_moves_saved(d->s, vm) &&
                   drain_find_failed_move(d, vm, drain, OP_QUICK) == NULL
               ? OP_QUICK
               : kind;
}

node_set drain_failed_targets(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    node_set tried = 0, left;

    for (unsigned i = 0; vm->tries > 0 && i < d->s->ops; i++) {
        const struct op *o = &d->s->op[i];

        tried |= o->parent == drain->id && strcmp(o->subject, vm->name) == 0 ? o->tried : 0;
    }
    for (left = place_reachable(d, vm) & ~NODE_BIT(drain->node) & ~tried; left != 0; left &= left - 1) {
        if (place_barred(d->s, &d->used, vm, (uint32_t)__builtin_ctzll(left) + 1, NULL) == BAR_NONE) {
            return tried;
        }
    }
    return 0;
}

bool vm_state_stays_unresolved(const struct vm *vm)
{
    bool has_leftover = vm->claims > 1 || (vm->claims == 1 && vm->claim[0].obs != OBS_RUNNING);

    if (vm->unclear_looks >= UNCLEAR_LOOKS_MAX) {
        return true;
    }
    return has_leftover && vm->op == 0 && vm->wait && vm->unclear_looks == 0 && vm->tries >= DRAIN_TRIES;
}

const char *why_vm_cannot_leave_node(const struct decide *d, const struct vm *vm)
{
    bool off = vm->claims == 1 && live_migration_has_no_target(d, vm->claim[0].node) &&
               (vm_preferred_move_kind(d, vm) == OP_NONE ||
                (vm->claim[0].obs == OBS_RUNNING && !vm_moves_saved(d->s, vm)));
    bool failed = vm->error[0] != '\0'; /* a cancelled migration leaves no error */

    if (vm_holds_last_copy_of_image(d->s, vm, NULL)) {
        return IMAGE_LOST_REASON;
    }
    if (vm_is_frozen(vm)) {
        return condition_text(vm->condition);
    }
    if (stop_wait_is_over(vm)) {
        return "its guest was asked to shut down, but has kept running and writing";
    }
    if (vm->fixed[0] != '\0') {
        return vm->fixed;
    }
    if (vm_cpu_rules_out_all_targets(d->s, vm, d->open)) {
        return (d->open & ~vm_claim_set(vm) & ~vm->lacks_feature & vm_nodes_with_machine_type(d->s, vm)) == 0
                   ? "no other node has the machine type that the VM runs with"
                   : "no other node's CPU has all the features that the VM uses";
    }
    if (vm->set.migration == MIG_NONE && (vm->tries == 0 || !failed)) {
        return "migration=none";
    }
    if (vm->claims != 0 && member_live_migration_obstacle(d->s, vm) != NULL) {
        return member_live_migration_obstacle(d->s, vm);
    }
    if (vm_stuck_live(vm) != NULL && !failed) {
        return vm_stuck_live(vm);
    }
    if (off && !failed && live_migration_unreachable_nodes(d, vm->claim[0].node) != 0) {
        return "the VM can only be live-migrated, but its node has no route to another node (clusterctl "
               "status)";
    }
    if (off && !failed) {
        return d->s->opt.migration_transport == MEMORY_BY_TLS
                   ? "the VM can be neither saved nor live-migrated; live migration must be enabled, with "
                     "TLS certificates, on its node and on at least one other node"
                   : "the VM can be neither saved nor live-migrated; live migration is disabled on its node "
                     "or on all other nodes";
    }
    if (vm->unclear_looks != 0) {
        return "status checks cannot determine whether the VM is running on the node";
    }
    if (failed) {
        return vm->error;
    }
    return vm->unseen != 0 ? "a node has not yet reported whether it is running the VM, so the VM could not "
                             "be restarted elsewhere (C1)"
                           : "the VM's migrations were cancelled";
}

/* Whether another VM of this VM's 'together' rule is being shut down, so that the rule will soon stop
 * tying this VM to the node. If the host is going down, a shutdown that begins in this round of decisions
 * counts too. */
static bool together_partner_is_stopping(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n = place_group((struct vm *)(uintptr_t)vm, group);

    for (unsigned i = 1; i < n; i++) {
        const struct op *o = state_op(d->s, group[i]->op);

        if (vm_claim(group[i], drain->node) != NULL &&
            (o != NULL
                 ? o->kind == OP_STOP
                 : drain->phase != DRAIN_HOST_STAYS && drain_choose_op_kind(d, group[i], drain) == OP_STOP)) {
            return true;
        }
    }
    return false;
}

/* Returns a VM that must move with this one, and whose hook has refused the drain; otherwise NULL. */
static const struct vm *find_partner_blocked_by_hook(const struct decide *d, const struct vm *vm,
                                                     const struct op *drain)
{
    struct vm *group[RULE_VMS_MAX];
    const unsigned n = exclusive_list_vms_moving_with(d->s, state_vm(d->s, vm->name), group);

    for (unsigned i = 1; i < n; i++) {
        if (hook_blocks_drain(group[i], drain) && vm_claim(group[i], drain->node) != NULL) {
            return group[i];
        }
    }
    return NULL;
}

/* Whether quick migration replaces the live migration, because the drained node has no route to `to`. */
static bool quick_replaces_live(const struct decide *d, const struct vm *vm, const struct op *drain,
                                uint32_t to)
{
    return (live_migration_unreachable_nodes(d, drain->node) & NODE_BIT(to)) != 0 &&
           drain->mode != MIG_LIVE && vm->set.migration == MIG_AUTO && vm_moves_saved(d->s, vm) &&
           vm_exclusive(d->s, vm) == NULL && !drill_owns_op(d->s, drain) &&
           vm_find_volume_lost_on_node(d->s, vm, drain->node) == NULL;
}

enum op_kind drain_choose_vm_op_and_target(const struct decide *d, const struct vm *vm,
                                           const struct op *drain, uint32_t *to, bool *obstacle_is_temporary,
                                           char why[TEXT_SIZE])
{
    enum op_kind kind = drain_choose_op_kind(d, vm, drain);
    const struct place p = {.avoid = NODE_BIT(drain->node) | drain->tried,
                            .tried = drain_failed_targets(d, vm, drain),
                            .need_room = true,
                            .alone = kind == OP_STOP};

    *to = 0;
    *obstacle_is_temporary = false;
    if (kind == OP_NONE && drill_owns_op(d->s, drain) && drain_requested_op_kind(d, vm, drain) == OP_QUICK) {
        text_format(why, TEXT_SIZE, "the VM needs a quick migration, but a drill uses only live migration");
        return OP_NONE;
    }
    if (kind == OP_NONE) {
        text_format(why, TEXT_SIZE,
                    drain->phase == DRAIN_HOST_STAYS && strcmp(drain->blocked, "shutdown") == 0 &&
                            vm_would_stay_off_if_stopped(d, vm)
                        ? "%.300s; the VM is not shut down, because it would not be restarted automatically"
                        : "%.300s",
                    why_vm_cannot_leave_node(d, vm));
        return OP_NONE;
    }
    if (kind == OP_STOP && drain->phase != DRAIN_HOST_STAYS) {
        return OP_STOP;
    }
    *to = place_of(d, vm, &p, obstacle_is_temporary, why);
    if (*to != 0) {
        return kind == OP_LIVE && quick_replaces_live(d, vm, drain, *to) ? OP_QUICK : kind;
    }
    const struct vm *partner = find_partner_blocked_by_hook(d, vm, drain);

    if (partner != NULL) {
        text_format(why, TEXT_SIZE, "the VM must move together with VM '%s', whose hook has refused the move",
                    partner->name);
    }
    /* One plan runs at a time, and the next one might make room for this VM. */
    *obstacle_is_temporary = *obstacle_is_temporary ||
                             (d->room_op != NULL && drain->phase == DRAIN_HOST_STAYS) ||
                             (kind != OP_STOP && vm->rules > 0 && together_partner_is_stopping(d, vm, drain));
    return (drain->phase != DRAIN_HOST_STAYS || rolling_owns_drain(d->s, drain)) && !*obstacle_is_temporary &&
                   drain_may_shut_down(d, vm, drain)
               ? OP_STOP
               : OP_NONE;
}

/* Whether the drain shuts the VM down because its host is going down. This applies even while another node
 * cannot report whether it has a copy of the VM. */
static bool vm_shuts_down_with_host(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    const struct claim *c = vm_claim(vm, drain->node);

    return drain->phase != DRAIN_HOST_STAYS && c != NULL && c->obs == OBS_RUNNING &&
           decide_ready(d, c->node) && drain_may_shut_down(d, vm, drain);
}

bool drain_vm_is_blocked(struct decide *d, const struct vm *vm, const struct op *drain)
{
    const struct place p = {.avoid = NODE_BIT(drain->node) | drain->tried,
                            .tried = drain_failed_targets(d, vm, drain)};
    const struct job *job = vm_unheard_job(d, vm);
    uint32_t to, unheard = vm_unheard(d, vm);
    bool soon = false;
    char why[TEXT_SIZE];

    if (job != NULL && (vm->claims == 0 || unheard == job->node)) {
        decide_note(d, "its %s task is on node '%s', which cannot report the result: %s", job_noun(job->kind),
                    decide_node_name(d, job->node), decide_unheard_text(d, job->node, why));
        return true;
    }
    if (vm->op != 0 || vm->job != 0) {
        return false;
    }
    if (unheard != 0 && vm_shuts_down_with_host(d, vm, drain)) {
        return false;
    }
    if (unheard != 0) {
        decide_note(d, "node '%s': %s", decide_node_name(d, unheard), decide_unheard_text(d, unheard, why));
        return true;
    }
    if (drain_vm_fails_to_start_anywhere(d, vm, drain)) {
        bool goes = place_choose(d, vm, &p, &soon, why) != 0 || soon;

        decide_note(d, "%s", why);
        return !goes;
    }
    if (vm_state_stays_unresolved(vm) || (vm->claims == 0 && vm->tries >= DRAIN_TRIES && vm_comes_back(vm))) {
        decide_note(d, "%s", why_vm_cannot_leave_node(d, vm));
        return true;
    }
    if ((vm->claims != 0 ? drain_choose_vm_op_and_target(d, vm, drain, &to, &soon, why) != OP_NONE
                         : place_of(d, vm, &p, &soon, why) != 0) ||
        soon) {
        return false;
    }
    decide_note(d, "%s", why);
    return true;
}

void drain_stop_ambiguous_vm(struct decide *d, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->claims && !vm->wait; i++) {
        const struct op *drain = decide_node_op(d, vm->claim[i].node, OP_DRAIN);

        if (drain != NULL && vm_shuts_down_with_host(d, vm, drain)) {
            (void)decide_emit_begin(d, vm, OP_STOP, drain->id, drain->node, 0, HOST_SHUTDOWN_REASON);
            return;
        }
    }
}

/* Returns the reason why drain_choose_op_kind() chose this kind of migration, for the operation's
 * description. */
static const char *migration_method_reason(const struct decide *d, const struct vm *vm,
                                           const struct op *drain, enum op_kind kind)
{
    if (vm->claim[0].obs != OBS_RUNNING) {
        return "because the VM is paused";
    }
    if (vm_stuck_live(vm) != NULL && kind == OP_QUICK) {
        return vm->stuck_live ? "because the VM cannot be live-migrated until it is restarted"
                              : "because the VM uses the host's page cache";
    }
    if (vm_exclusive(d->s, vm) != NULL) {
        return kind == OP_LIVE ? "together with its exclusive volume"
                               : "because the VM's exclusive volume must move with it";
    }
    if (kind == OP_QUICK && live_migration_unreachable_nodes(d, drain->node) != 0 &&
        (live_migration_has_no_target(d, drain->node) || drain_choose_op_kind(d, vm, drain) == OP_LIVE)) {
        return "because live migration has no route to the target";
    }
    if (kind == OP_QUICK && live_migration_has_no_target(d, drain->node)) {
        return d->s->opt.migration_transport == MEMORY_BY_TLS
                   ? "because live migration is disabled or nodes lack TLS certificates"
                   : "because live migration is disabled";
    }
    if (kind != drain_op_kind_ignoring_deadline(d, vm, drain)) {
        return "because live migration would miss the drain deadline";
    }
    if (kind == OP_LIVE && live_follows_failed_quick(d, vm, drain)) {
        return "because quick migration failed";
    }
    if (kind != drain_requested_op_kind(d, vm, drain)) {
        return kind == OP_QUICK            ? "because live migration failed"
               : member_must_not_pause(vm) ? "because the VM is in a guest cluster"
                                           : "because the VM cannot be saved";
    }
    if (kind != vm_preferred_move_kind(d, vm)) {
        return "as requested for this drain";
    }
    if (vm->set.migration == MIG_AUTO && kind == OP_LIVE && vm_has_generation_id(vm)) {
        return "to keep the VM's generation ID";
    }
    if (vm->set.migration == MIG_AUTO && kind == OP_LIVE && vm_prefers_quick_migration(d->s, vm)) {
        return "because quick migration would have to stop the VM before the target has accepted its state";
    }
    return vm->set.migration == MIG_AUTO ? "because of the VM's priority"
                                         : "because of the VM's migration setting";
}

/* Whether `o` is `drain` itself, or an earlier drain of the same node that was cancelled in favor of
 * `drain` when the host began to shut down. */
static bool is_same_or_replaced_drain(const struct op *o, const struct op *drain)
{
    return o != NULL && (o->id == drain->id || (o->kind == OP_DRAIN && o->node == drain->node &&
                                                o->state == OPS_CANCELLED && !o->cancel));
}

/* Whether this drain shut the VM down, and nothing has started the VM since. */
static bool was_shut_down_by_drain(const struct decide *d, const struct vm *vm, const struct op *drain)
{
    bool shut = false;

    for (unsigned i = 0; i < d->s->ops; i++) {
        const struct op *o = &d->s->op[i];

        if (o->state == OPS_DONE && (o->kind == OP_STOP || o->kind == OP_START) &&
            strcmp(o->subject, vm->name) == 0) {
            shut = o->kind == OP_STOP && is_same_or_replaced_drain(state_op(d->s, o->parent), drain);
        }
    }
    return shut;
}

/* Restarts a VM that the drain shut down, even though high availability has been paused since. This start
 * is part of the operator's drain, not a recovery (L1, N4). Returns whether the start began. */
static bool restart_while_disarmed(struct decide *d, const struct vm *vm, const struct op *drain)
{
    const struct place p = {.need_room = true};
    char why[TEXT_SIZE], text[TEXT_SIZE];
    bool soon = false;
    uint32_t to;

    if (d->s->disarm.index == 0 || !vm_comes_back(vm) || !was_shut_down_by_drain(d, vm, drain)) {
        return false;
    }
    to = place_choose(d, vm, &p, &soon, why);
    if (to == 0 && place_back(d, vm, vm->owner, 0) == 0) {
        return false;
    }
    text_format(text, sizeof text, "restarting the VM, which was shut down to drain its node%s%.300s",
                to != 0 ? "; " : "", to != 0 ? why : "");
    if (to != 0) {
        place_take(d, vm, to);
    }
    (void)decide_emit_begin(d, vm, OP_START, drain->id, vm->owner, to, text);
    return true;
}

void drain_decide_vm_move(struct decide *d, const struct vm *vm, const struct op *drain)
{
    char why[TEXT_SIZE], text[TEXT_SIZE];
    enum op_kind kind;
    bool soon;
    uint32_t to;

    if (vm->claims == 0 && restart_while_disarmed(d, vm, drain)) {
        return;
    }
    if (vm->claims == 0) {
        /* Assign the stopped VM to another node, unless it might have to restart on the draining node. */
        if (!vm_comes_back(vm) || d->s->disarm.index != 0 || drain_vm_fails_to_start_anywhere(d, vm, drain) ||
            place_back(d, vm, vm->owner, 0) == 0) {
            decide_assign(d, vm, NULL, drain->node, 0, drain->id);
        }
        return;
    }
    kind = drain_choose_vm_op_and_target(d, vm, drain, &to, &soon, why);
    if (kind == OP_NONE) {
        decide_note(
            d, soon ? "the VM must leave node '%s', but %s" : "the VM is blocking the drain of node '%s': %s",
            decide_node_name(d, drain->node), why);
        return;
    }
    if (kind == OP_STOP && drain->phase == DRAIN_HOST_DOWN && vm->stops_after[STOPS_WITH_HOST] != NULL) {
        decide_note(
            d, "the host is shutting down; this VM stops after VM '%s', which depends on it (start_after)",
            vm->stops_after[STOPS_WITH_HOST]->name);
        return;
    }
    if (kind == OP_STOP) {
        if (to != 0) {
            place_take(d, vm, to); /* so that no other VM is stopped for the same capacity (L1) */
        }
        drain_add_forecast_to_event(
            d, vm, drain,
            decide_emit_begin(
                d, vm, kind, drain->id, drain->node, to,
                drain->phase != DRAIN_HOST_STAYS ? HOST_SHUTDOWN_REASON
                : drain_op_kind_ignoring_deadline(d, vm, drain) != OP_STOP
                    ? "shutting down the VM, because the drain of its node would otherwise miss the deadline"
                    : "shutting down the VM, because its node is being drained and the VM cannot be "
                      "migrated"));
        return;
    }
    text_format(text, sizeof text, "the node is being drained, and the VM is moved by %s %s; %s",
                kind == OP_LIVE ? "live migration" : "quick migration",
                migration_method_reason(d, vm, drain, kind), why);
    drain_add_forecast_to_event(d, vm, drain,
                                decide_emit_begin(d, vm, kind, drain->id, drain->node, to, text));
}
