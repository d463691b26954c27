/*
 * together.c - migrates all VMs of a 'together' rule as one operation (REQ-P4).
 *
 * Each running VM gets its own live or quick migration, called a "part"; stopped VMs only get a new owner.
 * The command is accepted or refused for the whole group. If parts fail repeatedly, the VMs that have
 * moved migrate back, so that all end up on one node.
 *
 * VMs that share an exclusive volume move in the same way (EVF_VOLUME; exclusive_move.h).
 */
#include "core/exclusive/exclusive_move.h"
#include "core/op/op.h"
#include "core/placement/impl.h"

#include <string.h>

/* Attempts to move the VMs back to the source node, after the attempts to reach the target (see kinds.h)
 * are used up. */
#define TRIES_BACK DRAIN_TRIES
/* In op->phase: the current attempt has failed. It counts as one attempt, however many VMs fail to migrate
 * in it. */
#define TRY_FAILED 1u

static uint32_t vm_current_or_assigned_node(const struct vm *vm)
{
    return vm->claims != 0 ? vm->claim[0].node : vm->owner;
}

/* ---- group membership ---- */

static bool group_contains(struct vm *const *group, unsigned n, const struct vm *vm)
{
    unsigned i = 0;

    while (i < n && group[i] != vm) {
        i++;
    }
    return i < n;
}

static bool op_moves_exclusive_volume(const struct op *o)
{
    return (o->flags & EVF_VOLUME) != 0;
}

/* Returns the name that messages use for the group of VMs. */
static const char *group_name(const struct op *o)
{
    return op_moves_exclusive_volume(o) ? "exclusive volume's group" : "'together' group";
}

unsigned together_list_vms(const struct state *s, const struct op *o, struct vm *out[RULE_VMS_MAX])
{
    struct vm *first = state_vm(s, o->subject);

    return first == NULL                  ? 0
           : op_moves_exclusive_volume(o) ? exclusive_list_vms_moving_with(s, first, out)
                                          : place_group(first, out);
}

struct op *together_running_op(const struct state *s, const struct vm *vm)
{
    struct vm *group[RULE_VMS_MAX];

    for (unsigned i = 0; i < s->ops && s->node_ops > 0; i++) {
        struct op *o = &s->op[i];

        if (o->kind == OP_TOGETHER && o->state < OPS_DONE &&
            (op_moves_exclusive_volume(o) || place_has_rule(vm, RULE_TOGETHER)) &&
            group_contains(group, together_list_vms(s, o, group), vm)) {
            return o;
        }
    }
    return NULL;
}

bool together_op_moves_volume(const struct state *s, const struct vm *vm)
{
    const struct op *o = together_running_op(s, vm);

    return o != NULL && op_moves_exclusive_volume(o);
}

bool op_is_part_of_group_migration(const struct state *s, const struct op *o)
{
    const struct op *parent = o != NULL ? state_op(s, o->parent) : NULL;

    return parent != NULL && parent->kind == OP_TOGETHER;
}

/* ---- the command ---- */

/* Returns an exclusive volume that must move for the VM to move, or NULL. A stopped VM moves no volume. */
static const struct volume *exclusive_volume_that_must_move(const struct state *s, struct vm *vm, uint32_t to)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n = LEGACY_BELOW(s, 7) ? 0 : place_group(vm, group);

    for (unsigned i = 0; i < n; i++) {
        uint32_t at = vm_current_or_assigned_node(group[i]);

        if (group[i]->claims != 0 && (to != 0 ? at != to : at == vm_current_or_assigned_node(vm)) &&
            vm_exclusive(s, group[i]) != NULL) {
            return vm_exclusive(s, group[i]);
        }
    }
    return NULL;
}

