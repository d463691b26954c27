/* partitions.h - what a disk's partition table reveals about its guest. No I/O. */
#ifndef CLUSTERD_AGENTS_PARTITIONS_H
#define CLUSTERD_AGENTS_PARTITIONS_H

#include <stdbool.h>
#include <stdint.h>

#define PARTITIONS_SIZE (34 * 512) /* the MBR, and a GPT with 128 entries */

struct partition_facts {
    bool needs_uefi; /* there is an EFI system partition, but none for a BIOS boot loader */
    bool is_windows; /* there are partitions of Windows, but none of Linux */
};

struct partition_facts partitions_inspect(const uint8_t disk_start[PARTITIONS_SIZE]);

#endif
