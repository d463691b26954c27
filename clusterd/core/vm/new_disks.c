#include "core/vm/new_disks.h"

#include <string.h>

#include "core/vm/images.h"

static bool vm_has_disk(const struct vm *vm, const char *path)
{
    for (unsigned i = 0; vm->copy != NULL && i < vm->copy->files; i++) {
        if (strcmp(vm->copy->file[i].from, path) == 0) {
            return true;
        }
    }
    return disks_have(vm->disk, vm->disks, path) ||
           (vm->next != NULL && disks_have(vm->next->disk, vm->next->disks, path));
}

bool new_disk_is_used(const struct state *s, const char *vm_uuid, const char *path)
{
    const struct vm *vm = state_vm_by_uuid(s, vm_uuid);
    const struct removed_vm *removed = images_find_removed_vm_record(s, vm_uuid);

    for (unsigned i = 0; i < s->vms; i++) {
        if (vm_has_disk(s->vm[i], path)) {
            return true;
        }
    }
    return (vm != NULL && image_list_kind_of(vm->images.record, path) != IMAGE_KINDS) ||
           (removed != NULL &&
            (strstr(removed->xml, path) != NULL || image_list_kind_of(removed->record, path) != IMAGE_KINDS));
}

bool new_disks_creator_has_ended(const struct state *s, const struct disk_creator *creator, uint32_t self)
{
    const struct node *n = state_node(s, creator->node);

    if (n == NULL || s->index < creator->index) { /* an older state shows an earlier boot or fence */
        return false;
    }
    if (n->boot[0] == '\0') { /* it was removed and added again, and has not announced itself since */
        return false;
    }
    /* A node that has only left the cluster is still running its processes. */
    return n->id == self || strcmp(n->boot, creator->boot) != 0 || (n->state == NODE_OFFLINE && n->fenced);
}