bool together_vm_needs_group_move(const struct state *s, struct vm *vm, uint32_t to)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n = LEGACY_BELOW(s, 6) ? 1 : place_group(vm, group);

    if (exclusive_volume_that_must_move(s, vm, to) != NULL) {
        return exclusive_list_vms_moving_with(s, vm, group) > 1;
    }
    for (unsigned i = 1; i < n; i++) {
        uint32_t at = vm_current_or_assigned_node(group[i]);

        if (to != 0 ? at != to : at == vm_current_or_assigned_node(vm)) { /* this VM has to move too */
            return true;
        }
    }
    return false;
}

/* Handles a migrate command for a VM whose group is already migrating. If it names the same target or
 * none, it shares operation `o`, as when one command names several of the VMs. Otherwise it is rejected. */
static int join_running_group_migration(struct apply *a, const struct vm *vm, const struct op *o)
{
    if (o->cancel || (a->e->to != 0 && a->e->to != o->to)) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' is busy: it is being migrated together with VM '%s' (operation %llu)", vm->name,
                     o->subject, (unsigned long long)o->id);
        advise(a,
               "wait for the operation (clusterctl ops wait %llu), or cancel it: clusterctl ops cancel %llu",
               (unsigned long long)o->id, (unsigned long long)o->id);
        return RC_REFUSED;
    }
    a->out->op = o->id;
    return 0;
}

static int check_group_member_can_move(struct apply *a, struct vm *vm, uint32_t to)
{
    enum op_kind kind;
    char why[TEXT_SIZE];

    if (vm_current_or_assigned_node(vm) == to) {
        return 0;
    }
    if ((vm->claims != 0 && migrate_check_vm_can_move(a, vm, &kind) != 0) || to == 0) {
        return a->out->rc;
    }
    if (vm->claims != 0) {
        return check_vm_target_node(a, vm, to);
    }
    /* A stopped VM's capacity is checked only when it starts. */
    if (check_node_accepts_vms(a, to) == 0 && place_rules_bar(a->s, vm, to, false, why)) {
        (void)reject(a, RC_REFUSED, "VM '%s' cannot be placed on node '%s': %s", vm->name,
                     a->s->node[to].name, why);
    }
    return a->out->rc != 0 ? a->out->rc : check_has_disks(a, vm, to);
}

/* Checks each VM as if all others were already on the target, because VMs that fit alone might not fit
 * together. *rejected_vm receives the VM that was rejected. */
static int check_group_can_move_to_node(struct apply *a, struct vm **group, unsigned n, uint32_t to,
                                        const struct vm **rejected_vm)
{
    const struct usage was = a->s->used;

    for (unsigned i = 0; i < n && to != 0; i++) {
        if (group[i]->claims != 0 && (group[i]->reserved_on & NODE_BIT(to)) == 0) {
            a->s->used.mib[to] += place_need_mib(a->s, group[i]);
            a->s->used.huge_mib[to] += group[i]->reserved_huge_mib;
            a->s->used.cpus[to] += group[i]->cpus;
            group[i]->plan = to;
        }
    }
    for (unsigned i = 0; i < n && a->out->rc == 0; i++) {
        *rejected_vm = check_vm_not_busy(a, group[i]) != 0 ? group[i] : NULL;
    }
    for (unsigned i = 0; i < n && a->out->rc == 0; i++) {
        *rejected_vm = check_group_member_can_move(a, group[i], to) != 0 ? group[i] : NULL;
    }
    for (unsigned i = 0; i < n; i++) {
        group[i]->plan = 0;
    }
    a->s->used = was;
    return a->out->rc;
}

