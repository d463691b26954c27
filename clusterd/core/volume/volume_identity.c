/* volume_identity.c - determines which nodes are allowed to use a volume (D9). */
#include "core/volume/volume_identity.h"

#include "core/storage_move/copy.h"
#include "core/exclusive/exclusive_move.h"
#include "core/op/op.h"

/* The first mount sets has_nonce. The size is not enough, because CephFS reports 0 while it has no manager.
 */
bool volume_is_new(const struct state *s, const struct volume *v)
{
    return v->size_bytes == 0 && (LEGACY_BELOW(s, 9) || !v->id.has_nonce);
}

node_set volume_verified_nodes(const struct volume *v)
{
    return v->online & ~v->id.unverified & ~v->id.different;
}

node_set volume_usable_nodes(const struct volume *v)
{
    return volume_verified_nodes(v) & ~v->id.unknown;
}

bool volume_is_being_verified(const struct volume *v, uint32_t node)
{
    node_set waiting = v->online & v->id.unverified & ~v->id.unknown & ~v->id.different;

    return (waiting & NODE_BIT(node)) != 0 && !v->id.disputed && nonce_choose_writer_node(v) != 0;
}

const struct volume *vm_volume_being_verified(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && volume_is_being_verified(v, node)) {
            return v;
        }
    }
    return NULL;
}

bool volume_unavailability_is_temporary(const struct volume *v, uint32_t node, char why[TEXT_SIZE])
{
    if ((v->online & NODE_BIT(node)) == 0) {
        const char *error = volume_error_on(v, NODE_BIT(node));

        text_format(why, TEXT_SIZE, "volume '%s' is not online on the node%s%s", v->name,
                    error[0] ? ": " : "", error);
        return ((v->wait | v->failed) & NODE_BIT(node)) == 0;
    }
    if ((v->id.different & NODE_BIT(node)) != 0) {
        text_format(why, TEXT_SIZE,
                    "the node sees different storage for volume '%s' than the cluster has on record (D9)",
                    v->name);
    } else if (v->id.disputed) {
        text_format(
            why, TEXT_SIZE,
            "the nodes see different storage for volume '%s', and it is unknown which is correct (D9)",
            v->name);
    } else if (!volume_is_being_verified(v, node)) {
        text_format(why, TEXT_SIZE, "cannot confirm that the node sees the shared storage of volume '%s': %s",
                    v->name, v->id.error);
    } else {
        text_format(why, TEXT_SIZE,
                    "the cluster is still checking that the node sees the shared storage of volume '%s' (D9)",
                    v->name);
    }
    return volume_is_being_verified(v, node);
}

const struct volume *copy_find_unverified_volume(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if ((volume_verified_nodes(s->volume[i]) & NODE_BIT(node)) == 0 &&
            copy_involves_volume(vm->copy, s->volume[i])) {
            return s->volume[i];
        }
    }
    return NULL;
}

bool vm_storage_is_same_on_both_nodes(const struct state *s, const struct vm *vm, uint32_t node_a,
                                      uint32_t node_b)
{
    node_set both = NODE_BIT(node_a) | NODE_BIT(node_b);

    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v == NULL || (volume_verified_nodes(v) & both) != both ||
            (volume_has_files(v) && v->id.current == 0)) {
            return false;
        }
    }
    return true;
}

bool vm_has_different_storage_on_node(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if ((s->volume[i]->id.different & NODE_BIT(node)) != 0 && vm_uses_volume(vm, s->volume[i])) {
            return true;
        }
    }
    return false;
}

/* Whether the job's agent opens the VM's files on this volume by path. If the volume were remounted
 * meanwhile, the agent would open them on the newly mounted storage. */
static bool job_opens_files(const struct job *j, const struct vm *vm, const struct volume *v)
{
    if (j->kind == JOB_START || j->kind == JOB_RESTORE || j->kind == JOB_TAKE_OVER ||
        j->kind == JOB_CHANGE_DISKS) {
        return vm_uses_volume(vm, v);
    }
    return (j->kind == JOB_MIRROR || j->kind == JOB_COPY || j->kind == JOB_MAKE_DISKS ||
            j->kind == JOB_DELETE) &&
           copy_involves_volume(vm->copy, v);
}

const struct vm *volume_find_vm_opening_files(const struct state *s, const struct volume *v, uint32_t node)
{
    for (unsigned i = 0; i < s->jobs && !LEGACY_BELOW(s, 7) && v->id.has_nonce; i++) {
        const struct job *j = &s->job[i];
        const struct vm *vm =
            j->node == node && job_row(j->kind)->subject == OF_VM ? state_vm(s, j->subject) : NULL;

        if (vm != NULL && job_opens_files(j, vm, v)) {
            return vm;
        }
    }
    return NULL;
}

const struct volume *copy_find_unmounted_job_volume(const struct state *s, const struct job *j)
{
    const struct vm *vm = j->kind == JOB_MIRROR || j->kind == JOB_COPY ? state_vm(s, j->subject) : NULL;

    for (unsigned i = 0; vm != NULL && i < s->volumes; i++) {
        const struct volume *v = s->volume[i];

        if (v->id.has_nonce && (v->online & NODE_BIT(j->node)) == 0 && job_opens_files(j, vm, v)) {
            return v;
        }
    }
    return NULL;
}

bool volume_has_vm_migrating_to_node(const struct state *s, const struct volume *v, uint32_t node)
{
    for (unsigned i = 0; i < s->vms && v->id.has_nonce; i++) {
        const struct claim *c = vm_claim(s->vm[i], node);

        if (c != NULL && c->from != 0 && vm_uses_volume(s->vm[i], v)) {
            return true;
        }
    }
    return false;
}

int check_volumes_verified(struct apply *a, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(a->s, vm->disk[i]);

        if (v != NULL && volume_is_exclusive(v) && exclusive_event_moves_volume_with_vm(a, vm)) {
            /* This exclusive volume moves with the VM, and is checked before the VM resumes (D13). */
            continue;
        }
        /* A node that is not verified might have mounted a copy of the storage, and would start the VM
         * from copied disks (D9). This also holds for a node on which the volume has failed. */
        if (v != NULL &&
            ((v->id.has_nonce ? ~volume_usable_nodes(v) : v->id.different) & NODE_BIT(node)) != 0) {
            return reject(a, RC_REFUSED,
                          "node '%s' has not confirmed that it sees the shared storage of volume '%s' (D9)",
                          a->s->node[node].name, v->name);
        }
    }
    return 0;
}
