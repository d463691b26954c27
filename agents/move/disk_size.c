#include "move/disk_size.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/image.h"
#include "move/target.h"

#define SECTOR 512

/* Returns 0 if the size is unknown. */
static uint64_t size_of_device_or_network_disk(const char *disk)
{
    const struct target_driver *driver = target_find_driver_for_disk(disk);
    CLEANUP(buf_fini) struct buf sectors = BUF_INIT;
    struct err e = ERR_INIT;
    char path[64];
    uint64_t bytes = 0;
    struct stat st;

    if (disk[0] == '/' && stat(disk, &st) == 0 && S_ISBLK(st.st_mode)) {
        (void)snprintf(path, sizeof path, "/sys/dev/block/%u:%u/size", major(st.st_rdev), minor(st.st_rdev));
        return files_read(path, 4096, &sectors, NULL) == RC_OK && sectors.len > 0
                   ? strtoull((const char *)sectors.data, NULL, 10) * SECTOR
                   : 0;
    }
    return driver != NULL && driver->get_size != NULL && driver->get_size(disk, &bytes, &e) == RC_OK ? bytes
                                                                                                     : 0;
}

struct disk_size disk_size_read(const struct domain_disk *disk)
{
    struct qcow2 header = {.size = 0};
    struct stat st;

    if (disk->file[0] == '\0') {
        return (struct disk_size){.bytes = size_of_device_or_network_disk(disk->source)};
    }
    if (stat(disk->file, &st) < 0 ||
        (strcmp(disk->format, "qcow2") == 0 && qcow2_read_header(disk->file, &header, NULL) != RC_OK)) {
        return (struct disk_size){};
    }
    return (struct disk_size){header.size != 0 ? header.size : (uint64_t)st.st_size,
                              (uint64_t)st.st_blocks * SECTOR};
}