int together_begin_group_migration(struct apply *a, struct vm *vm)
{
    struct vm *group[RULE_VMS_MAX];
    const struct volume *volume = exclusive_volume_that_must_move(a->s, vm, a->e->to);
    unsigned n = volume != NULL ? exclusive_list_vms_moving_with(a->s, vm, group) : place_group(vm, group);
    struct op *o = together_running_op(a->s, vm);
    const struct vm *bad = NULL;

    if (o != NULL) {
        return join_running_group_migration(a, vm, o);
    }
    if (check_group_can_move_to_node(a, group, n, a->e->to, &bad) != 0) {
        if (volume != NULL && bad != vm) {
            err_wrap(&a->out->err, "VM '%s' must move too, together with exclusive volume '%s'", bad->name,
                     volume->name);
        } else if (volume != NULL) {
            return a->out->rc;
        } else if (bad != vm) {
            err_wrap(&a->out->err, "a rule keeps VM '%s' together with VM '%s'", vm->name, bad->name);
        } else {
            err_wrap(&a->out->err,
                     "VM '%s' can migrate only with all VMs that share a 'together' rule with it", vm->name);
        }
        return a->out->rc;
    }
    o = op_new(a, OP_TOGETHER, vm->name);
    if (o == NULL) {
        return a->out->rc;
    }
    op_become(a, o, OPS_RUNNING);
    o->flags |= volume != NULL ? EVF_VOLUME : 0;
    o->from = vm_current_or_assigned_node(vm);
    o->to = a->e->to;
    o->limit = event_get_u64(a->e, "limit", 0);
    migrate_record_method(a, o);
    for (unsigned i = 0; i < n; i++) {
        state_touch(a->s, group[i]);
        vm_reset_failures(group[i]);
        group[i]->home = group[i]->lost_from = 0;
        group[i]->changed = a->index;
    }
    return 0;
}

/* Makes the group's VMs move back to the source, by marking all attempts to reach the target as used. */
static void start_moving_back(struct op *o)
{
    uint32_t tries = op_row(OP_TOGETHER)->tries;

    o->tries = o->tries < tries ? tries : o->tries;
    o->phase |= TRY_FAILED;
}

void together_abort_group_migration(const struct state *s, const struct op *child_op)
{
    struct op *o = op_is_part_of_group_migration(s, child_op) ? state_op(s, child_op->parent) : NULL;

    if (o != NULL && !op_is_spent(o)) {
        text_copy(o->error, sizeof o->error, child_op->error);
        start_moving_back(o);
    }
}

/* Cancels the VMs' migrations that are in progress. VMs that have already moved migrate back. */
static int cancel_group_migration(struct apply *a, struct op *o)
{
    o->cancel = true;
    start_moving_back(o);
    for (unsigned i = 0; i < a->s->ops; i++) {
        struct op *part = &a->s->op[i];

        part->cancel = part->cancel || (part->parent == o->id && part->state == OPS_RUNNING);
    }
    op_cancel_parts(a, o->id,
                    WORDING(a->s, "the parent operation was cancelled", "what it was part of was cancelled"));
    return 0;
}

/* ---- the start and end of each VM's migration ---- */

void together_handle_child_op_start(struct op *group_op, struct op *child_op)
{
    group_op->to = group_op->to != 0 ? group_op->to : child_op->to;
    group_op->phase &= ~TRY_FAILED;
    if (child_op->kind == OP_LIVE) {
        child_op->mode = group_op->mode == MIG_LIVE ? MIG_LIVE : MIG_AUTO;
        child_op->limit = group_op->limit;
        text_copy(child_op->method, sizeof child_op->method, group_op->method);
    }
}

/* Whether a running VM of the group is neither on the target node nor migrating there, because an
 * unrelated operation began on it first. */
static bool member_stays_behind(const struct state *s, const struct op *child_op)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n = together_list_vms(s, state_op(s, child_op->parent), group);

    for (unsigned i = 0; i < n; i++) {
        const struct op *o = state_op(s, group[i]->op);

        if (group[i]->claims != 0 && vm_current_or_assigned_node(group[i]) != child_op->to &&
            (o == NULL || o->parent != child_op->parent)) {
            return true;
        }
    }
    return false;
}

bool together_child_op_must_not_start(const struct state *s, const struct vm *vm, const struct op *child_op)
{
    return op_is_part_of_group_migration(s, child_op) && vm->claims == 1 &&
           vm->claim[0].node == child_op->from &&
           ((state_op(s, child_op->parent)->phase & TRY_FAILED) != 0 || member_stays_behind(s, child_op));
}

