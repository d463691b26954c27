/* move_decide.c - decides where an exclusive volume moves, and handles the VMs that wait for it (D5, D13). */
#include "core/exclusive/exclusive_move.h"

#include "core/op/op.h"
#include "core/vm/resume.h"
#include "core/volume/volume_identity.h"

#include <string.h>

#define MOUNT_TRIES_MIN 3
#define MOUNT_PAUSE_MS  10000 /* delay between two mount attempts; see deadline.c */

bool exclusive_any_vm_is_in_transit(const struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm_is_on_placeholders(vm) ||
            (vm_current_migration_op(s, vm) != NULL && vm_exclusive(s, vm) != NULL)) {
            return true;
        }
    }
    return false;
}

/* ---- VMs that have migrated and wait for their volume ---- */

/*
 * Returns how many mounts may fail on the target before the VMs that wait there are restarted from their
 * disks. The limit is high enough to outlast a multipath failover. It is multiplied by the number of
 * volumes, because each VM has one failure counter for all of them.
 */
static unsigned max_mount_attempts(const struct state *s, const struct volume_group *g)
{
    unsigned tries = 1 + 2 * s->opt.storage_loss_ms / MOUNT_PAUSE_MS;

    return g->volumes * (tries > MOUNT_TRIES_MIN ? tries : MOUNT_TRIES_MIN);
}

/* Whether the VM still uses a volume of the group on a node other than `node`. */
static bool vm_uses_group_on_other_node(const struct volume_group *g, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < g->volumes; i++) {
        if ((vm_claim_set(vm) & g->volume[i]->held & ~NODE_BIT(node)) != 0 &&
            vm_uses_volume(vm, g->volume[i])) {
            return true;
        }
    }
    return false;
}

static unsigned count_failed_quick_migrations(const struct state *s, const struct vm *vm,
                                              uint64_t after_op_id)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->ops; i++) {
        const struct op *o = &s->op[i];

        n += o->id > after_op_id && o->kind == OP_QUICK && o->state > OPS_DONE &&
             strcmp(o->subject, vm->name) == 0;
    }
    return n;
}

static bool vm_can_follow_volume(const struct state *s, const struct vm *vm, uint64_t after_op_id)
{
    return vm->op != 0 || vm->wanted != WANT_RUNNING ||
           (vm->fixed[0] == '\0' && vm->set.migration != MIG_NONE && vm_moves_saved(s, vm) &&
            count_failed_quick_migrations(s, vm, after_op_id) < DRAIN_TRIES &&
            !vm_state_stays_unresolved(vm));
}

/* `c` is the claim of a migrated VM that waits for the group's volumes. Returns true, with the reason in
 * `why`, if they can no longer be mounted on that node. */
static bool volumes_cannot_be_mounted_on_target(const struct decide *d, const struct volume_group *g,
                                                const struct claim *c, char why[TEXT_SIZE])
{
    const char *node = decide_node_name(d, c->node);

    if (c->placeholders != PLACEHOLDERS_OPEN) {
        return false;
    }
    for (unsigned i = 0; i < g->volumes; i++) {
        const struct volume *v = g->volume[i];
        const char *error = volume_error_on(v, NODE_BIT(c->node));

        if ((c->mounts_failed >= max_mount_attempts(d->s, g) && (v->online & NODE_BIT(c->node)) == 0) ||
            (v->online & v->id.different & NODE_BIT(c->node)) != 0) {
            text_format(why, TEXT_SIZE, "node '%s' cannot mount exclusive volume '%s'%s%.170s", node, v->name,
                        error[0] ? ": " : "", error);
            return true;
        }
    }
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (vm_uses_group_on_other_node(g, vm, c->node) && !vm_can_follow_volume(d->s, vm, c->index)) {
            text_format(why, TEXT_SIZE,
                        "VM '%s' uses the same exclusive volume and cannot follow to node '%s'", vm->name,
                        node);
            return true;
        }
    }
    return false;
}

uint32_t exclusive_node_with_vms_awaiting_mount(const struct decide *d, const struct volume_group *g)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];
        const struct claim *c = &vm->claim[0];

        if (vm_is_on_placeholders(vm) && volume_group_is_used_by_vm(g, vm) &&
            d->s->node[c->node].state != NODE_UNCLEAN && decide_unheard(d, c->node) == NULL &&
            !volumes_cannot_be_mounted_on_target(d, g, c, why)) {
            return c->node;
        }
    }
    return 0;
}

/* Writes why a migrated VM is still paused, waiting for volume v. Sets *stalled if the wait might never
 * finish, so that the operation fails (L2). */
