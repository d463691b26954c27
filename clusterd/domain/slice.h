/* slice.h - disks that use only a part of their device or file. */
#ifndef CLUSTERD_DOMAIN_SLICE_H
#define CLUSTERD_DOMAIN_SLICE_H

#include <stdint.h>

#include "domain/domain.h"

/* A part of a disk, in bytes. A size of 0 means the whole disk. */
struct slice {
    uint64_t offset, size;
};

/* Returns the disk's <slice type='storage'>, or a size of 0 if it has none. */
struct slice disk_slice_range(const struct domain_disk *k);

#endif
