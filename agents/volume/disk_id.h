/*
 * disk_id.h - which disk a block device is, whatever it is called on a host (D1).
 *
 * Names lead to other disks on other hosts. What a storage system, or LVM, says of a disk is the same on each
 * host that reaches it.
 */
#ifndef CLUSTERD_AGENTS_DISK_ID_H
#define CLUSTERD_AGENTS_DISK_ID_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define DISK_ID_SIZE 1024

/*
 * A LUN's world wide name, also behind multipath, with the number of a partition of it. sys: where sysfs is
 * mounted. False: it has none that is the same elsewhere, as with a loop device or a host's mirror.
 */
bool disk_id(const char *sys, dev_t dev, char out[DISK_ID_SIZE]);
/* Adds n names of `size` bytes each, sorted: hosts may have them in any order. False: there is no room. */
bool disk_id_add(char id[DISK_ID_SIZE], void *names, unsigned n, size_t size);

/* ---- the LUNs below a block device ---- */

/*
 * The world wide names (hexadecimal digits) of the disks below a block device, in order, a blank between
 * them. sys: where sysfs is mounted. False, and out is empty: it is no block device, as with NFS; or not all
 * of its disks have such a name, or they are too many.
 */
bool luns_below(const char *sys, dev_t dev, char *out, size_t size);
/* … of all of these devices. */
bool luns_below_all(const char *sys, const dev_t *dev, size_t n, char *out, size_t size);

#endif
