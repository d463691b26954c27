/*
 * lost_path_decide.c - decides what happens to VMs whose node has lost access to their volume (D8). They
 * wait or migrate live, or the node is drained of all other VMs and then fenced.
 */
#include "core/exclusive/exclusive_move.h"
#include "core/vm/images.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/placement/impl.h"
#include "core/site/site.h"
#include "core/volume/luns.h"

#include <string.h>

#include "common/units.h"

#define LIVE_TRIES 2 /* live migrations to try per loss; each prefers a different target */
/* With the ID 0, a drain would count every operation without a parent as one of its own attempts. */
#define HYPOTHETICAL_ID UINT64_MAX

/* ---- decisions for one VM ---- */

/* Counts the VM's failed live migrations off the node since this loss. *failed_targets receives their
 * targets. */
static unsigned count_failed_migrations(const struct state *s, const struct vm *vm, uint32_t node,
                                        node_set *failed_targets)
{
    struct lost_storage lost;
    unsigned tries = 0;

    *failed_targets = 0;
    if (!vm_find_lost_storage(s, vm, node, &lost)) {
        return 0;
    }
    for (unsigned i = 0; i < s->ops; i++) {
        const struct op *o = &s->op[i];

        if (o->kind == OP_LIVE && o->from == node && o->id > lost.since && o->tries > 0 &&
            (o->flags & EVF_LOSS) != 0 && strcmp(o->subject, vm->name) == 0) {
            *failed_targets |= o->tried;
            tries++;
        }
    }
    return tries;
}

/* Whether a live migration is still worth trying. The attempts are limited (L2). */
static bool live_migration_is_worth_trying(const struct state *s, const struct vm *vm, uint32_t node,
                                           node_set *failed_targets)
{
    const struct claim *c = vm_claim(vm, node);
    unsigned tries = count_failed_migrations(s, vm, node, failed_targets);

    if (vm->fixed[0] != '\0' || vm_stuck_live(vm) != NULL || vm->set.migration == MIG_NONE ||
        vm->set.migration == MIG_QUICK || tries >= LIVE_TRIES) {
        return false;
    }
    if (vm_exclusive(s, vm) != NULL) {
        return false; /* without its storage, it cannot migrate with an exclusive volume (D13) */
    }
    return c->obs != OBS_UNKNOWN || (tries == 0 && vm->unclear_looks < UNCLEAR_LOOKS_STOP);
}

static void explain_storage_wait(struct decide *d, const struct lost_storage *lost, uint32_t node)
{
    const char *name = decide_node_name(d, node);

    if (!lost->is_long && loss_count_failed_fences(d->s, lost->since, node) != 0) {
        decide_note(d,
                    "node '%s' has lost access to %s '%s', and fencing the node failed; will retry "
                    "automatically (D8)",
                    name, lost->kind, lost->name);
    } else if (!lost->is_long) {
        decide_note(d,
                    "node '%s' has lost access to %s '%s'; if this lasts for %s, the VM will be moved to "
                    "another node (storage_loss_ms, D8)",
                    name, lost->kind, lost->name, duration_text(d->s->opt.storage_loss_ms).text);
    } else {
        decide_note(d,
                    "node '%s' has lost access to %s '%s'; the VM is not moved because no other node is "
                    "known to have write access (D8)",
                    name, lost->kind, lost->name);
    }
}

static void start_live_migration_after_loss(struct decide *d, const struct vm *vm,
                                            const struct lost_storage *lost, uint32_t from,
                                            node_set failed_targets)
{
    struct place p = {.avoid = NODE_BIT(from), .tried = failed_targets, .need_room = true};
    char why[TEXT_SIZE], text[TEXT_SIZE];
    struct event *e;
    bool soon = false;
    uint32_t to = place_choose(d, vm, &p, &soon, why);

    if (to == 0 && failed_targets != 0) { /* only the failed targets remain, so try them again */
        p.tried = 0;
        to = place_choose(d, vm, &p, &soon, why);
    }
    if (to == 0) {
        decide_note(d, "node '%s' has lost access to %s '%s', and the VM cannot be moved: %.200s (D8)",
                    decide_node_name(d, from), lost->kind, lost->name, why);
        return;
    }
    place_take(d, vm, to);
    text_format(text, sizeof text,
                "node '%s' has lost access to %s '%s', which other nodes can still write to; %.200s (D8)",
                decide_node_name(d, from), lost->kind, lost->name, why);
    e = decide_emit_begin(d, vm, OP_LIVE, 0, from, to, text);
    if (e != NULL) {
        e->flags = EVF_LOSS;
    }
}

