/* exclusive_start.c - when and how the VMs of an exclusive volume begin to migrate (D5, D13). */
#include "core/exclusive/exclusive_move.h"
#include "core/op/op.h"

/* Returns the node to which a VM on one of the exclusive volumes in g is already migrating, or 0.
 * Migrations decided in the current round count too. */
static uint32_t group_migration_target(const struct decide *d, const struct volume_group *g, uint32_t from)
{
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        for (unsigned k = 0; k < vm->claims; k++) {
            if (vm->claim[k].placeholders != PLACEHOLDERS_NONE && vm->claim[k].node != from &&
                volume_group_is_used_by_vm(g, vm)) {
                return vm->claim[k].node;
            }
        }
    }
    for (unsigned i = 0; d->out != NULL && i < d->out->n; i++) {
        const struct event *e = &d->out->e[i];

        if (e->kind == EV_JOB && e->num == JOB_MIGRATE && (e->flags & EVF_VOLUME) != 0 &&
            volume_group_is_used_by_vm(g, state_vm(d->s, e->subject))) {
            return e->to;
        }
    }
    return 0;
}

/* Like choose_migration_target(), but ignores migrations_per_node: the VMs of an exclusive volume stay
 * paused on the target until the last one has left the source, so none should wait. Fails the operation if
 * the chosen node is not `required_target`. */
static uint32_t choose_target_ignoring_slot_limit(struct decide *d, const struct vm *vm, const struct op *o,
                                                  uint32_t required_target, char why[TEXT_SIZE])
{
    uint32_t from = vm->claim[0].node, leaving = d->leaving[from], arriving = d->arriving[required_target],
             chosen;

    d->leaving[from] = d->arriving[required_target] = 0;
    chosen = choose_migration_target(d, vm, o, from, why);
    d->leaving[from] += leaving;
    d->arriving[required_target] += arriving;
    if (chosen != 0 && chosen != required_target) {
        text_format(why, TEXT_SIZE, "the VM's exclusive volume is already moving to node '%s'",
                    decide_node_name(d, required_target));
        decide_op_failed(d, o, why);
    }
    return chosen == required_target ? required_target : 0;
}

/* Returns true, with the reason in `why`, if the exclusive volumes in g and their VMs cannot leave the
 * node by live migration. `move_has_begun` means that one of the VMs is already migrating. */
static bool group_cannot_leave_live(const struct decide *d, const struct volume_group *g, const struct vm *vm,
                                    bool move_has_begun, char why[TEXT_SIZE])
{
    uint32_t from = vm->claim[0].node;
    const struct vm *stayer = volume_group_find_vm_not_leaving_node(d->s, g, from);

    for (unsigned i = 0; i < g->volumes; i++) {
        if (g->volume[i]->held != NODE_BIT(from)) {
            text_format(why, TEXT_SIZE, "exclusive volume '%s' may be mounted on another node (D5)",
                        g->volume[i]->name);
            return true;
        }
    }
    if (stayer != NULL && (!move_has_begun || exclusive_move_is_blocked_by_other_vm(d->s, vm, from))) {
        text_format(why, TEXT_SIZE, "VM '%s' uses the same exclusive volume, and is not migrating",
                    stayer->name);
        return true;
    }
    return exclusive_prevents_live_migration(d->s, vm, MIG_LIVE, why);
}

/* Checks, before the first VM leaves, that node `to` can take all VMs on the exclusive volumes in g. If it
 * cannot, fails the operation and returns false. */
static bool group_fits_target(struct decide *d, const struct volume_group *g, const struct op *o, uint32_t to)
{
    const struct place p = {.need_room = false};
    char reason[TEXT_SIZE], why[TEXT_SIZE];
    bool soon = false;

    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (vm->claims == 1 && vm->claim[0].node == o->from && volume_group_is_used_by_vm(g, vm) &&
            !place_fits(d, vm, to, &p, &soon, reason)) {
            text_format(why, sizeof why,
                        "VM '%s' uses the same exclusive volume, and cannot run on node '%s': %.150s",
                        vm->name, decide_node_name(d, to), reason);
            decide_op_failed(d, o, why);
            return false;
        }
    }
    return true;
}