void together_handle_child_op_end(struct apply *a, const struct op *child_op, enum op_state st,
                                  const char *error)
{
    struct op *o = state_op(a->s, child_op->parent);

    if (o == NULL || o->kind != OP_TOGETHER || st == OPS_DONE) {
        return;
    }
    if (o->error[0] == '\0' && !o->cancel) {
        text_format(o->error, sizeof o->error, "VM '%s': %.300s", child_op->subject,
                    error != NULL ? error : "");
    }
    if (st == OPS_CANCELLED && child_op->cancel && !op_is_spent(o)) {
        start_moving_back(o); /* an operator cancelled one VM's migration, so all VMs move back */
        for (unsigned i = 0; i < a->s->ops; i++) {
            if (a->s->op[i].parent == o->id && a->s->op[i].state == OPS_QUEUED) {
                state_touch(a->s, state_vm(a->s, a->s->op[i].subject));
            }
        }
        op_cancel_parts(a, o->id,
                        WORDING(a->s, "the migration of another VM in the same 'together' rule was cancelled",
                                "one that rules keep together with it was called off"));
    } else if (state_vm(a->s, child_op->subject)->hook.refused_in == o->id && !op_is_spent(o)) {
        start_moving_back(o); /* G5: another attempt would only call the hooks again */
    } else if ((o->phase & TRY_FAILED) == 0) {
        o->phase |= TRY_FAILED;
        o->tries++;
    }
}

/* ---- deciding the next step ---- */

/* Returns why the VM's state cannot be determined, or NULL. The operation does not wait for such a VM
 * (L2). */
static const char *why_vm_state_is_unknown(const struct decide *d, const struct vm *vm, char why[TEXT_SIZE])
{
    const struct job *job = vm_unheard_job(d, vm);
    uint32_t mute = vm_unheard(d, vm);
    char text[TEXT_SIZE];

    if (mute != 0) {
        text_format(why, TEXT_SIZE,
                    "VM '%s' may be running on node '%s', which cannot report its status: %s (S3)", vm->name,
                    decide_node_name(d, mute), decide_unheard_text(d, mute, text));
        return why;
    }
    if (job != NULL) {
        text_format(why, TEXT_SIZE,
                    "the %s task of VM '%s' is on node '%s', which cannot report the result: %s",
                    job_noun(job->kind), vm->name, decide_node_name(d, job->node),
                    decide_unheard_text(d, job->node, text));
        return why;
    }
    if (vm_state_stays_unresolved(vm)) {
        text_format(why, TEXT_SIZE, "VM '%s': %.300s", vm->name, vm->error);
        return why;
    }
    return NULL;
}

/* Whether the group must wait for the VM: it has an operation or job, is about to restart, or is in an
 * unknown state that the cluster can still determine. */
static bool vm_is_busy(const struct decide *d, const struct vm *vm)
{
    const struct claim *c = &vm->claim[0];
    char why[TEXT_SIZE];

    if (why_vm_state_is_unknown(d, vm, why) != NULL) {
        return false;
    }
    if (vm->claims == 0 && vm->wanted == WANT_RUNNING && !vm_cannot_start_now(d, vm)) {
        return true; /* the VM is restarted before the group moves */
    }
    return vm->op != 0 || vm->job != 0 || vm->claims > 1 || exclusive_vm_must_follow_volume(d, vm) ||
           (vm->claims == 1 && c->obs != OBS_RUNNING && c->obs != OBS_PAUSED);
}

static void adjust_vm_reservation_on_node(struct decide *d, struct vm *vm, uint32_t node, bool reserve)
{
    if (vm->claims != 0 && (vm->reserved_on & NODE_BIT(node)) == 0) {
        d->used.mib[node] += reserve ? place_need_mib(d->s, vm) : -place_need_mib(d->s, vm);
        d->used.huge_mib[node] += reserve ? vm->reserved_huge_mib : -vm->reserved_huge_mib;
        d->used.cpus[node] += reserve ? vm->cpus : -vm->cpus;
        vm->plan = reserve ? node : 0;
    }
}