static const struct vm *vm_requiring_evacuation(struct decide *d, const struct node *n);

/* Whether the VM can only wait on its node. It is then resumed periodically, because the mount might work
 * after all. Other VMs are not, because their QEMU could hang in the kernel and then no longer migrate. */
static bool vm_can_only_wait(const struct state *s, const struct vm *vm, const struct lost_storage *lost,
                             uint32_t node)
{
    enum storage_loss policy = vm_storage_loss_policy(s, vm);
    node_set tried;

    if (policy != LOSS_MIGRATE) {
        return policy == LOSS_WAIT;
    }
    return lost->others == 0 || !live_migration_is_worth_trying(s, vm, node, &tried);
}

bool decide_vm_after_storage_loss(struct decide *d, const struct vm *vm)
{
    uint32_t node = vm->claims == 1 ? vm->claim[0].node : 0;
    struct lost_storage lost;
    node_set tried;

    if (node == 0 || !vm_find_lost_storage(d->s, vm, node, &lost) || vm->wanted != WANT_RUNNING ||
        vm->suspended) {
        return false;
    }
    if (vm_can_only_wait(d->s, vm, &lost, node)) {
        decide_note(d,
                    "node '%s' has lost access to %s '%s'; %s, the VM resumes automatically when access "
                    "returns (D8)",
                    decide_node_name(d, node), lost.kind, lost.name,
                    vm_storage_loss_policy(d->s, vm) == LOSS_WAIT ? "with storage_loss=wait"
                                                                  : "because it cannot be live-migrated");
        return vm->wait;
    }
    if (!vm_should_migrate_after_loss(d->s, vm, node)) {
        explain_storage_wait(d, &lost, node);
        return true;
    }
    if (decide_paused(d)) {
        return true;
    }
    if (!live_migration_is_worth_trying(d->s, vm, node, &tried)) {
        (void)vm_requiring_evacuation(d, &d->s->node[node]);
    } else if (vm->wait) {
        decide_note(d, "%s; will retry automatically", vm->error);
    } else {
        start_live_migration_after_loss(d, vm, &lost, node, tried);
    }
    return true;
}

/*
 * Stops and restarts a paused VM on a stale mount, once a resume has failed after the storage came back.
 * QEMU can then neither read nor write through its open files, and they prevent a new mount of the volume.
 */
bool decide_vm_on_dead_mount(struct decide *d, const struct vm *vm)
{
    uint32_t node = vm->claim[0].node;
    char why[TEXT_SIZE];
    struct event *e;

    if (vm->conflicts == 0 || vm->claim[0].obs != OBS_PAUSED || !vm_comes_back(vm) || decide_paused(d)) {
        return false;
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(d->s, vm->disk[i]);

        if (v == NULL || (v->dead & NODE_BIT(node)) == 0) {
            continue;
        }
        text_format(why, sizeof why,
                    "the mount of volume '%s' on node '%s' is stale, so the VM's open files are unusable; "
                    "the cluster stops and restarts the VM (D8)",
                    v->name, decide_node_name(d, node));
        e = decide_emit_begin(d, vm, OP_STOP, 0, node, 0, why);
        if (e != NULL) {
            e->flags = EVF_FORCE;
        }
        return true;
    }
    return false;
}

/*
 * Handles a VM that gets I/O errors although its volume works. After an expired lease, the NFS client
 * marks QEMU's locks as lost, and all I/O through its open files fails from then on (D8). Only a new QEMU
 * process helps, so the VM is stopped. It starts as usual once the old process is known to be gone (C1).
 */
