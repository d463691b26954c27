#include "change/snapshot_driver.h"

#include <stdio.h>

#include "disk/image.h"
#include "disk/rbd_image.h"
#include "move/target.h"

/* ---- qcow2 files ---- */

static int qcow2_find(const struct domain_disk *disk, const char *name, char id[SNAPSHOT_ID_SIZE],
                      struct err *e)
{
    return qcow2_find_snapshot(disk->source, name, id, e);
}

static int qcow2_check(const struct domain_disk *disk, struct err *e)
{
    struct qcow2 header;
    int rc = qcow2_read_header(disk->source, &header, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (header.data_file) {
        return err_set(e, RC_REFUSED,
                       "the image of disk %s has an external data file, so the cluster cannot take snapshots "
                       "of it",
                       disk->target);
    }
    /* A revert needs the passphrase after it has powered the VM off. */
    return qcow2_check_passphrase(disk, e) == RC_OK ? change_check_space(disk->source, e) : e->rc;
}

static int qcow2_create(const struct domain_disk *disk, const char *name, struct err *e)
{
    return qcow2_run_snapshot_command(disk, "-c", name, e);
}

static int qcow2_remove(const struct domain_disk *disk, const char *name, struct err *e)
{
    return qcow2_run_snapshot_command(disk, "-d", name, e);
}

static int qcow2_remove_all_bitmaps(const struct domain_disk *disk, struct err *e)
{
    return qcow2_remove_bitmaps(disk, false, e);
}

/* By its ID, because qemu-img would take a name that is a number for another snapshot's ID. */
static int qcow2_revert(const struct domain_disk *disk, const char *name, const char *id, struct err *e)
{
    (void)name;
    return qcow2_run_snapshot_command(disk, "-a", id, e);
}

const struct snapshot_driver qcow2_snapshot_driver = {
    .find = qcow2_find,
    .check = qcow2_check,
    .create = qcow2_create,
    .remove = qcow2_remove,
    .remove_bitmaps = qcow2_remove_all_bitmaps,
    .revert = qcow2_revert,
};

/* ---- Ceph ---- */

static int rbd_find(const struct domain_disk *disk, const char *name, char id[SNAPSHOT_ID_SIZE],
                    struct err *e)
{
    bool exists;
    int rc = rbd_image_has_snapshot(disk, name, &exists, e);

    (void)snprintf(id, SNAPSHOT_ID_SIZE, "%s", exists ? name : "");
    return rc;
}

static int rbd_check(const struct domain_disk *disk, struct err *e)
{
    if (target_find_driver_for_disk(disk->source)->check_space(disk->source, 0, 0, NULL) == RC_OK) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "the Ceph pool of disk %s is almost full", disk->target);
    err_hint(e, "free some space in the pool; to see its usage: ceph df");
    return RC_REFUSED;
}

/* D15: Ceph itself refuses only if a writer holds the exclusive lock, an optional feature. */
static int rbd_revert(const struct domain_disk *disk, const char *name, const char *id, struct err *e)
{
    (void)id;
    return rbd_image_wait_for_clients(disk, 0, e) == RC_OK ? rbd_image_roll_back(disk, name, e) : e->rc;
}

const struct snapshot_driver rbd_snapshot_driver = {
    .find = rbd_find,
    .check = rbd_check,
    .create = rbd_image_create_snapshot,
    .remove = rbd_image_remove_snapshot,
    .removes_while_running = true,
    .wait_for_users = rbd_image_wait_for_clients,
    .revert = rbd_revert,
};
