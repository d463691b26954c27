#include "import/partitions.h"

#include <stddef.h>
#include <string.h>

#define SECTOR              512
#define MBR_ENTRIES_AT      446
#define MBR_ENTRY_SIZE      16
#define MBR_TYPE_AT         4
#define MBR_NTFS            0x07
#define MBR_LINUX           0x83
#define MBR_LINUX_LVM       0x8e
#define MBR_LINUX_RAID      0xfd
#define MBR_EFI_SYSTEM      0xef
#define MBR_ACTIVE          0x80
#define MBR_CODE_SIZE       440
#define GPT_FLAGS_AT        48
#define GPT_LEGACY_BOOTABLE 0x04
#define GPT_ENTRY_SIZE      128
#define GUID_SIZE           16

/* Partition types, in the byte order of the disk. */
#define EFI_SYSTEM         "\x28\x73\x2a\xc1\x1f\xf8\xd2\x11\xba\x4b\x00\xa0\xc9\x3e\xc9\x3b"
#define BIOS_BOOT          "Hah!IdontNeedEFI"
#define MICROSOFT_RESERVED "\x16\xe3\xc9\xe3\x5c\x0b\xb8\x4d\x81\x7d\xf9\x2d\xf0\x02\x15\xae"
#define LINUX_DATA         "\xaf\x3d\xc6\x0f\x83\x84\x72\x47\x8e\x79\x3d\x69\xd8\x47\x7d\xe4"
#define LINUX_ROOT         "\xe3\xbc\x68\x4f\xcd\xe8\xb1\x4d\x96\xe7\xfb\xca\xf9\x84\xb7\x09"
#define LINUX_LVM          "\x79\xd3\xd6\xe6\x07\xf5\xc2\x44\xa2\x3c\x23\x8f\x2a\x3d\xf9\x28"
#define FREEBSD_BOOT       "\x9d\x6b\xbd\x83\x41\x7f\xdc\x11\xbe\x0b\x00\x15\x60\xb8\x4f\x0f"

static bool gpt_has(const uint8_t *disk_start, const char *type)
{
    for (size_t at = 2 * (size_t)SECTOR; at < PARTITIONS_SIZE; at += GPT_ENTRY_SIZE) {
        if (memcmp(disk_start + at, type, GUID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* SYSLINUX boots from such a partition. */
static bool gpt_has_legacy_bootable(const uint8_t *disk_start)
{
    for (size_t at = 2 * (size_t)SECTOR; at < PARTITIONS_SIZE; at += GPT_ENTRY_SIZE) {
        if ((disk_start[at + GPT_FLAGS_AT] & GPT_LEGACY_BOOTABLE) != 0) {
            return true;
        }
    }
    return false;
}

static unsigned mbr_count(const uint8_t *disk_start, size_t offset, uint8_t value)
{
    unsigned count = 0;

    for (size_t i = 0; i < 4; i++) {
        count += disk_start[MBR_ENTRIES_AT + i * MBR_ENTRY_SIZE + offset] == value;
    }
    return count;
}

static bool mbr_has(const uint8_t *disk_start, uint8_t type)
{
    return mbr_count(disk_start, MBR_TYPE_AT, type) > 0;
}

/* Windows and parted also write boot code to data disks, but it needs an active partition. GRUB does not. */
static enum partition_boot rate_boot_code(const uint8_t *disk_start, bool has_boot_partition)
{
    static const uint8_t no_code[MBR_CODE_SIZE];

    if (memcmp(disk_start, no_code, sizeof no_code) == 0) {
        return PARTITIONS_NO_BOOT;
    }
    return has_boot_partition || memmem(disk_start, MBR_CODE_SIZE, "GRUB", 4) != NULL ? PARTITIONS_BOOTABLE
                                                                                      : PARTITIONS_BOOT_CODE;
}

struct partition_facts partitions_inspect(const uint8_t disk_start[PARTITIONS_SIZE])
{
    struct partition_facts facts = {0};
    bool has_efi_partition = false;

    if (memcmp(disk_start + SECTOR, "EFI PART", 8) == 0) {
        bool has_loader = gpt_has(disk_start, BIOS_BOOT) || gpt_has(disk_start, FREEBSD_BOOT);

        has_efi_partition = gpt_has(disk_start, EFI_SYSTEM);
        facts.bios = rate_boot_code(disk_start, has_loader || gpt_has_legacy_bootable(disk_start));
        facts.needs_uefi = has_efi_partition && !has_loader;
        facts.is_linux = gpt_has(disk_start, LINUX_DATA) || gpt_has(disk_start, LINUX_ROOT) ||
                         gpt_has(disk_start, LINUX_LVM);
        facts.is_windows = gpt_has(disk_start, MICROSOFT_RESERVED) && !facts.is_linux;
    } else if (memcmp(disk_start + SECTOR - 2, "\x55\xaa", 2) == 0) {
        has_efi_partition = mbr_has(disk_start, MBR_EFI_SYSTEM);
        facts.bios = rate_boot_code(disk_start, mbr_count(disk_start, 0, MBR_ACTIVE) > 0);
        facts.needs_uefi = has_efi_partition && facts.bios == PARTITIONS_NO_BOOT;
        facts.needs_bios = !has_efi_partition && mbr_count(disk_start, MBR_TYPE_AT, 0) < 4;
        facts.is_linux = mbr_has(disk_start, MBR_LINUX) || mbr_has(disk_start, MBR_LINUX_LVM) ||
                         mbr_has(disk_start, MBR_LINUX_RAID);
        facts.is_windows = mbr_has(disk_start, MBR_NTFS) && !facts.is_linux;
    }
    facts.uefi = has_efi_partition ? PARTITIONS_BOOTABLE : PARTITIONS_NO_BOOT;
    return facts;
}
