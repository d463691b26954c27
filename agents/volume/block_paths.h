/*
 * block_paths.h - asks the kernel whether a block device has a path to its storage.
 *
 * None of this does I/O, which would wait forever on a multipath map that has `no_path_retry queue`.
 * `sysfs_root` is the mount point of sysfs.
 */
#ifndef CLUSTERD_AGENTS_BLOCK_PATHS_H
#define CLUSTERD_AGENTS_BLOCK_PATHS_H

#include <sys/types.h>

/* Calls `visit` for each LUN below a logical volume or a partition's map. Calls it for the device itself if
 * that is anything else. */
void block_for_each_lun(const char *sysfs_root, const char *path, dev_t dev,
                        void (*visit)(void *ctx, const char *path, dev_t dev), void *ctx);
/* Returns why I/O to the LUN cannot succeed now, or NULL if it might. */
const char *block_why_lun_has_no_path(const char *sysfs_root, dev_t dev);
/* The same for any device: the reason of the first LUN below it that has no path. */
const char *block_why_no_path(const char *sysfs_root, dev_t dev);
/* Calls `visit` with the name, such as "dm-3", of each map for which that returns a reason. */
void block_for_each_map_without_path(const char *sysfs_root, void (*visit)(void *ctx, const char *name),
                                     void *ctx);
/* Whether a multipath target's line of `dmsetup status` shows an active path. */
bool multipath_status_has_active_path(const char *status);

#endif
