#include "core/vm/template.h"

#include <string.h>

#include "common/image_list.h"
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/vm/images.h"

/* ---- linked clones ---- */

bool vm_has_backing_file(const struct vm *vm, const char *path)
{
    const char *at = vm->images.record;
    struct image_entry entry;

    if (!images_record_has_backing_files(vm)) {
        return false;
    }
    while (image_list_parse_next_entry(&at, &entry)) {
        if (entry.kind == IMAGE_BACKING && strcmp(entry.path, path) == 0) {
            return true;
        }
    }
    return false;
}

/* A VM's list of disks can include its backing files. Two VMs that only share one are not linked. */
static bool is_linked_through(const struct vm *clone, const struct vm *base, const char *path)
{
    return clone != base && vm_has_backing_file(clone, path) && !vm_has_backing_file(base, path);
}

bool vm_is_linked_clone_of(const struct vm *clone, const struct vm *base)
{
    for (unsigned i = 0; i < base->disks && vm_is_template(base); i++) {
        if (is_linked_through(clone, base, base->disk[i])) {
            return true;
        }
    }
    return false;
}

static int reject_for_clone(struct apply *a, const struct vm *vm, const struct vm *clone)
{
    (void)reject(a, RC_REFUSED, "VM '%s' is a linked clone of template '%s' and depends on its disks (D10)",
                 clone->name, vm->name);
    advise(a,
           "remove its linked clones first; to keep the data of one, make a full copy: clusterctl vm clone "
           "%s NEW",
           clone->name);
    return RC_REFUSED;
}

int template_check_no_linked_clones(struct apply *a, const struct vm *vm)
{
    for (unsigned i = 0; i < a->s->vms && vm_is_template(vm); i++) {
        if (vm_is_linked_clone_of(a->s->vm[i], vm)) {
            return reject_for_clone(a, vm, a->s->vm[i]);
        }
    }
    return 0;
}

int template_check_definition(struct apply *a, const struct vm *vm, const struct vm_next *d)
{
    for (unsigned k = 0; k < vm->disks && vm_is_template(vm); k++) {
        for (unsigned i = 0; i < a->s->vms && !disks_have(d->disk, d->disks, vm->disk[k]); i++) {
            if (is_linked_through(a->s->vm[i], vm, vm->disk[k])) {
                return reject_for_clone(a, vm, a->s->vm[i]);
            }
        }
    }
    return 0;
}

/* The overlays were created before this event, and nothing has protected the template meanwhile. */
static bool can_back_new_clone(const struct vm *base, const struct vm *clone)
{
    const char *at = clone->images.record;
    struct image_entry entry;

    if (base == NULL || base->op != 0 || base->job != 0 || (base->copy != NULL && base->copy->unsettled) ||
        !vm_is_linked_clone_of(clone, base)) {
        return false;
    }
    while (image_list_parse_next_entry(&at, &entry)) {
        if (entry.kind == IMAGE_BACKING &&
            (!disks_have(base->disk, base->disks, entry.path) ||
             (base->next != NULL && !disks_have(base->next->disk, base->next->disks, entry.path)))) {
            return false;
        }
    }
    return true;
}

/* ---- templates ---- */

int template_check_vm_may_start(struct apply *a, const struct vm *vm)
{
    if (!vm_is_template(vm)) {
        return 0;
    }
    (void)reject(a, RC_REFUSED, "VM '%s' is a template, which never starts (D10)", vm->name);
    advise(a,
           "create a VM from it (clusterctl vm create NAME --image %s), or make it a VM again: clusterctl vm "
           "set %s template=no",
           vm->name, vm->name);
    return RC_REFUSED;
}

int template_check_new_vm(struct apply *a, const struct vm *vm)
{
    const char *linked_to = event_get(a->e, "linked_to");

    if (linked_to != NULL && !can_back_new_clone(state_vm(a->s, linked_to), vm)) {
        (void)reject(a, RC_REFUSED, "template '%.63s' was changed or removed meanwhile, or is busy (D10)",
                     linked_to);
        advise(a, "repeat the command");
        return RC_REFUSED;
    }
    if (event_get_u64(a->e, "start", 0) != 0 || event_get_u64(a->e, "saved", 0) != 0 ||
        event_get(a->e, "from_uri") != NULL) {
        return template_check_vm_may_start(a, vm);
    }
    return 0;
}

static bool is_stopped_for_good(const struct vm *vm)
{
    return vm->claims == 0 && vm->job == 0 && vm->op == 0 && vm->wanted != WANT_RUNNING &&
           vm->saved.tag == 0 && vm->abroad == ABROAD_NO;
}

int template_check_settings(struct apply *a, const struct vm *vm, const struct vm_settings *set)
{
    if (set->template == vm->set.template) {
        return 0;
    }
    if (vm_is_template(vm)) {
        return template_check_no_linked_clones(a, vm);
    }
    if (!is_stopped_for_good(vm)) {
        (void)reject(a, RC_REFUSED, "only a stopped, idle VM without a saved state can become a template");
        advise(a, "shut the VM down first: clusterctl vm stop %s", vm->name);
        return RC_REFUSED;
    }
    if (vm->replica != NULL) { /* a failover would give its disks to the other site */
        (void)reject(a, RC_REFUSED, "a VM with a replica cannot become a template");
        advise(a, "remove the replica first: clusterctl replica remove %s", vm->name);
        return RC_REFUSED;
    }
    return disk_change_check_vm_may_start(a, vm); /* D15: its clones would start from the same disks */
}
