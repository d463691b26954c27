/*
 * hugepages.h - reads the kernel's huge page pools from sysfs.
 */
#ifndef CLUSTERD_COMMON_HUGEPAGES_H
#define CLUSTERD_COMMON_HUGEPAGES_H

#include <stddef.h>
#include <stdint.h>

#define HUGEPAGES_DIRECTORY "/sys/kernel/mm/hugepages"
#define HUGEPAGE_POOLS_MAX  16

struct hugepage_pool {
    uint64_t page_kib;
    uint64_t reserved;  /* pages that the kernel holds even if no VM uses them */
    uint64_t on_demand; /* further pages that the kernel may allocate */
};

/* Returns the number of pools in `directory`; 0 if it cannot be read. */
size_t hugepages_read_pools(const char *directory, struct hugepage_pool pools[HUGEPAGE_POOLS_MAX]);

#endif
