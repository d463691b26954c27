#include "volume/lvm_make.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "volume/lvm.h"
#include "base/program.h"

#define DEV "/dev/"
#define TAG "clusterd-"

/* What LVM's programs call it: GROUP/NAME. */
static const char *name_of(const char *path)
{
    return path + sizeof DEV - 1;
}

bool lvm_volume_is(const char *path)
{
    char group[PATH_MAX];
    const char *slash = strrchr(path, '/');

    if (slash == NULL) {
        return false;
    }
    (void)snprintf(group, sizeof group, "%.*s", (int)(slash - path), path);
    return lvm_group_name(group) != NULL && slash[1] != '\0';
}

static void split(const char *path, char group[256], const char **name)
{
    const char *at = name_of(path), *slash = strchr(at, '/');

    (void)snprintf(group, 256, "%.*s", (int)(slash - at), at);
    *name = slash + 1;
}

static int check_room(const char *group, uint64_t bytes, struct err *e)
{
    struct lvm_group g;
    int rc = lvm_group_read(group, &g, e);

    if (rc == RC_OK && g.free_bytes < bytes) {
        rc = err_set(e, RC_REFUSED, "LVM group '%s' has %" PRIu64 " MiB free, and %" PRIu64 " MiB are needed",
                     group, g.free_bytes >> 20, (bytes + (1 << 20) - 1) >> 20);
        err_hint(e, "make room there (lvremove, vgextend), or choose another volume");
    }
    lvm_group_fini(&g);
    return rc;
}

int lvm_volume_make(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e)
{
    char group[256], size[32], tag[80];
    const char *name;
    int rc;

    split(path, group, &name);
    (void)snprintf(size, sizeof size, "%" PRIu64 "k", (bytes + 1023) / 1024);
    (void)snprintf(tag, sizeof tag, TAG "%.40s", vm_uuid);
    rc = check_room(group, bytes, e);
    if (rc == RC_OK) {
        /* What is in it is written over by a whole copy; nobody asks about old signatures. */
        const char *const args[] = {"lvcreate",
                                    "--yes",
                                    "--type",
                                    "linear",
                                    "--name",
                                    name,
                                    "--size",
                                    size,
                                    "--zero",
                                    "n",
                                    "--wipesignatures",
                                    "n",
                                    "--activate",
                                    "n",
                                    "--setautoactivation",
                                    "n",
                                    "--addtag",
                                    tag,
                                    "--",
                                    group,
                                    NULL};

        rc = program_run(args, e);
    }
    return rc;
}

/* *there, and whether it has our tag and is open. */
static int look(const char *path, const char *vm_uuid, bool *there, bool *ours, bool *open, struct err *e)
{
    char group[256], select[300], tag[80];
    struct buf said = BUF_INIT;
    const char *name, *text;
    int rc;

    split(path, group, &name);
    (void)snprintf(select, sizeof select, "lv_name=\"%.200s\"", name);
    (void)snprintf(tag, sizeof tag, TAG "%.40s", vm_uuid);
    {
        const char *const args[] = {"lvs",      "--noheadings", "-o", "lv_name,lv_tags,lv_device_open",
                                    "--select", select,         "--", group,
                                    NULL};

        rc = program_read(args, &said, e);
    }
    buf_u8(&said, 0);
    text = rc == RC_OK && !said.failed ? (const char *)said.data : "";
    *there = strstr(text, name) != NULL;
    *ours = strstr(text, tag) != NULL;
    *open = strstr(text, " open") != NULL;
    rc = rc == RC_OK && said.failed ? err_set(e, RC_NO_MEMORY, "out of memory") : rc;
    buf_fini(&said);
    return rc;
}

int lvm_volume_activate(const char *path, bool active, struct err *e)
{
    const char *args[] = {"lvchange", "--activate", "n", name_of(path), NULL}, *name;
    char group[256];

    if (active) {
        split(path, group, &name);
        args[2] = lvm_group_activation(group);
    }
    return program_run(args, e);
}

int lvm_volume_remove(const char *path, const char *vm_uuid, struct err *e)
{
    const char *const args[] = {"lvremove", "--yes", "--", name_of(path), NULL};
    bool there, ours, open;
    int rc = look(path, vm_uuid, &there, &ours, &open, e);

    if (rc != RC_OK || !there) {
        return rc;
    }
    if (open) {
        return err_set(e, RC_BUSY, "somebody on this host has it open");
    }
    if (!ours) {
        (void)lvm_volume_activate(path, false, NULL); /* its VM is not there any more */
        (void)err_set(e, RC_REFUSED, "the cluster has not made it");
        err_hint(e, "once nobody needs it: lvremove %s", name_of(path));
        return RC_REFUSED;
    }
    return program_run(args, e);
}