bool decide_vm_with_stale_files(struct decide *d, const struct vm *vm)
{
    const struct claim *c = &vm->claim[0];
    char why[TEXT_SIZE];
    struct event *e;

    if (vm->claims != 1 || c->obs != OBS_PAUSED || c->stale_resumes == 0 || vm->wanted != WANT_RUNNING ||
        vm->suspended || vm_may_be_at_site(vm) || vm_holds_last_copy_of_image(d->s, vm, NULL) /* D11 */) {
        return false;
    }
    if (!vm_comes_back(vm) || (!vm_has_stale_files(vm) && vm->restarts >= vm->set.restart_limit)) {
        if (!vm->wait || decide_node_op(d, c->node, OP_DRAIN) != NULL) {
            return false; /* let the caller try to resume the VM again */
        }
        decide_note(
            d,
            "the VM gets I/O errors on node '%s' although the storage works; the VM's %s setting prevents an "
            "automatic restart; restart it manually: clusterctl vm stop --force %s && clusterctl vm start %s",
            decide_node_name(d, c->node), vm->set.priority == PRIO_NONE ? "priority=none" : "restart_limit",
            vm->name, vm->name);
        return true;
    }
    if (!vm_has_stale_files(vm) || vm->wait || decide_paused(d)) {
        return false;
    }
    text_format(why, sizeof why,
                "the VM gets I/O errors on node '%s' although the storage works and has free space (typical "
                "of lost NFS locks); the VM is stopped and restarted (D8)",
                decide_node_name(d, c->node));
    e = decide_emit_begin(d, vm, OP_STOP, 0, c->node, 0, why);
    if (e != NULL) {
        e->flags = EVF_FORCE;
    }
    return true;
}

/* ---- decisions for the node ---- */

static bool node_has_prolonged_volume_loss(const struct state *s, uint32_t node)
{
    unsigned count;
    struct vm *const *vms = state_on(s, node, &count);

    for (unsigned i = 0; i < count; i++) {
        if (vms[i]->luns.loss.node == node && vms[i]->luns.loss.long_at != 0) {
            return true;
        }
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        if ((s->volume[i]->lost_long & NODE_BIT(node)) != 0) {
            return true;
        }
    }
    return false;
}

/* Returns the first VM that can leave the node only through fencing, or NULL. */
static const struct vm *first_vm_needing_node_fence(const struct state *s, uint32_t node)
{
    const bool has_loss = node_has_prolonged_volume_loss(s, node);
    node_set tried;

    for (unsigned i = 0; i < s->vms && has_loss; i++) {
        const struct vm *vm = s->vm[i];
        const struct job *j = state_job(s, vm->job);

        if (vm_claim(vm, node) != NULL && (j == NULL || j->kind == JOB_PROBE) &&
            vm_must_leave_after_loss(s, vm, node) && !live_migration_is_worth_trying(s, vm, node, &tried)) {
            return vm;
        }
    }
    return NULL;
}

bool quorum_holds_without_node(const struct decide *d, uint32_t node, char why[TEXT_SIZE])
{
    int all = __builtin_popcountll(d->w->members) + d->w->witness;
    int left = __builtin_popcountll(d->w->members & d->w->present & ~d->w->unstored & ~NODE_BIT(node)) +
               d->w->witness;

    text_format(why, TEXT_SIZE, "the remaining nodes would lose quorum (S2)");
    if (2 * left <= all) {
        return false;
    }
    /* N6, D8: the state does not yet show the loss of a node that has just left the membership. */
    for (node_set gone = d->w->members & ~d->w->present & ~NODE_BIT(node); gone != 0; gone &= gone - 1) {
        const struct node *other = state_node(d->s, node_set_first(gone));

        if (other != NULL && other->state == NODE_ONLINE) {
            text_format(why, TEXT_SIZE,
                        "VMs are moved off only one failing node at a time, and node '%s' is %s", other->name,
                        "not responding");
            return false;
        }
    }
    return true;
}

/* Whether an operator has cancelled the drain for this loss. It is then not begun again (L2). */
static bool operator_cancelled_loss_drain(const struct state *s, const struct vm *vm, uint32_t node,
                                          char why[TEXT_SIZE])
{
    struct lost_storage lost;

    if (!vm_find_lost_storage(s, vm, node, &lost)) {
        return false;
    }
    for (unsigned i = 0; i < s->ops; i++) {
        const struct op *o = &s->op[i];

        if (o->kind == OP_DRAIN && o->cancel && o->node == node && (o->flags & EVF_LOSS) != 0 &&
            o->id >= lost.since) {
            text_format(why, TEXT_SIZE,
                        "an operator cancelled the automatic fencing (to fence it manually: clusterctl node "
                        "fence %s)",
                        s->node[node].name);
            return true;
        }
    }
    return false;
}

