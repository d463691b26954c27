/*
 * disk_id.h - identifies the disk behind a block device, regardless of the device's name on a host (D1).
 *
 * The same device name can lead to different disks on different hosts. An ID that comes from the storage
 * system or from LVM is the same on every host that reaches the disk.
 */
#ifndef CLUSTERD_AGENTS_DISK_ID_H
#define CLUSTERD_AGENTS_DISK_ID_H

#include <stddef.h>
#include <sys/types.h>

#define DISK_ID_SIZE 1024

/*
 * Writes the world wide name (WWN) of the device's LUN, also behind multipath, and the partition number if
 * any. `sysfs_root` is the mount point of sysfs. Returns false if the device has no ID that is valid on other
 * hosts, such as a loop device or a host's own software RAID.
 */
bool disk_id_of_block_device(const char *sysfs_root, dev_t dev, char out[DISK_ID_SIZE]);
/* Appends n names of `name_size` bytes each to `id`. Sorts the names first, because hosts may list them in
 * any order. Returns false if they do not fit. */
bool disk_id_append_sorted_names(char id[DISK_ID_SIZE], void *names, unsigned n, size_t name_size);

/* ---- the LUNs below a block device ---- */

/*
 * Writes the world wide names (in hexadecimal) of the disks under a block device, sorted and separated by
 * spaces. `sysfs_root` is the mount point of sysfs. Returns false with an empty `out` if `dev` is not a block
 * device (as with NFS), if a disk has no world wide name, or if there are too many disks.
 */
bool luns_list_under_device(const char *sysfs_root, dev_t dev, char *out, size_t size);
/* Like luns_list_under_device(), for the disks under n devices. */
bool luns_list_under_devices(const char *sysfs_root, const dev_t *dev, size_t n, char *out, size_t size);

#endif
