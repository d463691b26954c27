#include "import/partitions.h"

#include <stddef.h>
#include <string.h>

#define SECTOR         512
#define MBR_ENTRIES_AT 446
#define MBR_ENTRY_SIZE 16
#define MBR_TYPE_AT    4
#define MBR_NTFS       0x07
#define MBR_LINUX      0x83
#define MBR_LINUX_LVM  0x8e
#define GPT_ENTRY_SIZE 128
#define GUID_SIZE      16

/* Partition types, in the byte order of the disk. */
#define EFI_SYSTEM         "\x28\x73\x2a\xc1\x1f\xf8\xd2\x11\xba\x4b\x00\xa0\xc9\x3e\xc9\x3b"
#define BIOS_BOOT          "Hah!IdontNeedEFI"
#define MICROSOFT_RESERVED "\x16\xe3\xc9\xe3\x5c\x0b\xb8\x4d\x81\x7d\xf9\x2d\xf0\x02\x15\xae"
#define LINUX_DATA         "\xaf\x3d\xc6\x0f\x83\x84\x72\x47\x8e\x79\x3d\x69\xd8\x47\x7d\xe4"

static bool gpt_has(const uint8_t *disk_start, const char *type)
{
    for (size_t at = 2 * (size_t)SECTOR; at < PARTITIONS_SIZE; at += GPT_ENTRY_SIZE) {
        if (memcmp(disk_start + at, type, GUID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

static bool mbr_has(const uint8_t *disk_start, uint8_t type)
{
    for (size_t i = 0; i < 4; i++) {
        if (disk_start[MBR_ENTRIES_AT + i * MBR_ENTRY_SIZE + MBR_TYPE_AT] == type) {
            return true;
        }
    }
    return false;
}

struct partition_facts partitions_inspect(const uint8_t disk_start[PARTITIONS_SIZE])
{
    struct partition_facts facts = {0};

    if (memcmp(disk_start + SECTOR, "EFI PART", 8) == 0) {
        facts.needs_uefi = gpt_has(disk_start, EFI_SYSTEM) && !gpt_has(disk_start, BIOS_BOOT);
        facts.is_windows = gpt_has(disk_start, MICROSOFT_RESERVED) && !gpt_has(disk_start, LINUX_DATA);
    } else if (memcmp(disk_start + SECTOR - 2, "\x55\xaa", 2) == 0) {
        facts.is_windows = mbr_has(disk_start, MBR_NTFS) && !mbr_has(disk_start, MBR_LINUX) &&
                           !mbr_has(disk_start, MBR_LINUX_LVM);
    }
    return facts;
}
