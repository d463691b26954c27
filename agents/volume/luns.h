/* luns.h - which disks of a storage system a file system lies on, by the names that they have on all hosts.
 */
#ifndef CLUSTERD_AGENTS_LUNS_H
#define CLUSTERD_AGENTS_LUNS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/*
 * The world wide names (hexadecimal digits) of the disks below a block device, in order, a blank between
 * them. sys: where sysfs is mounted. False, and out is empty: it is no block device, as with NFS; or not all
 * of its disks have such a name, or they are too many.
 */
bool luns_below(const char *sys, dev_t dev, char *out, size_t size);
/* … of all of these devices. */
bool luns_below_all(const char *sys, const dev_t *dev, size_t n, char *out, size_t size);
/* Names of every kind that only one disk in the world has, such as "eui.…" of an NVMe one, each with its
 * kind. */
bool luns_named(const char *sys, dev_t dev, char *out, size_t size);

#endif
