/*
 * disk_owner.h - a VM is never newly given a writable image that another VM uses (D18).
 *
 * The node that takes a command checks this against its copy of the state. It also lists the new writable
 * disks in the event, so that the core can check them again: another command may have been committed in
 * between.
 */
#ifndef CLUSTERD_CORE_DISK_OWNER_H
#define CLUSTERD_CORE_DISK_OWNER_H

#include "core/apply/apply.h"

#define NEW_DISK_KEY "new_disk"

/* Whether the VM has the disk now or from its next start. */
bool vm_has_or_will_have_disk(const struct vm *vm, const char *path);

/* Refuses an image that is a backing file of a VM other than `vm_name`. Returns 0 or RC_REFUSED. */
int disk_owner_refuse_backing_file(const struct state *s, const char *vm_name, const char *path,
                                   struct err *err);

/* Rejects the event if another VM uses one of its new disks. `definition` is the one in the event. */
int disk_owner_check_event(struct apply *a, const struct vm_next *definition);

#endif
