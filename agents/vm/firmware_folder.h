/*
 * firmware_folder.h - the folder of all that belongs to a VM beside its disks (domain/firmware.h), as a
 * whole: it moves with the VM's first disk.
 */
#ifndef CLUSTERD_AGENTS_FIRMWARE_FOLDER_H
#define CLUSTERD_AGENTS_FIRMWARE_FOLDER_H

#include <stdbool.h>

#include "common/err.h"

/* Whether path is that folder of our VM, on whatever volume. */
bool firmware_folder_is(const char *path);
/*
 * Copies what the VM's next start needs of it, in the place of what `to` may have from an earlier stay.
 * libvirt's descriptions of its snapshots are none of that: snapshots.h copies them.
 */
int firmware_folder_copy(const char *from, const char *to, struct err *e);
/*
 * Deletes it with all that is in it; nothing where somebody has a file of it open. What belongs to the VM's
 * snapshots stays in the folder on the volume of its first disk. RC_OK also when it is not there, or RC_BUSY,
 * RC_IO.
 */
int firmware_folder_delete(const char *path, struct err *e);

#endif