bool vms_fit_elsewhere(struct decide *d, uint32_t node, vm_filter vm_is_selected, bool restart_each_alone,
                       char why[TEXT_SIZE])
{
    const struct place p = {.avoid = NODE_BIT(node), .need_room = true, .alone = restart_each_alone};
    struct usage before = d->used;
    node_set live_closed = d->live_closed;
    bool fit = true, soon = false;
    char reason[TEXT_SIZE];

    d->live_closed = 0; /* the VMs restart after the fence, so ignore live migration limits */
    for (unsigned i = 0; i < d->s->vms && fit; i++) {
        const struct vm *vm = d->s->vm[i];
        uint32_t to;

        if (vm_claim(vm, node) == NULL || !vm_is_selected(d->s, vm, node)) {
            continue;
        }
        to = place_choose(d, vm, &p, &soon, reason);
        fit = to != 0;
        if (fit) {
            d->used.mib[to] += place_need_mib(d->s, vm);
            d->used.huge_mib[to] += vm->reserved_huge_mib;
            d->used.cpus[to] += vm->cpus;
        } else {
            text_format(why, TEXT_SIZE, "VM '%s' could not be restarted on another node: %.250s", vm->name,
                        reason);
        }
    }
    d->used = before;
    d->live_closed = live_closed;
    return fit;
}

/* Whether the VM cannot leave the node, because it shares an exclusive volume with a VM that has lost its
 * storage and so keeps that volume there (D5). */
static bool vm_is_tied_to_stalled_vm(const struct state *s, const struct vm *vm, uint32_t node,
                                     char why[TEXT_SIZE])
{
    struct volume_group g;

    volume_group_collect(s, vm_exclusive(s, vm), &g);
    for (unsigned i = 0; i < s->vms && g.volumes > 0; i++) {
        const struct vm *other = s->vm[i];

        if (other != vm && vm_claim(other, node) != NULL &&
            vm_find_volume_lost_on_node(s, other, node) != NULL && volume_group_is_used_by_vm(&g, other)) {
            text_format(why, TEXT_SIZE,
                        "fencing would also stop VM '%s', which shares an exclusive volume with VM '%s'",
                        vm->name, other->name);
            return true;
        }
    }
    return false;
}

/* Whether this drain, real or hypothetical, can move all VMs off the node except those that have lost their
 * storage and await the fence. *some_remain says whether any such movable VM is still there. */
static bool vms_with_storage_can_leave_node(struct decide *d, const struct op *drain, bool *some_remain,
                                            char why[TEXT_SIZE])
{
    char note[TEXT_SIZE];
    bool noting = d->noting;

    *some_remain = false;
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (vm_claim(vm, drain->node) == NULL || vm_must_leave_after_loss(d->s, vm, drain->node)) {
            continue;
        }
        if (vm_is_tied_to_stalled_vm(d->s, vm, drain->node, why)) {
            return false;
        }
        *some_remain = d->noting = true;
        memcpy(note, d->note, sizeof note);
        if (drain_vm_is_blocked(d, vm, drain)) {
            text_format(why, TEXT_SIZE, "fencing would also stop VM '%s': %.250s", vm->name, d->note);
            d->noting = noting;
            return false;
        }
        d->noting = noting;
        memcpy(d->note, note, sizeof note);
    }
    return true;
}

static bool node_can_be_drained_and_fenced(struct decide *d, const struct vm *stalled_vm,
                                           const struct op *drain, bool *other_vms_remain,
                                           char why[TEXT_SIZE])
{
    const struct node *n = &d->s->node[drain->node];
    const struct op fence = {.kind = OP_DRAIN, .id = HYPOTHETICAL_ID, .node = n->id, .blocked = "shutdown"};
    bool possible;

    if (!quorum_holds_without_node(d, n->id, why) ||
        operator_cancelled_loss_drain(d->s, stalled_vm, n->id, why) ||
        !loss_allows_node_drain_or_fence(d->s, n, false, why)) {
        return false;
    }
    /* Pretend that the node is being drained, because only then does placement allow an exclusive volume
     * to move to another node. */
    d->assumed = &fence;
    possible = vms_fit_elsewhere(d, n->id, vm_must_leave_after_loss, false, why);
    d->assumed = drain;
    possible = possible && vms_with_storage_can_leave_node(d, drain, other_vms_remain, why);
    d->assumed = NULL;
    return possible;
}

/* Whether the drain is still unmounting an exclusive volume on the node. The fence waits for that: VMs
 * that have left might be paused until the volume follows them, and would stay paused if the fence failed.
 * A node that cannot write its journal runs no job, so it would never unmount (L2). */
