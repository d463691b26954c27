/* firmware_dir.h - copies and deletes a VM's firmware directory, which moves with the VM's first disk. */
#ifndef CLUSTERD_AGENTS_FIRMWARE_DIR_H
#define CLUSTERD_AGENTS_FIRMWARE_DIR_H

#include <libvirt/libvirt.h>

#include "common/err.h"

/* Returns true if path is this VM's firmware directory on any volume. */
bool firmware_is_dir_of_current_vm(const char *path);
/*
 * Copies the firmware state of the VM and of its snapshots, replacing any old files in `to` that are not
 * kept. Snapshot metadata is not included; snapshots.h copies it.
 */
int firmware_dir_copy(const char *from, const char *to, struct err *e);
/*
 * Deletes a firmware directory and its contents, unless it is kept or one of its files is in use. On the
 * volume of the VM's first disk, the snapshot metadata is kept unless the VM is being removed. Returns RC_OK
 * (also if the directory is missing), RC_BUSY or RC_IO.
 */
int firmware_dir_delete(const char *path, bool vm_is_removed, struct err *e);

/* ---- the firmware state of a snapshot, which is kept in the firmware directory `dir` ---- */

bool firmware_has_snapshot(const char *dir, const char *name);
int firmware_snapshot_add(const char *dir, const char *name, struct err *e);
/* Neither QEMU nor swtpm may be running. */
int firmware_snapshot_revert(const char *dir, const char *name, struct err *e);
void firmware_snapshot_remove(const char *dir, const char *name);

/*
 * ---- live migration to another volume (D4) ----
 *
 * A running VM's firmware files can move to another volume only during a live migration: QEMU keeps them
 * open, and only the new QEMU on the target host opens the new files and rewrites them completely.
 */

/*
 * If the parameter `paths` lists the VM's firmware directory, prepares the new directory and sets
 * *target_xml, which the caller frees, to the domain XML for the target. Otherwise *target_xml is NULL. On
 * failure, sets e and removes the copies.
 */
int firmware_move_begin(virDomainPtr dom, char **target_xml, struct err *e);
/*
 * Copies the UEFI variables to the new directory once more. Call this while the VM is paused on the
 * target, before the definition names the new file. The target's QEMU writes that file only when the VM
 * resumes, so until then it would lack the changes made during the migration.
 */
int firmware_move_finish(struct err *e);
/* Deletes the copies from firmware_move_begin() after a failed migration. */
void firmware_move_undo(void);

#endif
