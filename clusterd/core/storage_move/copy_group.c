/*
 * copy_group.c - storage migrations that involve a shared LVM volume group (D6).
 *
 * The cluster creates a logical volume for each disk, and removes it when it is no longer needed. LVM does
 * not coordinate the nodes, so only one node at a time may change a volume group, through a committed job.
 */
#include "core/storage_move/copy.h"
#include "core/op/op.h"
#include "core/volume/storage_driver.h"

#include <string.h>

#include "common/rc.h"
#include "common/units.h"

int volume_check_can_store_files(const struct volume *v, struct err *e)
{
    if (volume_has_files(v)) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "volume '%s' holds %s and cannot store files", v->name, volume_has(v));
    err_hint(e, "choose a volume of type directory: clusterctl volume list");
    return RC_REFUSED;
}

bool copy_involves_volume(const struct vm_copy *c, const struct volume *v)
{
    for (unsigned i = 0; c != NULL && i < c->files; i++) {
        if (path_is_below(c->file[i].from, v->path) || path_is_below(c->file[i].to, v->path)) {
            return true;
        }
    }
    return false;
}

bool copy_uses_lvm(const struct state *s, const struct vm_copy *c)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (storage_has_capabilities(s->volume[i], STORAGE_ACTIVATE) &&
            copy_involves_volume(c, s->volume[i])) {
            return true;
        }
    }
    return false;
}

bool copy_needs_non_file_target_disks(const struct state *s, const struct vm_copy *c)
{
    for (unsigned i = 0; i < c->files; i++) {
        const struct volume *v = c->file[i].is == COPIED_NOT ? vm_volume(s, c->file[i].to) : NULL;

        if (v != NULL && !storage_has_capabilities(v, STORAGE_FILES)) {
            return true;
        }
    }
    return false;
}

bool copy_job_modifies_volume_groups(enum job_kind kind)
{
    return kind == JOB_MAKE_DISKS || kind == JOB_DELETE;
}

const struct volume *copy_find_common_lvm_volume(const struct state *s, const struct vm *a,
                                                 const struct vm *b)
{
    for (unsigned i = 0; a != b && i < s->volumes; i++) {
        const struct volume *v = s->volume[i];

        if (storage_has_capabilities(v, STORAGE_ACTIVATE) && copy_involves_volume(a->copy, v) &&
            copy_involves_volume(b->copy, v)) {
            return v;
        }
    }
    return NULL;
}

/* Returns the node whose agent might be modifying a volume group for this VM, or 0. */
static uint32_t node_modifying_lvm_group_for_vm(const struct state *s, const struct vm *vm)
{
    const struct job *j = state_job(s, vm->job);

    return vm->copy == NULL                           ? 0
           : j == NULL                                ? vm->copy->agent_on
           : copy_job_modifies_volume_groups(j->kind) ? j->node
                                                      : 0;
}

bool copy_lvm_volume_group_is_busy(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *other = s->vm[i];
        uint32_t node = node_modifying_lvm_group_for_vm(s, other);
        const struct volume *v = node != 0 ? copy_find_common_lvm_volume(s, vm, other) : NULL;

        if (v != NULL) {
            text_format(why, TEXT_SIZE,
                        "node '%s' is modifying the LVM volume group of volume '%s' for VM '%s' (D6)",
                        s->node[node].name, v->name, other->name);
            return true;
        }
    }
    return false;
}

int check_groups(struct apply *a, const struct vm *vm)
{
    const struct op *o = state_op(a->s, vm->op);
    char why[TEXT_SIZE];

    if (a->e->num != JOB_SETTLE && a->e->num != JOB_DELETE &&
        copy_named_target_disk_is_in_use(a->s, vm, why)) {
        return reject(a, RC_REFUSED, "%s", why);
    }
    if (copy_job_modifies_volume_groups((enum job_kind)a->e->num)) {
        return copy_lvm_volume_group_is_busy(a->s, vm, why) ? reject(a, RC_REFUSED, "%s", why) : 0;
    }
    return a->e->num != JOB_SETTLE && copy_needs_non_file_target_disks(a->s, vm->copy) &&
                   (o == NULL || (o->phase & STORAGE_MADE) == 0)
               ? reject(a, RC_REFUSED,
                        "the target disks of VM '%s' have not been created or checked yet (D6, D12)",
                        vm->name)
               : 0;
}

static int refuse_full_volume_group(struct apply *a, const struct volume *v)
{
    /* released wording; LEGACY, of 0.1.0 */
    (void)reject(a, RC_REFUSED, "volume '%s' has no room for a logical volume: 0 of %llu MiB are free",
                 v->name, (unsigned long long)(v->size_bytes >> 20));
    advise(a, "free up space in the LVM volume group (lvremove, vgextend), or choose another volume: "
              "clusterctl volume list");
    return RC_REFUSED;
}

/* Rejects a volume on which the cluster cannot create disks. The messages must use the WORDING() macro,
 * because volume_drain_record_vm_refusal() stores them in the state, which must be identical on all
 * versions (A13). */
int check_takes_disks(struct apply *a, const struct volume *v)
{
    /* released wording; LEGACY, of 0.1.0 */
    const char *released = strcmp(v->type, "network") == 0 ? "a server's disks" : volume_has(v);

    if (storage_has_capabilities(v, STORAGE_ACTIVATE)) {
        /* The stored free space might be outdated, so a volume group that seems full is accepted,
         * and the agent checks the space. */
        if (v->free_bytes != 0 || (v->size_bytes != 0 && !LEGACY_BELOW(a->s, 7))) {
            return 0;
        }
        if (v->size_bytes != 0) {
            return refuse_full_volume_group(a, v);
        }
    } else if (storage_has_capabilities(v, STORAGE_FILES) ||
               (storage_has_capabilities(v, STORAGE_CREATE) && !LEGACY_BELOW(a->s, 7))) {
        return 0;
    }
    (void)reject(a, RC_REFUSED,
                 WORDING(a->s, "the cluster cannot create disks on volume '%s', because the volume holds %s",
                         "volume '%s' has %s, and the cluster can make none there"),
                 v->name, WORDING(a->s, volume_has(v), released));
    if (!LEGACY_BELOW(a->s, 7) && storage_has_capabilities(v, STORAGE_COPY_INTO)) {
        advise(a, "name an existing, empty disk as the target: clusterctl vm migrate VM --disk vda=%s:DEVICE",
               v->name);
        return RC_REFUSED;
    }
    advise(a, "create the new disk yourself, stop the VM, copy the old disk to the new one (qemu-img "
              "convert), then put the new disk in the definition: clusterctl vm edit VM");
    return RC_REFUSED;
}