static bool node_awaits_exclusive_unmount(const struct decide *d, uint32_t node)
{
    const struct state *s = d->s;

    for (unsigned i = 0; i < s->volumes && (d->w->unstored & NODE_BIT(node)) == 0; i++) {
        const struct volume *v = s->volume[i];

        if ((v->held & ~v->failed & NODE_BIT(node)) != 0 &&
            exclusive_find_vm_using_volume(s, v, node) == NULL) {
            return true;
        }
    }
    return false;
}

static struct event *emit_storage_loss_operation(struct decide *d, enum op_kind kind, uint32_t node,
                                                 const char *vm_name, const char *action_text)
{
    struct event *e = decide_emit(
        d, EV_OP_BEGIN,
        "VM '%s' cannot be live-migrated off node '%s', which has lost access to its volume; %s (D8)",
        vm_name, decide_node_name(d, node), action_text);

    if (e != NULL) {
        e->num = kind;
        e->node = node;
        e->flags = EVF_LOSS;
    }
    return e;
}

static struct op make_hypothetical_storage_loss_drain(uint32_t node)
{
    return (struct op){
        .kind = OP_DRAIN, .id = HYPOTHETICAL_ID, .node = node, .blocked = "wait", .flags = EVF_LOSS};
}

/* Returns a VM that has lost its storage and can leave only by fencing, if the node's drain for that
 * should begin now. Otherwise returns NULL, and records any obstacle in d->note. */
static const struct vm *vm_requiring_evacuation(struct decide *d, const struct node *n)
{
    const struct op would = make_hypothetical_storage_loss_drain(n->id);
    const struct vm *stuck = first_vm_needing_node_fence(d->s, n->id);
    char why[TEXT_SIZE];
    bool rest;

    if (stuck == NULL || n->state != NODE_ONLINE) {
        return NULL;
    }
    if (n->op != 0) {
        decide_note(d,
                    "VM '%s' has lost its storage and cannot be live-migrated; to restart it elsewhere, its "
                    "node will be fenced after all other VMs have left (D8)",
                    stuck->name);
    } else if (!node_can_be_drained_and_fenced(d, stuck, &would, &rest, why)) {
        decide_note(
            d, "VM '%s' cannot be live-migrated off the node, and the node is not being fenced: %.250s (D8)",
            stuck->name, why);
    } else {
        return stuck;
    }
    return NULL;
}

void decide_node_drain_on_storage_loss(struct decide *d, const struct node *n)
{
    const struct vm *stuck = vm_requiring_evacuation(d, n);

    d->nodes_wait |= node_has_prolonged_volume_loss(d->s, n->id);
    if (stuck != NULL) {
        (void)emit_storage_loss_operation(
            d, OP_DRAIN, n->id, stuck->name,
            "the node's other VMs will be moved off, and then the node will be fenced");
    }
}

void loss_decide_next_drain_step(struct decide *d, const struct op *drain)
{
    const struct node *n = state_node(d->s, drain->node);
    const struct vm *stuck =
        n != NULL && n->state == NODE_ONLINE ? first_vm_needing_node_fence(d->s, n->id) : NULL;
    char why[TEXT_SIZE];
    bool rest;

    if (stuck == NULL) {
        decide_op_end(
            d, drain, OPS_FAILED,
            n == NULL || n->state != NODE_ONLINE
                ? "the node was lost during the drain; its VMs are handled by failover instead"
                : "fencing is no longer needed to move a VM that lost its storage off the node (D8)");
    } else if (!node_can_be_drained_and_fenced(d, stuck, drain, &rest, why)) {
        decide_op_end(d, drain, OPS_FAILED, why);
    } else if (!rest && !node_awaits_exclusive_unmount(d, n->id) &&
               loss_allows_node_drain_or_fence(d->s, n, true, why)) {
        (void)emit_storage_loss_operation(
            d, OP_FENCE, n->id, stuck->name,
            "all VMs left on the node have lost their storage, so the node is fenced to restart them "
            "elsewhere");
    }
}

bool loss_fence_is_blocked(const struct state *s, const struct world *w, const struct node *n,
                           char why[TEXT_SIZE])
{
    const struct op would = make_hypothetical_storage_loss_drain(n->id);
    const struct vm *stuck =
        n->state == NODE_ONLINE && n->op == 0 ? first_vm_needing_node_fence(s, n->id) : NULL;
    struct decide d;
    bool rest, blocked;

    decide_init(&d, s, w, NULL);
    blocked = stuck != NULL && !node_can_be_drained_and_fenced(&d, stuck, &would, &rest, why);
    decide_fini(&d);
    return blocked;
}
