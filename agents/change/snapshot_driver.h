/* snapshot_driver.h - how each kind of disk holds a snapshot. */
#ifndef CLUSTERD_AGENTS_SNAPSHOT_DRIVER_H
#define CLUSTERD_AGENTS_SNAPSHOT_DRIVER_H

#include "change/change.h"

/* The functions return RC_OK, or set e. Unless said otherwise, those that change a disk need a stopped VM. */
struct snapshot_driver {
    /* Gets an ID of the disk's snapshot with this name, or "" if there is none. */
    int (*find)(const struct domain_disk *disk, const char *name, char id[SNAPSHOT_ID_SIZE], struct err *e);
    /* Checks that the disk can take a snapshot, or be reverted to one. */
    int (*check)(const struct domain_disk *disk, struct err *e);
    int (*create)(const struct domain_disk *disk, const char *name, struct err *e);
    int (*remove)(const struct domain_disk *disk, const char *name, struct err *e);
    bool removes_while_running;
    /* Optional. Waits until at most `allowed` programs have the disk open. Files have image locks instead. */
    int (*wait_for_users)(const struct domain_disk *disk, size_t allowed, struct err *e);
    /* Optional. Removes the dirty bitmaps that outlast a stop. */
    int (*remove_bitmaps)(const struct domain_disk *disk, struct err *e);
    int (*revert)(const struct domain_disk *disk, const char *name, const char *id, struct err *e);
};

extern const struct snapshot_driver qcow2_snapshot_driver, rbd_snapshot_driver;

#endif