/* Whether the node can take this VM. A stopped VM needs no capacity, but the node must be able to start
 * it. */
static bool group_member_fits_on_node(struct decide *d, const struct vm *vm, uint32_t node,
                                      bool *might_fit_soon, char why[TEXT_SIZE])
{
    const struct place p = {.need_room = vm->claims != 0};

    if (vm_current_or_assigned_node(vm) == node || (vm->claims == 0 && place_reachable(d, vm) == 0)) {
        return true;
    }
    return !place_rules_bar(d->s, vm, node, false, why) && place_fits(d, vm, node, &p, might_fit_soon, why);
}

/* Whether the node can take all VMs of the group together. */
static bool group_fits(struct decide *d, const struct op *o, struct vm **group, unsigned n, uint32_t node,
                       bool *might_fit_soon, char why[TEXT_SIZE])
{
    char reason[TEXT_SIZE];
    bool fit = true;

    for (unsigned i = 0; i < n; i++) {
        adjust_vm_reservation_on_node(d, group[i], node, true);
    }
    for (unsigned i = 0; i < n && fit; i++) {
        fit = group_member_fits_on_node(d, group[i], node, might_fit_soon, reason);
        if (!fit) {
            text_format(why, TEXT_SIZE,
                        "no node can run all VMs of the %s; on node '%s', VM '%s' is blocked: %.200s",
                        group_name(o), decide_node_name(d, node), group[i]->name, reason);
        }
    }
    for (unsigned i = 0; i < n; i++) {
        adjust_vm_reservation_on_node(d, group[i], node, false);
    }
    return fit;
}

/* Returns the best node for the whole group, or 0 with the reason in `why`. */
static uint32_t choose_group_target(struct decide *d, const struct op *o, struct vm **group, unsigned n,
                                    bool *might_fit_soon, char why[TEXT_SIZE])
{
    node_set fit = 0, preferred = 0;
    enum place_ground ground;
    char reason[TEXT_SIZE];
    bool open = false;

    text_copy(why, TEXT_SIZE, "no other node is available");
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        bool is_open = (d->open & NODE_BIT(id)) != 0; /* for `why`, prefer an available node */

        if (d->s->node[id].id == 0 || id == o->from) {
            continue;
        }
        text_copy(reason, sizeof reason, "no other node is available");
        fit |= group_fits(d, o, group, n, id, might_fit_soon, reason) && is_open ? NODE_BIT(id) : 0;
        if ((fit & NODE_BIT(id)) == 0 && is_open >= open) {
            open = is_open;
            text_format(why, TEXT_SIZE, "%s", reason);
        }
    }
    for (unsigned i = 0; i < n; i++) {
        preferred |= place_preferred(group[i]);
    }
    return fit != 0 ? place_best(d, fit, preferred, group[0], &ground) : 0;
}

static void begin_member_move(struct decide *d, const struct vm *vm, const struct op *o, uint32_t to,
                              bool returning_to_source)
{
    char why[TEXT_SIZE];

    if (returning_to_source) {
        text_format(why, sizeof why, "moving the VM back, because not all VMs of its %s could be migrated",
                    group_name(o));
    } else if (strcmp(vm->name, o->subject) == 0) {
        text_format(why, sizeof why, "the VM migrates with the other VMs of its %s", group_name(o));
    } else if (op_moves_exclusive_volume(o)) {
        text_format(why, sizeof why, "the VM must move with VM '%s'", o->subject);
    } else {
        text_format(why, sizeof why, "a rule keeps the VM together with VM '%s'", o->subject);
    }
    if (vm->claims == 0) {
        char text[TEXT_SIZE];

        text_format(text, sizeof text, "the VM is stopped, so only its owner node changes; %.300s", why);
        decide_emit_assign(d, vm, to, o->id, text);
        return;
    }
    (void)decide_emit_begin(d, vm, migrate_op_kind(d->s, vm, o->mode, to), o->id, vm->claim[0].node, to, why);
}

