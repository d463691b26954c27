#include "volume/disk_id.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "base/files.h"
#include "common/cleanup.h"

/* ---- the LUNs below a block device ---- */

#define LUNS_MAX  32
#define LUN_SIZE  64 /* fits a 128-bit name and its type prefix */
#define DEPTH_MAX 8  /* nesting limit: partition on LVM on RAID on multipath */

struct luns {
    char name[LUNS_MAX][LUN_SIZE];
    unsigned n;
    bool any; /* accept every type of WWN; if false, only NAA, the type that fence devices use */
};

/* Reads the first line of a sysfs file. The result is "" if the file cannot be read. */
static void read_first_sysfs_line(const char *dir, const char *name, char out[256])
{
    (void)read_start_of_file(dir, name, out, 256);
    out[strcspn(out, "\n")] = '\0';
}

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
    char text[256];

    read_first_sysfs_line(sysfs_dir, "device/wwid", text);
    if (text[0] == '\0') {
        read_first_sysfs_line(sysfs_dir, "wwid", text);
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

static bool collect_luns(const char *sysfs_dir, unsigned depth, struct luns *l);

/* Collects the LUNs under a device-mapper or RAID device. Returns false if one of them has no WWN. */
static bool collect_luns_of_slave_devices(const char *sysfs_dir, unsigned depth, struct luns *l,
                                          bool *has_slaves)
{
    char path[PATH_MAX + 300];
    struct dirent *e;
    bool good = true;
    AUTO_CLOSEDIR DIR *d = NULL;

    (void)snprintf(path, sizeof path, "%s/slaves", sysfs_dir);
    d = opendir(path);
    while (d != NULL && good && (e = readdir(d)) != NULL) {
        char real[PATH_MAX];

        if (e->d_name[0] != '.') {
            *has_slaves = true;
            (void)snprintf(path, sizeof path, "%s/slaves/%s", sysfs_dir, e->d_name);
            good = realpath(path, real) != NULL && collect_luns(real, depth + 1, l);
        }
    }
    return good;
}

static bool collect_luns(const char *sysfs_dir, unsigned depth, struct luns *l)
{
    char path[PATH_MAX + 16], whole[PATH_MAX], name[LUN_SIZE];
    bool any = false;
    FILE *f;

    if (depth > DEPTH_MAX || !collect_luns_of_slave_devices(sysfs_dir, depth, l, &any)) {
        return false;
    }
    if (any) {
        return true;
    }
    (void)snprintf(path, sizeof path, "%s/partition", sysfs_dir);
    f = fopen(path, "re");
    if (f != NULL) { /* a partition: the parent directory is its disk */
        (void)fclose(f);
        (void)snprintf(path, sizeof path, "%s/..", sysfs_dir);
        return realpath(path, whole) != NULL && collect_luns(whole, depth + 1, l);
    }
    return read_wwn(sysfs_dir, l->any, name) && add_lun(l, name);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Writes the sorted WWNs of all disks under these devices. */
static bool format_lun_names(const char *sysfs_root, const dev_t *dev, size_t n, struct luns *l, char *out,
                             size_t size)
{
    char path[PATH_MAX], real[PATH_MAX];
    size_t len = 0;

    out[0] = '\0';
    for (size_t i = 0; i < n; i++) {
        (void)snprintf(path, sizeof path, "%s/dev/block/%u:%u", sysfs_root, major(dev[i]), minor(dev[i]));
        if (realpath(path, real) == NULL || !collect_luns(real, 0, l)) {
            return false;
        }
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

/* Whether the device is built from other block devices, as RAID, LVM and multipath devices are. */
static bool has_slave_devices(const char *sysfs_dir)
{
    char path[PATH_MAX + 32];
    struct dirent *e = NULL;
    AUTO_CLOSEDIR DIR *d = NULL;

    (void)snprintf(path, sizeof path, "%s/slaves", sysfs_dir);
    d = opendir(path);
    while (d != NULL && (e = readdir(d)) != NULL && e->d_name[0] == '.') {
    }
    return e != NULL;
}

bool disk_id_of_block_device(const char *sysfs_root, dev_t dev, char out[DISK_ID_SIZE])
{
    char path[PATH_MAX], part[256], uuid[256], names[DISK_ID_SIZE - 64];
    bool multipath;

    (void)snprintf(path, sizeof path, "%s/dev/block/%u:%u", sysfs_root, major(dev), minor(dev));
    read_first_sysfs_line(path, "partition", part);
    read_first_sysfs_line(path, "dm/uuid", uuid);
    multipath = strncmp(uuid, "mpath-", 6) == 0 || sscanf(uuid, "part%31[0-9]-mpath-", part) == 1;
    if ((!multipath && has_slave_devices(path)) ||
        !list_luns_of_any_id_type(sysfs_root, dev, names, sizeof names)) {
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