static void describe_volume_wait(const struct decide *d, const struct volume *v, const struct claim *c,
                                 bool *stalled, char why[TEXT_SIZE])
{
    uint32_t node = c->node, holder = node_set_first(v->held & ~NODE_BIT(node));
    const struct vm *user = holder != 0 ? exclusive_find_vm_using_volume(d->s, v, holder) : NULL;
    const char *name = decide_node_name(d, holder);

    *stalled = holder != 0 && decide_unheard(d, holder) != NULL;
    if (holder != 0 && (*stalled || ((v->failed | v->wait) & NODE_BIT(holder)) != 0)) {
        text_format(why, TEXT_SIZE,
                    "the VM is paused until node '%s' releases volume '%s' (to force that: clusterctl node "
                    "fence %s): %.150s",
                    name, v->name, name, *stalled ? decide_unheard(d, holder) : v->error);
    } else if (user != NULL) {
        *stalled = vm_unheard(d, user) != 0;
        text_format(why, TEXT_SIZE,
                    "the VM is paused until VM '%s' no longer uses volume '%s' on node '%s' (D5)", user->name,
                    v->name, name);
    } else if (holder != 0) {
        text_format(why, TEXT_SIZE, "the VM is paused until node '%s' has unmounted volume '%s' (D5)", name,
                    v->name);
    } else if ((v->online & NODE_BIT(node)) != 0) {
        *stalled = !volume_unavailability_is_temporary(v, node, why);
    } else if (c->mounts_failed > 0) {
        struct volume_group g;

        volume_group_collect(d->s, v, &g);
        text_format(why, TEXT_SIZE,
                    "the VM is paused until node '%s' has mounted volume '%s'; %u of %u attempts "
                    "(storage_loss_ms) have failed: %.240s",
                    decide_node_name(d, node), v->name, c->mounts_failed, max_mount_attempts(d->s, &g),
                    v->error);
    } else {
        const char *error = volume_error_on(v, NODE_BIT(node));

        text_format(why, TEXT_SIZE, "the VM is paused until node '%s' has mounted volume '%s'%s%.200s",
                    decide_node_name(d, node), v->name, error[0] ? ": " : "", error);
    }
}

/* Returns a volume that the VM still needs on the node, or NULL. Before its first resume, the VM waits for
 * all volumes of the group, even those it does not use. Once it runs, its own volumes could not move back
 * if another one failed to mount. */
static const struct volume *find_volume_missing_on_node(const struct state *s, const struct volume_group *g,
                                                        const struct vm *vm, uint32_t node)
{
    if (vm->claim[0].placeholders == PLACEHOLDERS_OPEN && volume_group_find_unmounted(g, node) != NULL) {
        return volume_group_find_unmounted(g, node);
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && (volume_usable_nodes(v) & NODE_BIT(node)) == 0) {
            return v;
        }
    }
    return NULL;
}

enum placeholder_step decide_step_for_placeholder_vm(struct decide *d, const struct vm *vm,
                                                     const struct op *o, char why[TEXT_SIZE])
{
    const struct claim *c = &vm->claim[0];
    const struct volume *missing;
    struct volume_group g;
    char reason[TEXT_SIZE];
    bool stalled;

    if (!vm_is_on_placeholders(vm) || (o != NULL ? o->kind == OP_STOP : vm->wanted != WANT_RUNNING)) {
        return PLACEHOLDERS_PROCEED;
    }
    if (o != NULL && o->kind != OP_LIVE && o->kind != OP_START) {
        decide_op_failed(d, o, "the VM has not resumed since its last migration (D13)");
        return PLACEHOLDERS_HANDLED;
    }
    volume_group_collect(d->s, vm_exclusive(d->s, vm), &g);
    if (volumes_cannot_be_mounted_on_target(d, &g, c, reason)) {
        text_format(why, TEXT_SIZE, "the VM cannot resume and is restarted from its disks, because %.310s",
                    reason);
        if (o == NULL) {
            return PLACEHOLDERS_ABANDON;
        }
        decide_op_end(d, o, OPS_FAILED, why);
        return PLACEHOLDERS_HANDLED;
    }
    missing = find_volume_missing_on_node(d->s, &g, vm, c->node);
    if (missing != NULL && !volume_is_exclusive(missing)) {
        stalled = !volume_unavailability_is_temporary(missing, c->node, why);
    } else if (missing != NULL) {
        describe_volume_wait(d, missing, c, &stalled, why);
    } else if (o != NULL) {
        return PLACEHOLDERS_PROCEED;
    } else {
        /* Resume the VM before any other step, because a drain cannot save it while it has placeholder
         * files instead of its images. */
        if (!decide_note_if_resume_abandoned(d, vm) && !vm->wait && !decide_paused(d)) {
            (void)decide_emit_begin(d, vm, OP_START, 0, c->node, c->node,
                                    "the VM's exclusive volume has arrived, so the VM can resume (D13)");
        }
        return PLACEHOLDERS_HANDLED;
    }
    if (o != NULL && stalled) {
        decide_op_end(d, o, OPS_FAILED, why);
    }
    decide_note(d, "%s", why);
    return PLACEHOLDERS_HANDLED;
}

/* ---- VMs that are still on the source node ---- */

/* Returns `target_node` if the VM still uses the group's volumes elsewhere, and can begin a quick migration
 * to `target_node` now. Otherwise returns 0. */