/* Finishes the group migration. `separated_vm` is a VM that ended up on a different node than its group.
 * `obstacle` is an obstacle that stopped the move, such as an unavailable target node. Each can be NULL. */
static void finish_group_move(struct decide *d, const struct op *o, const struct vm *separated_vm,
                              const char *obstacle)
{
    const char *error = o->cancel                                 ? "cancelled by the operator"
                        : o->error[0] != '\0' || obstacle == NULL ? o->error
                                                                  : obstacle;
    char why[TEXT_SIZE];

    if (separated_vm == NULL && obstacle == NULL && !op_is_spent(o)) {
        text_format(why, sizeof why, "all VMs of the %s are on the same node", group_name(o));
        decide_op_end(d, o, OPS_DONE, why);
        return;
    }
    if (separated_vm != NULL) {
        text_format(why, sizeof why, "%.250s; VM '%s' is now separated from its %s, on node '%s'", error,
                    separated_vm->name, group_name(o),
                    decide_node_name(d, vm_current_or_assigned_node(separated_vm)));
    } else {
        text_format(why, sizeof why, "%.250s; all VMs of the %s are on node '%s'", error, group_name(o),
                    decide_node_name(d, o->from));
    }
    decide_op_end(d, o, o->cancel ? OPS_CANCELLED : OPS_FAILED, why);
}

/* Returns why the node cannot accept VMs for the time being, or NULL if it can. */
static const char *why_node_unavailable(const struct decide *d, uint32_t node, char why[TEXT_SIZE])
{
    const struct node *n = state_node(d->s, node);
    bool there = n != NULL && n->state != NODE_OFFLINE && n->state != NODE_UNCLEAN;

    if (there && n->mode == MODE_ACTIVE) {
        return NULL;
    }
    text_format(why, TEXT_SIZE, "node '%s' is %s", decide_node_name(d, node),
                n == NULL ? "not a member"
                : there   ? node_mode_key(n->mode)
                          : node_state_text(d->s, n));
    return why;
}

/* Returns a VM of the group that is not on the node, or NULL. With `with_unknown_state`, searches only the
 * VMs whose state cannot be determined, and writes the reason to `why`. Without it, searches only the other
 * VMs. */
static const struct vm *find_group_vm_not_on_node(const struct decide *d, struct vm *const *group, unsigned n,
                                                  uint32_t node, bool with_unknown_state, char why[TEXT_SIZE])
{
    for (unsigned i = 0; i < n; i++) {
        if (vm_current_or_assigned_node(group[i]) != node &&
            (why_vm_state_is_unknown(d, group[i], why) != NULL) == with_unknown_state) {
            return group[i];
        }
    }
    return NULL;
}

/* Begins to move each VM of the group that can move and is not on node `to` yet. `returning_to_source` means
 * that the VMs return to their source node. */
static void begin_member_moves(struct decide *d, const struct op *o, struct vm *const *group, unsigned n,
                               uint32_t to, bool returning_to_source)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < n; i++) {
        if (vm_current_or_assigned_node(group[i]) != to && group[i]->claims != 0 && group[i]->wait &&
            why_vm_state_is_unknown(d, group[i], why) == NULL) {
            return; /* wait for the retry delay */
        }
    }
    for (unsigned i = 0; i < n; i++) {
        if (vm_current_or_assigned_node(group[i]) != to &&
            why_vm_state_is_unknown(d, group[i], why) == NULL) {
            begin_member_move(d, group[i], o, to, returning_to_source);
        }
    }
}

/* Fails the operation if a migrated VM still has placeholder files instead of its disk images, because it
 * can then neither resume nor return (D13). Returns true if any VM has such files. */
