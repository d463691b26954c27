/*
 * firmware_move.h - what a running VM's firmware keeps follows its disks to another volume, with a live
 * migration (D4): QEMU has it open, and writes the whole of it anew where the VM arrives.
 */
#ifndef CLUSTERD_AGENTS_FIRMWARE_MOVE_H
#define CLUSTERD_AGENTS_FIRMWARE_MOVE_H

#include <libvirt/libvirt.h>

#include "common/err.h"

/*
 * `paths` may name the VM's folder and the one that it gets. That one is made ready, and *xml (owned by the
 * caller) is the VM as its target gets it; NULL: nothing follows. RC_OK, or e says why not: nothing is left
 * then.
 */
int firmware_move_begin(virDomainPtr dom, char **xml, struct err *e);
/* The VM has not moved: what was made is deleted. */
void firmware_move_undo(void);

#endif
