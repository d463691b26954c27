/*
 * block_sysfs.h - block devices and their stacking, as sysfs shows them. No device is opened, so none can
 * hang.
 *
 * A device is named by its sysfs directory. Links are resolved, so the last component is the kernel's name of
 * the device. A device that does not exist still gets a directory name, and has no attributes or relatives.
 * The caller frees returned strings with g_free().
 */
#ifndef CLUSTERD_AGENTS_BLOCK_SYSFS_H
#define CLUSTERD_AGENTS_BLOCK_SYSFS_H

#include <glib.h>
#include <sys/types.h>

#define BLOCK_ATTRIBUTE_SIZE 256

/* `sysfs_root` is the mount point of sysfs. */
char *block_sysfs_dir(const char *sysfs_root, dev_t dev);
/* Returns NULL if the path does not lead to a block device. */
char *block_sysfs_dir_of_node(const char *path);
/* Returns the disk of a partition that the kernel has made, or NULL for any other device. */
char *block_sysfs_disk_of_partition(const char *dir);
/* Returns the devices in a subdirectory: a device's "slaves" or "holders", or "class/block" of the root. */
GPtrArray *block_sysfs_list(const char *dir, const char *subdirectory);

/* Returns the kernel's name of the device, such as "dm-3". It points into `dir`. */
const char *block_sysfs_name(const char *dir);
/* Reads an attribute's first line, or "" if there is none. Returns `out`. */
char *block_sysfs_read(const char *dir, const char *attribute, char out[BLOCK_ATTRIBUTE_SIZE]);
bool block_sysfs_read_number(const char *dir, dev_t *dev);
bool block_sysfs_is_multipath_map(const char *dir);

/* Returns whether to visit the device's slaves too. At the nesting limit, `has_slaves` is false. */
typedef bool block_visit_fn(void *ctx, const char *dir, bool has_slaves);
/* Visits the device, and then the devices that it is built from, depth first. */
void block_sysfs_walk(const char *dir, block_visit_fn *visit, void *ctx);

#endif
