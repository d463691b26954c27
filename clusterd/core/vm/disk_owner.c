#include "core/vm/disk_owner.h"

#include <string.h>

#include "core/guest/guest.h"
#include "core/vm/template.h"

bool vm_has_or_will_have_disk(const struct vm *vm, const char *path)
{
    return disks_have(vm->disk, vm->disks, path) ||
           (vm->next != NULL && disks_have(vm->next->disk, vm->next->disks, path));
}

int disk_owner_refuse_backing_file(const struct state *s, const char *vm_name, const char *path,
                                   struct err *err)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *other = s->vm[i];

        if (other->has_backing_files && vm_has_backing_file(other, path) &&
            strcmp(other->name, vm_name) != 0) {
            (void)err_set(
                err, RC_REFUSED,
                "image '%.200s' is a backing file of VM '%s', and a write would corrupt that VM's disk (D18)",
                path, other->name);
            err_hint(err, "use a copy of the image, or make the disk <readonly/>");
            return RC_REFUSED;
        }
    }
    return 0;
}

static bool is_shareable(const struct vm_next *definition, const char *path)
{
    for (unsigned i = 0; i < definition->disks; i++) {
        if (strcmp(definition->disk[i], path) == 0) {
            return (definition->shared & (UINT64_C(1) << i)) != 0;
        }
    }
    return false;
}

static int check_new_disk(struct apply *a, const char *path, bool shareable)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *other = a->s->vm[i];

        if (vm_has_or_will_have_disk(other, path) && strcmp(other->name, a->e->subject) != 0 &&
            !(shareable && vm_shares_or_will_share_disk(other, path))) {
            return reject(a, RC_REFUSED, "disk '%.200s' has just been given to VM '%s' (D18)", path,
                          other->name);
        }
    }
    a->out->rc = disk_owner_refuse_backing_file(a->s, a->e->subject, path, &a->out->err);
    return a->out->rc;
}

int disk_owner_check_event(struct apply *a, const struct vm_next *definition)
{
    for (unsigned i = 0; i < a->e->kvs && !LEGACY_BELOW(a->s, 10); i++) {
        const struct kv *pair = &a->e->kv[i];

        if (strcmp(pair->key, NEW_DISK_KEY) == 0 &&
            check_new_disk(a, pair->value, is_shareable(definition, pair->value)) != 0) {
            return a->out->rc;
        }
    }
    return 0;
}
