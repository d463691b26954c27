/* backup_space.c - whether a backup fits on the volume that its VM writes to. */
#include "replica/cycle_impl.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/rc.h"
#include "volume/volume.h"

#define MIB_UP(bytes) (((uint64_t)(bytes) + (1u << 20) - 1) >> 20)

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Data waits in the spool, one part at a time, and then in the backup until it is applied to the images. */
static uint64_t temporary(const struct cycle *c, uint64_t data)
{
    return least(data, c->spool.part) + least(data, STORE_DUE_BYTES + c->spool.part);
}

static bool fits(const struct cycle *c, uint64_t data, uint64_t free_bytes)
{
    return data + temporary(c, data) + VOLUME_RESERVE <= free_bytes;
}

int backup_check_space(struct cycle *c, struct err *e)
{
    const struct mark_disks *d = &c->vm->disks;
    uint64_t data = c->since == 0 ? marks_size(d) : marks_dirty(d, c->since), free_bytes;
    char path[sizeof c->to->site->folder];
    struct stat target, spool;
    const char *dir;
    int rc = RC_OK;

    (void)snprintf(path, sizeof path, "%s", c->to->site->folder);
    dir = dirname(path);
    if (stat(dir, &target) < 0 || stat(c->spool.folder, &spool) < 0 || target.st_dev != spool.st_dev) {
        return RC_OK; /* the spool and the store each keep the reserve of their own file system */
    }
    free_bytes = spool_free_bytes(&c->spool);
    if (c->since == 0 && !fits(c, data, free_bytes)) {
        rc = cycle_count(c, &data, e); /* zeros and blocks that the backup already has need no space */
    }
    if (rc != RC_OK || fits(c, data, free_bytes)) {
        return rc;
    }
    (void)err_set(
        e, RC_REFUSED,
        "not enough free space in '%.200s', which is on the VM's own volume: %" PRIu64
        " MiB are free, %llu MiB of them are reserved for running VMs, and the backup needs %" PRIu64
        " MiB plus %" PRIu64 " MiB of temporary files",
        dir, free_bytes >> 20, VOLUME_RESERVE >> 20, MIB_UP(data), MIB_UP(temporary(c, data)));
    err_hint(e, "free some space, or use other storage: clusterctl vm backup %s --to DIRECTORY",
             c->to->vm->name);
    return RC_REFUSED;
}
