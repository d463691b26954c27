/* move_apply.c - safety checks for VMs that migrate with their exclusive volume (D5, D13). */
#include "core/exclusive/exclusive_move.h"

#include "core/op/op.h"
#include "core/volume/volume_identity.h"

/* ---- commands ---- */

int exclusive_check_migrate_command(struct apply *a, const struct vm *vm, enum migration_mode mode)
{
    const struct volume *v = vm->claims != 0 ? vm_exclusive(a->s, vm) : NULL;
    char why[TEXT_SIZE];

    if (v == NULL) {
        return 0;
    }
    if (LEGACY_BELOW(a->s, 7)) {
        return refuse_vm_bound_to_exclusive_volume(a, vm, v);
    }
    if (vm_is_on_placeholders(vm)) {
        (void)reject(a, RC_REFUSED, "VM '%s' has not resumed since its last migration (D13)", vm->name);
        advise(a, "see what the VM is waiting for: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    if (mode == MIG_LIVE && exclusive_prevents_live_migration(a->s, vm, mode, why)) {
        (void)reject(a, RC_REFUSED, "exclusive volume '%s' cannot move by live migration, because %s",
                     v->name, why);
        advise(a, "repeat the command without --live to use quick migration (save and restore)");
        return RC_REFUSED;
    }
    return 0;
}

bool exclusive_event_moves_volume_with_vm(const struct apply *a, const struct vm *vm)
{
    const struct event *e = a->e;

    return !LEGACY_BELOW(a->s, 7) && vm->claims != 0 &&
           (e->kind == EV_CMD_VM_MIGRATE ||
            (e->kind == EV_JOB && e->num == JOB_MIGRATE && (e->flags & EVF_VOLUME) != 0));
}

int placeholders_reject_cancel_if_arrived(struct apply *a, struct op *o)
{
    const struct vm *vm = state_vm(a->s, o->subject);

    if (vm == NULL || !vm_is_on_placeholders(vm)) {
        return 0;
    }
    (void)reject(a, RC_REFUSED,
                 "VM '%s' is already on node '%s', and cannot return until it has resumed there (D13)",
                 vm->name, a->s->node[vm->claim[0].node].name);
    advise(a, "see what the VM is waiting for: clusterctl explain vm %s", vm->name);
    return RC_REFUSED;
}

/* ---- jobs ---- */

static int check_vm_can_migrate_ahead_of_volume(struct apply *a, const struct vm *vm)
{
    const struct event *e = a->e;
    struct volume_group g;
    char why[TEXT_SIZE];

    volume_group_collect(a->s, vm_exclusive(a->s, vm), &g);
    if (g.volumes == 0 || (e->flags & EVF_PAUSED) == 0) {
        return reject(a, RC_REFUSED,
                      "only a VM that has an exclusive volume and arrives paused can use placeholders (D13)");
    }
    for (unsigned i = 0; i < g.volumes; i++) {
        if (g.volume[i]->held != NODE_BIT(e->node)) {
            return reject(a, RC_REFUSED,
                          "exclusive volume '%s' may be mounted on another node than '%s' (D5)",
                          g.volume[i]->name, a->s->node[e->node].name);
        }
    }
    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *other = a->s->vm[i];

        for (unsigned k = 0; k < other->claims; k++) {
            if (other->claim[k].placeholders != PLACEHOLDERS_NONE && other->claim[k].node != e->to &&
                other->claim[k].node != e->node && volume_group_is_used_by_vm(&g, other)) {
                return reject(a, RC_REFUSED, "VM '%s' is taking the same exclusive volume to node '%s' (D13)",
                              other->name, a->s->node[other->claim[k].node].name);
            }
        }
    }
    return exclusive_prevents_live_migration(a->s, vm, MIG_LIVE, why)
               ? reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated, because %s (D13)", vm->name, why)
               : 0;
}

int placeholders_check_job(struct apply *a, const struct vm *vm, enum job_kind kind)
{
    const struct claim *c = vm_claim(vm, a->e->node);

    if (c == NULL || c->placeholders == PLACEHOLDERS_NONE) {
        return exclusive_event_moves_volume_with_vm(a, vm) ? check_vm_can_migrate_ahead_of_volume(a, vm) : 0;
    }
    if (kind == JOB_RESUME) {
        return check_vm_volumes_mounted(a, vm, c->node) != 0 ? a->out->rc
                                                             : check_volumes_verified(a, vm, c->node);
    }
    /* Allow only jobs that neither save nor migrate the VM, because QEMU aborts if that happens before its
     * first resume. */
    return kind == JOB_STOP || kind == JOB_PROBE || job_row(kind)->needs == NEEDS_ANY
               ? 0
               : reject(a, RC_REFUSED, "VM '%s' has not reopened its disk images on node '%s' yet (D13)",
                        vm->name, a->s->node[c->node].name);
}

void placeholders_record_job_start(const struct apply *a, struct vm *vm, enum job_kind kind)
{
    struct claim *c = vm_claim(vm, a->e->node);

    if (exclusive_event_moves_volume_with_vm(a, vm)) {
        vm_claim(vm, a->e->to)->placeholders = PLACEHOLDERS_OPEN;
    } else if (kind == JOB_RESUME && c->placeholders == PLACEHOLDERS_OPEN) {
        c->placeholders = PLACEHOLDERS_REPLACING; /* from now on, the VM counts as using the volume (D5) */
    }
}

/* ---- failed mounts ---- */

void exclusive_record_mount_failure(struct apply *a, const struct volume *v, uint32_t node)
{
    struct volume_group g;

    volume_group_collect(a->s, LEGACY_BELOW(a->s, 7) ? NULL : v, &g);
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];
        struct claim *c = vm_claim(vm, node);
        struct op *o = state_op(a->s, vm->op);

        if (!volume_group_is_used_by_vm(&g, vm)) {
            continue;
        }
        if (c != NULL && c->placeholders == PLACEHOLDERS_OPEN) {
            c->mounts_failed++;
        }
        if (o != NULL && o->kind == OP_QUICK && vm->claims == 0 && o->to == node) {
            o->tried |= NODE_BIT(node);
            text_copy(o->error, sizeof o->error, v->error);
            together_abort_group_migration(a->s, o);
        } else if (o != NULL && o->kind == OP_QUICK && vm->claims == 0 && o->from == node) {
            o->phase |= QUICK_NO_RETURN;
        }
    }
}
