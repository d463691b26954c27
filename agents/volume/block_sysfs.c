#include "volume/block_sysfs.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/files.h"

#define DEPTH_MAX 8 /* twice the depth of a partition on LVM on RAID on multipath */

/* D1: a dangling link is kept, so that a device is never identified by only some of its slaves. */
static char *resolve(const char *dir, const char *name)
{
    g_autofree char *link = g_build_filename(dir, name, NULL);
    char target[PATH_MAX];

    return g_strdup(realpath(link, target) != NULL ? target : link);
}

char *block_sysfs_dir(const char *sysfs_root, dev_t dev)
{
    g_autofree char *link = g_strdup_printf("dev/block/%u:%u", major(dev), minor(dev));

    return resolve(sysfs_root, link);
}

char *block_sysfs_dir_of_node(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISBLK(st.st_mode) ? block_sysfs_dir("/sys", st.st_rdev) : NULL;
}

char *block_sysfs_disk_of_partition(const char *dir)
{
    char number[BLOCK_ATTRIBUTE_SIZE];

    return *block_sysfs_read(dir, "partition", number) != '\0' ? resolve(dir, "..") : NULL;
}

GPtrArray *block_sysfs_list(const char *dir, const char *subdirectory)
{
    GPtrArray *devices = g_ptr_array_new_with_free_func(g_free);
    g_autofree char *path = g_build_filename(dir, subdirectory, NULL);
    g_autoptr(GDir) entries = g_dir_open(path, 0, NULL);
    const char *name;

    while (entries != NULL && (name = g_dir_read_name(entries)) != NULL) {
        g_ptr_array_add(devices, resolve(path, name));
    }
    return devices;
}

const char *block_sysfs_name(const char *dir)
{
    return strrchr(dir, '/') + 1;
}

char *block_sysfs_read(const char *dir, const char *attribute, char out[BLOCK_ATTRIBUTE_SIZE])
{
    (void)read_start_of_file(dir, attribute, out, BLOCK_ATTRIBUTE_SIZE);
    out[strcspn(out, "\n")] = '\0';
    return out;
}

bool block_sysfs_read_number(const char *dir, dev_t *dev)
{
    char text[BLOCK_ATTRIBUTE_SIZE];
    unsigned high, low;

    if (sscanf(block_sysfs_read(dir, "dev", text), "%u:%u", &high, &low) != 2) {
        return false;
    }
    *dev = makedev(high, low);
    return true;
}

bool block_sysfs_is_multipath_map(const char *dir)
{
    char uuid[BLOCK_ATTRIBUTE_SIZE];

    return g_str_has_prefix(block_sysfs_read(dir, "dm/uuid", uuid), "mpath-");
}

static void walk(const char *dir, unsigned depth, block_visit_fn *visit, void *ctx)
{
    g_autoptr(GPtrArray) slaves = block_sysfs_list(dir, "slaves");
    unsigned count = depth < DEPTH_MAX ? slaves->len : 0;

    if (!visit(ctx, dir, count > 0)) {
        return;
    }
    for (unsigned i = 0; i < count; i++) {
        walk(slaves->pdata[i], depth + 1, visit, ctx);
    }
}

void block_sysfs_walk(const char *dir, block_visit_fn *visit, void *ctx)
{
    walk(dir, 0, visit, ctx);
}
