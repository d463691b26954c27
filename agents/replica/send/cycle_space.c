/* cycle_space.c - checks the free space for a backup on the VM's own volume. */
#include "replica/send/cycle_impl.h"

#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/rc.h"
#include "common/units.h"
#include "volume/volume.h"

static uint64_t min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Returns the temporary space that a backup of `data_bytes` bytes needs. The data waits first in the spool,
 * one delta file at a time, and then in the backup directory until it is applied to the images. */
static uint64_t temporary_space_needed(const struct cycle *c, uint64_t data_bytes)
{
    return min_u64(data_bytes, c->spool.part) + min_u64(data_bytes, STORE_DUE_BYTES + c->spool.part);
}

static bool has_space_for_backup(const struct cycle *c, uint64_t data_bytes, uint64_t free_bytes)
{
    return data_bytes + temporary_space_needed(c, data_bytes) + VOLUME_RESERVE <= free_bytes;
}

int cycle_check_space_for_backup(struct cycle *c, struct err *e)
{
    const struct mark_disks *d = &c->vm->disks;
    uint64_t data = c->since == 0 ? marks_total_disk_size(d) : marks_dirty_bytes(d, c->since), free_bytes;
    char path[sizeof c->to->site->folder];
    struct stat target, spool;
    const char *dir;
    int rc = RC_OK;

    (void)snprintf(path, sizeof path, "%s", c->to->site->folder);
    dir = dirname(path);
    if (stat(dir, &target) < 0 || stat(c->spool.folder, &spool) < 0 || target.st_dev != spool.st_dev) {
        /* The spool and the backup are on separate file systems, so each one's own free space check is
         * enough. */
        return RC_OK;
    }
    free_bytes = spool_free_bytes(&c->spool);
    if (c->since == 0 && !has_space_for_backup(c, data, free_bytes)) {
        /* Zeros and blocks that the backup already has need no space. */
        rc = cycle_count_bytes_to_copy(c, &data, e);
    }
    if (rc != RC_OK || has_space_for_backup(c, data, free_bytes)) {
        return rc;
    }
    (void)err_set(e, RC_REFUSED,
                  "not enough free space in '%.200s' (on the VM's own volume): the backup needs %s plus %s "
                  "of temporary files, but only %s are free, including %s reserved for running VMs",
                  dir, size_text(data).text, size_text(temporary_space_needed(c, data)).text,
                  size_text(free_bytes).text, size_text(VOLUME_RESERVE).text);
    err_hint(e, "free some space, or use other storage: clusterctl vm backup %s --to DIRECTORY",
             c->to->vm->name);
    return RC_REFUSED;
}
