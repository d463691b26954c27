#include "volume/disk_id.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "volume/block_sysfs.h"

/* ---- the LUNs below a block device ---- */

#define LUNS_MAX 32
#define LUN_SIZE 64 /* fits a 128-bit name and its type prefix */

struct luns {
    char name[LUNS_MAX][LUN_SIZE];
    unsigned n;
    bool any;           /* accept every type of WWN; if false, only NAA, the type that fence devices use */
    bool is_incomplete; /* a disk has no WWN, or the list is full */
};

/* Only these types of ID are globally unique. An ID that a vendor made up is not. */
static bool is_globally_unique_id(const char *text)
{
    return strncmp(text, "naa.", 4) == 0 || strncmp(text, "eui.", 4) == 0 || strncmp(text, "uuid.", 5) == 0;
}

/* Reads a disk's world wide name (WWN) from its sysfs directory. A SCSI disk's has the form
 * "naa.600140...", which udev calls wwn-0x600140... Unless `accept_any_type` is set, accepts only that type,
 * and strips "naa.". */
static bool read_wwn(const char *sysfs_dir, bool accept_any_type, char name[LUN_SIZE])
{
    char text[BLOCK_ATTRIBUTE_SIZE];

    if (*block_sysfs_read(sysfs_dir, "device/wwid", text) == '\0') {
        (void)block_sysfs_read(sysfs_dir, "wwid", text);
    }
    if (accept_any_type) {
        return is_globally_unique_id(text) && snprintf(name, LUN_SIZE, "%s", text) < LUN_SIZE;
    }
    if (strncmp(text, "naa.", 4) != 0 || strlen(text + 4) >= LUN_SIZE ||
        strspn(text + 4, "0123456789abcdef") != strlen(text + 4) || text[4] == '\0') {
        return false;
    }
    (void)snprintf(name, LUN_SIZE, "%s", text + 4);
    return true;
}

/* Adds a LUN's name to the list, unless it is there already: several paths can lead to one disk. Returns
 * false if the list is full. */
static bool add_lun(struct luns *l, const char *name)
{
    for (unsigned i = 0; i < l->n; i++) {
        if (strcmp(l->name[i], name) == 0) {
            return true;
        }
    }
    if (l->n == LUNS_MAX) {
        return false;
    }
    (void)snprintf(l->name[l->n++], LUN_SIZE, "%s", name);
    return true;
}

static bool collect_lun(void *ctx, const char *sysfs_dir, bool has_slaves)
{
    struct luns *l = ctx;
    char name[LUN_SIZE];

    if (has_slaves) {
        return true;
    }
    g_autofree char *disk = block_sysfs_disk_of_partition(sysfs_dir);

    if (disk != NULL) {
        block_sysfs_walk(disk, collect_lun, l);
    } else if (!read_wwn(sysfs_dir, l->any, name) || !add_lun(l, name)) {
        l->is_incomplete = true;
    }
    return false;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Writes the sorted WWNs of all disks under these devices. */
static bool format_lun_names(const char *sysfs_root, const dev_t *dev, size_t n, struct luns *l, char *out,
                             size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (size_t i = 0; i < n; i++) {
        g_autofree char *dir = block_sysfs_dir(sysfs_root, dev[i]);

        block_sysfs_walk(dir, collect_lun, l);
    }
    if (l->is_incomplete) {
        return false;
    }
    qsort(l->name, l->n, sizeof l->name[0], compare_names);
    for (unsigned i = 0; i < l->n; i++) {
        len += (size_t)snprintf(out + len, size - len, "%s%s", i > 0 ? " " : "", l->name[i]);
        if (len >= size) {
            out[0] = '\0';
            return false;
        }
    }
    return l->n > 0;
}

bool luns_list_under_device(const char *sysfs_root, dev_t dev, char *out, size_t size)
{
    return luns_list_under_devices(sysfs_root, &dev, 1, out, size);
}

bool luns_list_under_devices(const char *sysfs_root, const dev_t *dev, size_t n, char *out, size_t size)
{
    struct luns l = {.n = 0};

    return format_lun_names(sysfs_root, dev, n, &l, out, size);
}

/* Like luns_list_under_device(), but accepts every globally unique type of ID, such as NVMe's "eui.", and
 * keeps the type prefix. */
static bool list_luns_of_any_id_type(const char *sysfs_root, dev_t dev, char *out, size_t size)
{
    struct luns l = {.any = true};

    return format_lun_names(sysfs_root, &dev, 1, &l, out, size);
}

/* ---- disk identity ---- */

bool disk_id_of_block_device(const char *sysfs_root, dev_t dev, char out[DISK_ID_SIZE])
{
    g_autofree char *dir = block_sysfs_dir(sysfs_root, dev);
    g_autoptr(GPtrArray) slaves = block_sysfs_list(dir, "slaves");
    char part[BLOCK_ATTRIBUTE_SIZE], uuid[BLOCK_ATTRIBUTE_SIZE], names[DISK_ID_SIZE - 64];
    bool multipath;

    (void)block_sysfs_read(dir, "partition", part);
    (void)block_sysfs_read(dir, "dm/uuid", uuid);
    multipath = strncmp(uuid, "mpath-", 6) == 0 || sscanf(uuid, "part%31[0-9]-mpath-", part) == 1;
    if ((!multipath && slaves->len > 0) || !list_luns_of_any_id_type(sysfs_root, dev, names, sizeof names)) {
        return false; /* no WWN, or another host might assemble the device differently */
    }
    (void)snprintf(out, DISK_ID_SIZE, "%s%s%.31s", names, part[0] != '\0' ? " part " : "", part);
    return true;
}

bool disk_id_append_sorted_names(char id[DISK_ID_SIZE], void *names, unsigned n, size_t name_size)
{
    size_t len = strlen(id);

    qsort(names, n, name_size, compare_names);
    for (const char *name = names; n > 0 && len < DISK_ID_SIZE; name += name_size, n--) {
        len += (size_t)snprintf(id + len, DISK_ID_SIZE - len, " %s", name);
    }
    return len < DISK_ID_SIZE;
}
