/*
 * disk_size.h - the size of a disk as its guest sees it.
 *
 * This asks neither libvirt nor QEMU, because a query that hangs on lost storage would keep the VM from
 * migrating away (D8). It opens no block device, because that would prevent its deactivation.
 */
#ifndef CLUSTERD_AGENTS_DISK_SIZE_H
#define CLUSTERD_AGENTS_DISK_SIZE_H

#include <stdint.h>

#include "domain/domain.h"

struct disk_size {
    uint64_t bytes;     /* 0: unknown */
    uint64_t allocated; /* only of a file */
};

struct disk_size disk_size_read(const struct domain_disk *disk);

#endif
