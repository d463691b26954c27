/* storage_driver.c - the table of storage types. */
#include "core/volume/storage_driver.h"

#include "core/state_edit.h"

#include <string.h>

static bool is_lvm_volume_group(const struct volume *v)
{
    return path_is_below(v->path, "/dev") && strchr(v->path + sizeof "/dev", '/') == NULL &&
           strcmp(v->path, "/dev/mapper") != 0;
}

static bool is_ceph_pool(const struct volume *v)
{
    return strncmp(v->source, "rbd:", strlen("rbd:")) == 0;
}

/* Whether disks can only be copied from this volume, not to it: qemu-img cannot read a libvirt secret, and
 * the agent has no target driver for GlusterFS. */
static bool volume_is_copy_source_only(const struct volume *v)
{
    return v->secret[0] != '\0' || strncmp(v->source, "gluster:", strlen("gluster:")) == 0;
}

/* A volume gets the driver of the first row that matches it. The last row matches every volume. */
static const struct {
    const char *type;
    bool (*matches)(const struct volume *v);
    struct storage_driver driver;
} drivers[] = {
    {"device",
     is_lvm_volume_group,
     {"LVM", "block devices", STORAGE_CREATE | STORAGE_COPY_INTO | STORAGE_TWO_HOSTS | STORAGE_ACTIVATE}},
    {"device", NULL, {"LUN", "block devices", STORAGE_COPY_INTO | STORAGE_TWO_HOSTS}},
    {"network",
     is_ceph_pool,
     {"Ceph", "network disks", STORAGE_CREATE | STORAGE_COPY_INTO | STORAGE_TWO_HOSTS}},
    {"network", volume_is_copy_source_only, {"network disk", "network disks", STORAGE_TWO_HOSTS}},
    {"network", NULL, {"network disk", "network disks", STORAGE_COPY_INTO | STORAGE_TWO_HOSTS}},
    {"exclusive",
     NULL,
     {"exclusive file system", "files", STORAGE_FILES | STORAGE_CREATE | STORAGE_TRACK | STORAGE_HAND_OVER}},
    {NULL,
     NULL,
     {"shared file system", "files", STORAGE_FILES | STORAGE_CREATE | STORAGE_TRACK | STORAGE_TWO_HOSTS}},
};

const struct storage_driver *storage_driver_for_volume(const struct volume *v)
{
    unsigned i = 0;

    while (drivers[i].type != NULL && (strcmp(v->type, drivers[i].type) != 0 ||
                                       (drivers[i].matches != NULL && !drivers[i].matches(v)))) {
        i++;
    }
    return &drivers[i].driver;
}

bool storage_has_capabilities(const struct volume *v, unsigned capabilities)
{
    return (storage_driver_for_volume(v)->capabilities & capabilities) == capabilities;
}
