/*
 * lvm_make.h - logical volumes that the cluster makes for disks of its VMs, and removes again (D3, D6).
 *
 * They are plain, and no host activates them by itself. Each bears a tag with the UUID of its VM: what has
 * none was made by somebody else, and is left alone. LVM does not know that other hosts see the group, so
 * the caller has to be the only one who changes it (a committed job).
 */
#ifndef CLUSTERD_AGENTS_LVM_MAKE_H
#define CLUSTERD_AGENTS_LVM_MAKE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

/* /dev/GROUP/NAME: it may be a logical volume, active here or not. */
bool lvm_volume_is(const char *path);
/* Makes one of so many bytes, or up to the next extent; it is active nowhere. RC_OK; RC_REFUSED: the group
 * has no room, with the figures; or what LVM says, as where there is one of that name. */
int lvm_volume_make(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e);
/* Removes it. RC_OK also where there is none; RC_REFUSED: it was not made for this VM; RC_BUSY: somebody on
 * this host has it open. */
int lvm_volume_remove(const char *path, const char *vm_uuid, struct err *e);
/* Reads anew what the group has, and makes the volume usable on this host, or not any more. */
int lvm_volume_activate(const char *path, bool active, struct err *e);

#endif
