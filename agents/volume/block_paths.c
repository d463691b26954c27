#include "volume/block_paths.h"

#include <fcntl.h>
#include <glib.h>
#include <linux/dm-ioctl.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/cleanup.h"
#include "volume/block_sysfs.h"

#define STATUS_SIZE 16384 /* enough for hundreds of paths */

/* ---- the LUNs below a device ---- */

struct walk {
    const char *dir, *path; /* of the device at the top */
    dev_t dev;
    void (*visit)(void *ctx, const char *path, dev_t dev);
    void *ctx;
};

/* RAID, DRBD and multipath survive the loss of a device below them, so each counts as one LUN. */
static bool needs_all_its_slaves(const char *dir)
{
    char uuid[BLOCK_ATTRIBUTE_SIZE];

    (void)block_sysfs_read(dir, "dm/uuid", uuid);
    return g_str_has_prefix(uuid, "LVM-") || g_str_has_prefix(uuid, "part");
}

static bool visit_if_lun(void *ctx, const char *dir, bool has_slaves)
{
    const struct walk *w = ctx;
    dev_t dev;

    if (has_slaves && needs_all_its_slaves(dir)) {
        return true;
    }
    if (strcmp(dir, w->dir) == 0) {
        w->visit(w->ctx, w->path, w->dev);
    } else if (block_sysfs_read_number(dir, &dev)) {
        g_autofree char *node = g_build_filename("/dev", block_sysfs_name(dir), NULL);

        w->visit(w->ctx, node, dev);
    }
    return false;
}

void block_for_each_lun(const char *sysfs_root, const char *path, dev_t dev,
                        void (*visit)(void *ctx, const char *path, dev_t dev), void *ctx)
{
    g_autofree char *dir = block_sysfs_dir(sysfs_root, dev);

    block_sysfs_walk(dir, visit_if_lun, &(struct walk){dir, path, dev, visit, ctx});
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
    g_autofree char *dir = block_sysfs_dir(sysfs_root, dev);
    char state[BLOCK_ATTRIBUTE_SIZE];

    if (block_sysfs_is_multipath_map(dir)) {
        return map_has_no_active_path(dev) ? "its multipath map has no active path" : NULL;
    }
    if (strcmp(block_sysfs_read(dir, "device/state", state), "blocked") == 0) {
        return "its SCSI device is blocked";
    }
    return g_str_has_suffix(state, "offline") ? "its SCSI device is offline" : NULL;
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
    g_autoptr(GPtrArray) dirs = block_sysfs_list(sysfs_root, "block");

    for (unsigned i = 0; i < dirs->len; i++) {
        const char *name = block_sysfs_name(dirs->pdata[i]);
        dev_t dev;

        if (g_str_has_prefix(name, "dm-") && block_sysfs_read_number(dirs->pdata[i], &dev) &&
            block_why_no_path(sysfs_root, dev) != NULL) {
            visit(ctx, name);
        }
    }
}
