/*
 * lvm.h - LVM groups that several hosts see, by LVM's own programs (D6).
 *
 * This is the LVM of single hosts: it does not know that others see the group. So a disk of a VM is a plain
 * logical volume, whose description no host changes while a VM runs on it.
 */
#ifndef CLUSTERD_AGENTS_LVM_H
#define CLUSTERD_AGENTS_LVM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/buf.h"
#include "common/err.h"
#include "volume/disk_id.h"

struct lvm_group {
    uint64_t size_bytes, free_bytes;
    char uuid[40];
    bool by_itself;   /* each host activates its volumes as it boots */
    struct buf disks; /* the paths of those that it lies on, each with its NUL; owned */
};

/* The group whose volumes are at /dev/NAME/…, by that path; NULL: it cannot be one. */
const char *lvm_group_name(const char *path);
/* RC_OK; RC_NOT_FOUND: this host has no LVM; or RC_FAILED with LVM's own word. lvm_group_fini() in any case.
 */
int lvm_group_read(const char *name, struct lvm_group *out, struct err *e);
void lvm_group_fini(struct lvm_group *g);
/* The argument of `lvchange --activate`. With lvmlockd "y" is exclusive and would prevent live migration. */
const char *lvm_group_activation(const char *name);

/*
 * Which logical volume a path names, active here or not, and on which disks. RC_OK; RC_NOT_FOUND: none (out
 * is ""), or its disks have no name that is the same elsewhere, and out tells it from others on this host
 * alone; RC_REFUSED: one that only one host may have, such as a snapshot (D6).
 */
int lvm_disk_id(const char *sys, const char *path, char out[DISK_ID_SIZE], struct err *e);

/* ---- creating and removing logical volumes ---- */

/*
 * Logical volumes that the cluster makes for disks of its VMs, and removes again (D3, D6).
 *
 * They are plain, and no host activates them by itself. Each bears a tag with the UUID of its VM: what has
 * none was made by somebody else, and is left alone. LVM does not know that other hosts see the group, so
 * the caller has to be the only one who changes it (a committed job).
 */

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