static uint32_t target_if_vm_must_follow_volume(const struct decide *d, const struct volume_group *g,
                                                uint32_t target_node, const struct vm *vm)
{
    const struct claim *c = &vm->claim[0];

    if (target_node == 0 || vm->claims != 1 || (c->obs != OBS_RUNNING && c->obs != OBS_PAUSED)) {
        return 0;
    }
    if (c->half || vm->saved.tag != 0 || (vm->copy != NULL && vm->copy->unsettled)) {
        return 0;
    }
    if (vm->op != 0 || vm->job != 0 || vm->wanted != WANT_RUNNING) {
        return 0;
    }
    return vm_uses_group_on_other_node(g, vm, target_node) && decide_ready(d, c->node) ? target_node : 0;
}

bool exclusive_vm_must_follow_volume(const struct decide *d, const struct vm *vm)
{
    struct volume_group g;

    volume_group_collect(d->s, vm_exclusive(d->s, vm), &g);
    return g.volumes > 0 &&
           target_if_vm_must_follow_volume(d, &g, exclusive_node_with_vms_awaiting_mount(d, &g), vm) != 0;
}

void decide_vms_following_volume(struct decide *d, const struct volume *v)
{
    struct volume_group g;
    uint32_t node;

    volume_group_collect(d->s, v, &g);
    node = exclusive_node_with_vms_awaiting_mount(d, &g);
    for (unsigned i = 0; i < d->s->vms && node != 0; i++) {
        const struct vm *vm = d->s->vm[i];
        const struct volume *first = vm_exclusive(d->s, vm);

        if ((first == NULL || first == v) && (!vm->wait || vm->tries <= 1) &&
            target_if_vm_must_follow_volume(d, &g, node, vm) != 0) {
            (void)decide_emit_begin(d, vm, OP_QUICK, 0, vm->claim[0].node, node,
                                    "another VM is paused on the target node until this VM has left their "
                                    "exclusive volume (D13)");
        }
    }
}

/* ---- the volume's destination ---- */

/* Whether the node accepts VMs now, or will shortly. */
static bool node_can_receive_vms(const struct decide *d, uint32_t node)
{
    const struct node *n = state_node(d->s, node);

    return n != NULL && n->mode == MODE_ACTIVE && n->state != NODE_OFFLINE && n->state != NODE_UNCLEAN &&
           !n->stopped && decide_unheard(d, node) == NULL && !node_is_leaving(d->s, n);
}

/* Returns the node where the VM's migration needs the volume, or 0. A saved VM returns to its source if
 * the target has failed. */
static uint32_t node_where_migration_needs_volume(const struct decide *d, const struct vm *vm)
{
    const struct op *o = vm_current_migration_op(d->s, vm);

    if (o == NULL || o->state != OPS_RUNNING) {
        return 0;
    }
    if (o->to != o->from && node_can_receive_vms(d, o->to) && (o->tried & NODE_BIT(o->to)) == 0) {
        return o->to;
    }
    return o->kind == OP_QUICK && vm->claims == 0 && (o->phase & QUICK_NO_RETURN) == 0 &&
                   node_can_receive_vms(d, o->from) && (o->tried & NODE_BIT(o->from)) == 0
               ? o->from
               : 0;
}

uint32_t exclusive_destination_node(const struct decide *d, const struct volume *v)
{
    struct volume_group g;
    node_set held = 0;
    uint32_t node;

    if (!exclusive_any_vm_is_in_transit(d->s)) {
        return 0;
    }
    volume_group_collect(d->s, v, &g);
    node = exclusive_node_with_vms_awaiting_mount(d, &g);
    if (node != 0) {
        return node;
    }
    for (unsigned i = 0; i < d->s->vms && node == 0; i++) {
        const struct vm *vm = d->s->vm[i];

        node = vm->op != 0 && !vm_is_on_placeholders(vm) && volume_group_is_used_by_vm(&g, vm)
                   ? node_where_migration_needs_volume(d, vm)
                   : 0;
    }
    for (unsigned i = 0; i < g.volumes && node != 0; i++) {
        held |= g.volume[i]->held & ~NODE_BIT(node);
    }
    for (; held != 0; held &= held - 1) {
        if (volume_group_find_vm_not_leaving_node(d->s, &g, node_set_first(held)) != NULL) {
            return 0;
        }
    }
    return node;
}

static bool vm_migration_moves_its_volume(const struct decide *d, const struct vm *vm)
{
    const struct op *o = vm_current_migration_op(d->s, vm);

    if (o != NULL) {
        return vm->claims == 1 && vm->claim[0].node == o->from && (o->flags & EVF_LOSS) == 0;
    }
    return vm->op == 0 && (vm->claims == 1 || vm->wanted != WANT_RUNNING) &&
           together_op_moves_volume(d->s, vm);
}

node_set exclusive_allowed_target_nodes(const struct decide *d, const struct vm *vm, const struct volume *v)
{
    bool leaves = vm_migration_moves_its_volume(d, vm);
    uint32_t node;

    if (!leaves || v->online == 0 || v->held != v->online) {
        return 0;
    }
    node = exclusive_destination_node(d, v);
    return node != 0 ? NODE_BIT(node) : ~(v->failed | v->id.different);
}