static bool fail_if_vm_still_has_placeholder_disks(struct decide *d, const struct op *o,
                                                   struct vm *const *group, unsigned n)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < n; i++) {
        if (vm_is_on_placeholders(group[i]) && group[i]->op != 0) {
            return true; /* wait for the VM's own operation, which gives the reason */
        }
        if (vm_is_on_placeholders(group[i])) {
            text_format(why, sizeof why, "VM '%s': %.310s", group[i]->name, group[i]->error);
            decide_op_end(d, o, OPS_FAILED, why);
            return true;
        }
    }
    return false;
}

/* Fails the operation, and returns true, if all VMs reached the target but one had to be rebooted (D13). */
static bool fail_if_vm_had_to_restart(struct decide *d, const struct op *o, struct vm *const *group,
                                      unsigned n)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < d->s->ops && op_moves_exclusive_volume(o) && o->error[0] != '\0'; i++) {
        const struct op *start = &d->s->op[i];

        for (unsigned k = 0; k < n && start->id > o->id && start->kind == OP_START && start->recovery; k++) {
            if (strcmp(start->subject, group[k]->name) == 0 && group[k]->claims == 1 &&
                group[k]->claim[0].index > start->id) {
                text_format(why, sizeof why,
                            "the VMs are on node '%s', but VM '%s' had to be restarted; %.180s",
                            decide_node_name(d, o->to), group[k]->name, o->error);
                decide_op_end(d, o, OPS_FAILED, why);
                return true;
            }
        }
    }
    return false;
}

/* Returns the operation's target node, or 0 if none has been chosen. Reassigning stopped VMs does not record
 * the target, so it is the node that has all of them. Choosing again could move them back and forth. */
static uint32_t chosen_group_target(const struct op *o, struct vm *const *group, unsigned n)
{
    uint32_t node = n > 0 ? vm_current_or_assigned_node(group[0]) : 0;

    if (o->to != 0) {
        return o->to;
    }
    for (unsigned i = 0; i < n; i++) {
        if (group[i]->claims != 0 || group[i]->owner != node) {
            return 0;
        }
    }
    return node != o->from ? node : 0;
}

static void decide_group_migration_step(struct decide *d, const struct op *o)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n = together_list_vms(d->s, o, group);
    bool soon = false, back = op_is_spent(o);
    char why[TEXT_SIZE], reason[TEXT_SIZE];
    const char *trouble = NULL;
    const struct vm *stuck;
    uint32_t to = chosen_group_target(o, group, n);

    for (unsigned i = 0; i < n; i++) {
        if (vm_is_busy(d, group[i])) {
            return; /* a VM of the group is still migrating or otherwise busy */
        }
    }
    if (fail_if_vm_still_has_placeholder_disks(d, o, group, n)) {
        return;
    }
    if (n > 0 && to == 0 && !back) {
        to = choose_group_target(d, o, group, n, &soon, why);
        if (to == 0 && !soon) {
            decide_op_end(d, o, OPS_FAILED, why);
        }
        if (to == 0) {
            return;
        }
    }
    stuck = find_group_vm_not_on_node(d, group, n, to, true, why);
    if (!back && (stuck != NULL || find_group_vm_not_on_node(d, group, n, to, false, reason) != NULL)) {
        trouble = stuck != NULL ? why : why_node_unavailable(d, to, why);
    }
    if (back || trouble != NULL) {
        back = true;
        to = o->from;
        stuck = find_group_vm_not_on_node(d, group, n, to, true, reason);
    }
    if (find_group_vm_not_on_node(d, group, n, to, false, reason) != NULL &&
        o->tries < op_row(o->kind)->tries + TRIES_BACK &&
        (!back || (stuck == NULL && why_node_unavailable(d, to, reason) == NULL))) {
        begin_member_moves(d, o, group, n, to, back);
    } else if (back || find_group_vm_not_on_node(d, group, n, to, false, reason) != NULL ||
               !fail_if_vm_had_to_restart(d, o, group, n)) {
        finish_group_move(
            d, o, stuck != NULL ? stuck : find_group_vm_not_on_node(d, group, n, to, false, reason), trouble);
    }
}

const struct op_driver op_together = {.cancel = cancel_group_migration, .next = decide_group_migration_step};
