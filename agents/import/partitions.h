/* partitions.h - what a disk's partition table reveals about its guest. No I/O. */
#ifndef CLUSTERD_AGENTS_PARTITIONS_H
#define CLUSTERD_AGENTS_PARTITIONS_H

#include <stdint.h>

#define PARTITIONS_SIZE (34 * 512) /* the MBR, and a GPT with 128 entries */

/* How likely a disk is to boot, in ascending order. */
enum partition_boot { PARTITIONS_NO_BOOT, PARTITIONS_BOOT_CODE, PARTITIONS_BOOTABLE };

struct partition_facts {
    enum partition_boot bios, uefi;
    bool needs_bios; /* there are MBR partitions, but no EFI system partition */
    bool is_linux;
    bool needs_uefi; /* there is an EFI system partition, but none for a BIOS boot loader */
    bool is_windows; /* there are partitions of Windows, but none of Linux */
};

struct partition_facts partitions_inspect(const uint8_t disk_start[PARTITIONS_SIZE]);

#endif
