/*
 * lvm.h - manages LVM volume groups that several hosts share, using LVM's command-line tools (D6).
 *
 * Ordinary LVM does not know that other hosts see the group. A VM's disk must therefore be a plain logical
 * volume, and hosts must not change that volume's metadata while the VM runs.
 */
#ifndef CLUSTERD_AGENTS_LVM_H
#define CLUSTERD_AGENTS_LVM_H

#include <limits.h>
#include <stdint.h>

#include "common/buf.h"
#include "common/err.h"
#include "volume/disk_id.h"

/* A file for each group that a volume uses. It makes libvirt's hook activate the group's disks for a VM. */
#define LVM_GROUP_MARKERS "/run/clusterd/groups"

struct lvm_group {
    uint64_t size_bytes, free_bytes;
    char uuid[40];
    bool by_itself;   /* autoactivation: every host activates the volumes at boot */
    struct buf disks; /* paths of the physical volumes, each NUL-terminated; owned */
};

/* Returns NAME for the path /dev/NAME, or NULL if the path cannot be a volume group's directory. */
const char *lvm_group_name(const char *path);
/* Returns RC_OK, RC_NOT_FOUND if LVM is not installed, or RC_FAILED with LVM's error message. Always call
 * lvm_group_fini() afterwards. */
int lvm_group_read(const char *name, struct lvm_group *out, struct err *e);
void lvm_group_fini(struct lvm_group *g);
/* LVM reads every device, and hangs on a multipath map that queues I/O. Returns an argument for --config that
 * hides the maps without a path, or NULL if there are none. Use g_free(). */
char *lvm_config_without_dead_maps(void);
/* Whether a volume of the cluster uses the group on this host. */
bool lvm_group_is_managed(const char *name);
/* Lists the segments of all logical volumes in the group, as a NUL-terminated text. */
int lvm_group_list_segments(const char *name, struct buf *segments, struct err *e);
/* Calls `visit` with each physical volume that those segments show for one logical volume. For a missing
 * one, the path is "[unknown]". */
void lvm_for_each_physical_volume(const char *segments, const char *volume_name,
                                  void (*visit)(void *ctx, const char *path), void *ctx);
/* Returns the argument for `lvchange --activate`: "sy" (shared) if lvmlockd manages the group, and
 * otherwise "y". With lvmlockd, "y" is exclusive and would prevent live migration. */
const char *lvm_group_activation_mode(const char *name);

/*
 * Writes an ID for the logical volume at `path` and its disks; the volume need not be active here.
 * Returns:
 * - RC_OK;
 * - RC_NOT_FOUND if LVM is not installed (`out` is ""), or if the volume's disks have no WWN (`out` is
 *   then unique only on this host);
 * - RC_FAILED if `lvs` fails, for example because the volume does not exist;
 * - RC_REFUSED for a type that only one host may activate, such as a snapshot (D6).
 */
int lvm_disk_id(const char *sysfs_root, const char *path, char out[DISK_ID_SIZE], struct err *e);

/* ---- creating and removing logical volumes ---- */

/*
 * The cluster creates and removes logical volumes for its VMs' disks (D3, D6). These volumes are linear
 * and have autoactivation disabled. Each is tagged with its VM's UUID, and the cluster never removes a
 * volume without that tag.
 *
 * LVM does not know that other hosts see the group, so no other host must change the group at the same
 * time. Change it only through the driver in agents/move/target_drivers.c, which explains the locking.
 */

/* Whether the path has the form /dev/GROUP/NAME. The volume need not exist or be active. */
bool lvm_is_volume_path(const char *path);
/* Creates an inactive logical volume of `bytes`, rounded up to whole extents. Returns RC_OK, RC_REFUSED if
 * the group lacks free space, or LVM's error, for example if the name is in use. */
int lvm_volume_create(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e);
/* Returns RC_REFUSED unless the group of the logical volume at `path` has `bytes` free. */
int lvm_check_space_for_volume(const char *path, uint64_t bytes, struct err *e);
/* Gets the size of a logical volume, or 0 if the group has none of that name. */
int lvm_volume_get_size(const char *path, uint64_t *bytes, struct err *e);
/* Enlarges a logical volume to `bytes`, rounded up to whole extents, unless it is large enough. */
int lvm_volume_grow(const char *path, uint64_t bytes, struct err *e);
/*
 * An extension is a temporary logical volume that holds the extents by which the volume at `path` will grow.
 * They can be cleared there, so the volume never contains uncleared space, even after a crash.
 */
void lvm_extension_path(const char *path, char out[PATH_MAX]);
/* Creates an inactive extension of `bytes`. Replaces one that an interrupted resize has left. */
int lvm_extension_create(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e);
/* Removes the extension, and enlarges the volume to `bytes` with its extents. */
int lvm_extension_append(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e);
/* Zeroes an active logical volume from the offset `from` to its end. New extents hold the data of deleted
 * volumes, which a guest must not see. An error from `on_step` stops the work. */
#define LVM_CLEAR_STEP (UINT64_C(256) << 20)
int lvm_volume_clear(const char *path, uint64_t from,
                     int (*on_step)(uint64_t done, uint64_t total, struct err *e), struct err *e);
/* Removes a logical volume. Returns RC_OK also if it does not exist, RC_REFUSED if it was not created for
 * this VM, or RC_BUSY if it is open on this host. */
int lvm_volume_remove(const char *path, const char *vm_uuid, struct err *e);
/* Rereads the group's metadata, and activates or deactivates the logical volume on this host. */
int lvm_volume_activate(const char *path, bool active, struct err *e);
/* Updates a logical volume that is active on this host, because another host might have changed it. */
int lvm_volume_refresh(const char *path, struct err *e);

#endif
