#include "backup/new_copy.h"

#include <string.h>

#include "common/rc.h"
#include "create/progress.h"
#include "move/target.h"
#include "volume/lvm.h"

#define ZERO_STEP (UINT64_C(256) << 20)

/* Unwritten parts of a raw LUKS image read as random data. */
static int clear_added_space(struct disk *disk, uint64_t from, struct err *e)
{
    for (uint64_t at = from; at < disk_size(disk); at += ZERO_STEP) {
        uint64_t left = disk_size(disk) - at;

        if (disk_write_zeros(disk, at, left < ZERO_STEP ? left : ZERO_STEP, e) != RC_OK ||
            progress_check(e) != RC_OK) {
            return e->rc;
        }
    }
    return RC_OK;
}

int new_copy_open(const struct new_disk *d, const struct passphrase *p, struct disk **out, bool *is_zero,
                  struct err *e)
{
    const struct slice part = {0, d->is_device && p == NULL ? d->source_size : 0};
    AUTO_FREE char *name = target_build_qemu_filename(d->path, part, e);

    if (name == NULL) {
        return e->rc;
    }
    if (p == NULL) {
        *is_zero = !lvm_is_volume_path(d->path);
        return disk_open_as(out, name, d->format, true, e);
    }
    *is_zero = strcmp(d->format, "qcow2") == 0;
    if (disk_create_encrypted(out, name, d->format, d->size, p, e) != RC_OK ||
        (!*is_zero && clear_added_space(*out, d->source_size, e) != RC_OK)) {
        (void)disk_close(STEAL(*out), NULL);
        return e->rc;
    }
    return RC_OK;
}
