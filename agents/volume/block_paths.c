#include "volume/block_paths.h"

#include <dirent.h>
#include <fcntl.h>
#include <glib.h>
#include <limits.h>
#include <linux/dm-ioctl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>

#include "base/files.h"
#include "common/cleanup.h"

#define DEPTH_MAX   8
#define STATUS_SIZE 16384 /* enough for hundreds of paths */

static void read_attribute(const char *sysfs_root, dev_t dev, const char *name, char *out, size_t size)
{
    char directory[PATH_MAX];

    (void)snprintf(directory, sizeof directory, "%s/dev/block/%u:%u", sysfs_root, major(dev), minor(dev));
    (void)read_start_of_file(directory, name, out, size);
    out[strcspn(out, "\n")] = '\0';
}

/* `name` is a device's entry in the sysfs directory. */
static bool read_device_number(const char *directory, const char *name, dev_t *dev)
{
    g_autofree char *path = g_build_filename(directory, name, NULL);
    unsigned high, low;
    char number[32];

    if (name[0] == '.' || read_start_of_file(path, "dev", number, sizeof number) == 0 ||
        sscanf(number, "%u:%u", &high, &low) != 2) {
        return false;
    }
    *dev = makedev(high, low);
    return true;
}

/* ---- the LUNs below a device ---- */

struct walk {
    const char *sysfs_root;
    void (*visit)(void *ctx, const char *path, dev_t dev);
    void *ctx;
};

/* RAID, DRBD and multipath survive the loss of a device below them, so each counts as one LUN. */
static bool needs_all_its_slaves(const char *sysfs_root, dev_t dev)
{
    char uuid[DM_UUID_LEN];

    read_attribute(sysfs_root, dev, "dm/uuid", uuid, sizeof uuid);
    return g_str_has_prefix(uuid, "LVM-") || g_str_has_prefix(uuid, "part");
}

static void walk_luns(const struct walk *w, const char *path, dev_t dev, unsigned depth)
{
    g_autofree char *slaves =
        g_strdup_printf("%s/dev/block/%u:%u/slaves", w->sysfs_root, major(dev), minor(dev));
    AUTO_CLOSEDIR DIR *d =
        depth < DEPTH_MAX && needs_all_its_slaves(w->sysfs_root, dev) ? opendir(slaves) : NULL;
    const struct dirent *entry;
    bool has_slaves = false;

    while (d != NULL && (entry = readdir(d)) != NULL) {
        g_autofree char *node = g_build_filename("/dev", entry->d_name, NULL);
        dev_t slave;

        if (read_device_number(slaves, entry->d_name, &slave)) {
            has_slaves = true;
            walk_luns(w, node, slave, depth + 1);
        }
    }
    if (!has_slaves) {
        w->visit(w->ctx, path, dev);
    }
}

void block_for_each_lun(const char *sysfs_root, const char *path, dev_t dev,
                        void (*visit)(void *ctx, const char *path, dev_t dev), void *ctx)
{
    walk_luns(&(struct walk){sysfs_root, visit, ctx}, path, dev, 0);
}

/* ---- paths ---- */

/* Each path appears as "MAJOR:MINOR A" if it is active, and with "F" if it has failed. */
bool multipath_status_has_active_path(const char *status)
{
    for (const char *at = strchr(status, ':'); at != NULL; at = strchr(at + 1, ':')) {
        if (g_str_has_prefix(at + 1 + strspn(at + 1, "0123456789"), " A ")) {
            return true;
        }
    }
    return false;
}

/* Returns false if the device mapper does not tell. */
static bool map_has_no_active_path(dev_t dev)
{
    AUTO_CLOSE int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
    union {
        struct dm_ioctl header;
        char bytes[STATUS_SIZE + 1];
    } reply = {.bytes = ""};
    struct dm_ioctl *io = &reply.header;
    const struct dm_target_spec *target;

    *io = (struct dm_ioctl){.version = {DM_VERSION_MAJOR},
                            .data_size = STATUS_SIZE,
                            .data_start = sizeof *io,
                            .flags = DM_NOFLUSH_FLAG,
                            .dev = dev};
    if (fd < 0 || ioctl(fd, DM_TABLE_STATUS, io) != 0 || (io->flags & DM_BUFFER_FULL_FLAG) != 0 ||
        io->target_count != 1) {
        return false;
    }
    target = (const void *)(reply.bytes + io->data_start);
    return strcmp(target->target_type, "multipath") == 0 &&
           !multipath_status_has_active_path((const char *)(target + 1));
}

const char *block_why_lun_has_no_path(const char *sysfs_root, dev_t dev)
{
    char text[DM_UUID_LEN];

    read_attribute(sysfs_root, dev, "dm/uuid", text, sizeof text);
    if (g_str_has_prefix(text, "mpath-")) {
        return map_has_no_active_path(dev) ? "its multipath map has no active path" : NULL;
    }
    read_attribute(sysfs_root, dev, "device/state", text, sizeof text);
    if (strcmp(text, "blocked") == 0) {
        return "its SCSI device is blocked";
    }
    return g_str_has_suffix(text, "offline") ? "its SCSI device is offline" : NULL;
}

struct search {
    const char *sysfs_root, *why;
};

static void check_lun(void *ctx, const char *path, dev_t dev)
{
    struct search *search = ctx;

    (void)path;
    if (search->why == NULL) {
        search->why = block_why_lun_has_no_path(search->sysfs_root, dev);
    }
}

const char *block_why_no_path(const char *sysfs_root, dev_t dev)
{
    struct search search = {sysfs_root, NULL};

    block_for_each_lun(sysfs_root, "", dev, check_lun, &search);
    return search.why;
}

void block_for_each_map_without_path(const char *sysfs_root, void (*visit)(void *ctx, const char *name),
                                     void *ctx)
{
    g_autofree char *directory = g_build_filename(sysfs_root, "block", NULL);
    AUTO_CLOSEDIR DIR *d = opendir(directory);
    const struct dirent *entry;
    dev_t dev;

    while (d != NULL && (entry = readdir(d)) != NULL) {
        if (g_str_has_prefix(entry->d_name, "dm-") && read_device_number(directory, entry->d_name, &dev) &&
            block_why_no_path(sysfs_root, dev) != NULL) {
            visit(ctx, entry->d_name);
        }
    }
}
