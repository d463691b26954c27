/*
 * template.h - a template is a VM that never starts. A linked clone is a VM whose disks are overlays of a
 * template's disks, so any change to those would corrupt it (D10).
 *
 * The link is the backing file in the clone's record of images (images.h). The functions that return an int
 * return 0, or reject the event.
 */
#ifndef CLUSTERD_CORE_TEMPLATE_H
#define CLUSTERD_CORE_TEMPLATE_H

#include "core/state.h"

struct apply;

static inline bool vm_is_template(const struct vm *vm)
{
    return vm->set.template != 0;
}

bool vm_is_linked_clone_of(const struct vm *clone, const struct vm *base);

int template_check_vm_may_start(struct apply *a, const struct vm *vm);
/* For a VM that is about to be added. The event's "linked_to" names the template of a linked clone. */
int template_check_new_vm(struct apply *a, const struct vm *vm);
/* For the settings that the VM is about to get. */
int template_check_settings(struct apply *a, const struct vm *vm, const struct vm_settings *set);
/* For the definition that the VM is about to get. */
int template_check_definition(struct apply *a, const struct vm *vm, const struct vm_next *d);
/* For anything that changes, moves or deletes the VM's images. */
int template_check_no_linked_clones(struct apply *a, const struct vm *vm);

/* Whether the VM's record of images has the path as a backing file. */
bool vm_has_backing_file(const struct vm *vm, const char *path);

#endif