/* Prefixes `why`, which explains the choice of node, with the migration method and its reason. */
static void prepend_migration_method_to_reason(const struct volume_group *g, const char *method,
                                               char why[TEXT_SIZE])
{
    char choice[TEXT_SIZE];

    text_copy(choice, sizeof choice, why);
    text_format(why, TEXT_SIZE, "exclusive volume '%s'%s moves too, so %s%s%s", g->volume[0]->name,
                g->volumes > 1 ? " (and others)" : "", method, choice[0] != '\0' ? "; " : "", choice);
}

uint32_t exclusive_live_migration_target(struct decide *d, const struct vm *vm, const struct op *o,
                                         char why[TEXT_SIZE])
{
    struct volume_group g;
    uint32_t to;

    volume_group_collect(d->s, vm_exclusive(d->s, vm), &g);
    to = group_migration_target(d, &g, vm->claim[0].node);
    if (group_cannot_leave_live(d, &g, vm, to != 0, why)) {
        decide_op_failed(d, o, why);
        return 0;
    }
    if (to != 0) {
        to = choose_target_ignoring_slot_limit(d, vm, o, to, why);
    } else {
        to = choose_migration_target(d, vm, o, vm->claim[0].node, why);
        to = to != 0 && group_fits_target(d, &g, o, to) ? to : 0;
    }
    if (to != 0) {
        prepend_migration_method_to_reason(&g, "the VM is paused until the target has mounted it (D13)", why);
    }
    return to;
}

/* What ocf:heartbeat:Filesystem does by default. */
#define KILLS ", and unmounting kills other processes that use the volume"

uint32_t exclusive_quick_migration_target(struct decide *d, const struct vm *vm, const struct op *o,
                                          char why[TEXT_SIZE])
{
    char reason[TEXT_SIZE], method[TEXT_SIZE] = "the VM is saved on it" KILLS;
    const struct vm *copier;
    struct volume_group g;
    uint32_t to;

    volume_group_collect(d->s, vm_exclusive(d->s, vm), &g);
    to = exclusive_node_with_vms_awaiting_mount(d, &g);
    if (to != 0 && to != vm->claim[0].node) {
        text_format(why, TEXT_SIZE, "another VM is paused on node '%s' until this VM has left their volume",
                    decide_node_name(d, to));
        return to;
    }
    copier = volume_group_find_vm_with_open_copy(d->s, &g, vm->claim[0].node);
    if (copier != NULL) {
        text_format(why, TEXT_SIZE,
                    "the storage migration of VM '%s' has a file open on the same exclusive volume",
                    copier->name);
        decide_op_failed(d, o, why);
        return 0;
    }
    to = choose_migration_target(d, vm, o, vm->claim[0].node, why);
    if (exclusive_prevents_live_migration(d->s, vm, MIG_AUTO, reason)) {
        text_format(method, sizeof method, "the VM is saved on it (no live migration: %.200s)" KILLS, reason);
    }
    if (to != 0) {
        prepend_migration_method_to_reason(&g, method, why);
    }
    return to;
}

bool exclusive_drain_can_migrate_live(const struct decide *d, const struct vm *vm)
{
    uint32_t from = vm->claim[0].node;
    const struct op *drain = decide_node_op(d, from, OP_DRAIN);
    enum migration_mode mode = drain != NULL ? drain->mode : MIG_AUTO;
    struct volume_group g;

    if (mode == MIG_QUICK || live_migration_has_no_target(d, from) ||
        exclusive_prevents_live_migration(d->s, vm, MIG_AUTO, NULL)) {
        return false;
    }
    volume_group_collect(d->s, vm_exclusive(d->s, vm), &g);
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *one = d->s->vm[i];

        if (vm_claim(one, from) == NULL || !volume_group_is_used_by_vm(&g, one)) {
            continue;
        }
        /* If any VM of the volume has failed to move or cannot move live, all use quick migration, which
         * can be undone if it fails too. */
        if (one->tries > 0 || one->wait || one->fixed[0] != '\0' || one->set.migration == MIG_NONE ||
            (one->op != 0 && state_op(d->s, one->op)->kind != OP_LIVE)) {
            return false;
        }
    }
    return true;
}
