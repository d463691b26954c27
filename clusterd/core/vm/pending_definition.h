/* pending_definition.h - a definition passed to `vm add` that applies only from a later start. */
#ifndef CLUSTERD_CORE_PENDING_DEFINITION_H
#define CLUSTERD_CORE_PENDING_DEFINITION_H

#include "core/apply/apply.h"

/* Makes `running` the VM's definition, and takes ownership of it. If the VM was already running when it was
 * added with a different definition, that one becomes pending. */
void pending_definition_adopt_running(struct apply *a, struct vm *vm, struct vm_next *running);
/* Whether this key of a vm-add event belongs to the definition for after the installation. */
bool pending_definition_has_key(const char *key);
/* Reads that definition from the vm-add event, if there is one. */
int pending_definition_read_from_event(struct apply *a, struct vm *vm);
/* Call this before the VM's definition becomes `now`. Returns true if the guest is being installed. The
 * pending definition then stays valid, unless one of its disks has moved. Ejecting the installation medium is
 * allowed. */
bool pending_definition_rebase_during_install(struct vm *vm, const struct vm_next *now);
/* Tracks the installation. Returns false while the pending definition must wait for its end. */
bool pending_definition_is_due(struct vm *vm);
/* Call this when the guest has shut down. Returns true if that ends its installation, so that the VM must
 * start again with the pending definition. */
bool pending_definition_end_install(struct vm *vm);

#endif
