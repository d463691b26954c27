/*
 * capture.h - reads a point-in-time view of all of a VM's disks while the VM keeps running.
 *
 * In one transaction for all disks, QEMU creates the next dirty bitmaps (a "mark", see marks.h) and starts
 * saving the old contents of blocks that the guest overwrites ("image fleecing"). The changed blocks are
 * then read over QEMU's NBD socket. A capture is kept as short as this reading, because during it the
 * guest's first write to each block is slowed by that copy. A capture never waits for the network.
 *
 * The disks can also be read live, without a point in time. This suits large amounts of data, for which
 * fleecing would have to save too many blocks. A bitmap created beforehand records the guest's writes, and
 * a later capture sends them.
 */
#ifndef CLUSTERD_REPLICA_CAPTURE_H
#define CLUSTERD_REPLICA_CAPTURE_H

#include <signal.h>
#include <sys/types.h>

#include "base/captures.h"
#include "replica/send/marks.h"

struct capture {
    const struct qmp *qmp;
    /* The disks to read. They must have no marks, or be as marks_merge_dirty_bitmaps() left them. */
    struct mark_disks *disks;
    /* The path of the NBD socket that QEMU creates. It must be short, and writable by QEMU's user. */
    const char *socket;
    const char *folder; /* directory for the temporary images that preserve overwritten blocks */
    uid_t uid;          /* QEMU's user */
    gid_t gid;
    uint64_t since; /* read the changes since this mark; 0 to read everything */
    /* The number of the mark to create, or 0 to create none, as when continuing an earlier read. */
    uint64_t point;
    bool moment;   /* read a point-in-time view, instead of the live disks */
    bool unmarked; /* begin such a view although `point` is 0, as for a clone */
    /* The VM's UUID, which names the locks of base/captures.h. If NULL, no lock is checked or taken. */
    const char *uuid;
    bool leaving; /* the action that blocks captures is waiting for this one, so ignore its lock */
    bool precopy; /* a pre-copy migration waits for this capture (move/precopy.h) */
    int turn;     /* fd of the lock that allows only one capture of the VM at a time */
    /* Freezes (hold is true) or thaws the guest's file systems. May be NULL. */
    void (*freeze)(void *ctx, bool hold);
    void *ctx;
    /* The caller sets `disk` and `offset` to where reading starts. capture_read_disks() advances them as it
     * reads. */
    unsigned disk;
    uint64_t offset;
    bool serving;
    /* The signal settings from before the capture. */
    sigset_t signals;
    int orphaned; /* the earlier PR_SET_PDEATHSIG signal, to be restored */
    pid_t parent;
};

/*
 * Starts a capture. Returns RC_BUSY if another job or another program's backup is using the VM; try again
 * later. If clusterd's own replication or backup is capturing the VM, waits instead, because captures are
 * short. After an error, do not call capture_end_disk_export().
 *
 * Until capture_end_disk_export(), neither SIGTERM, Ctrl-C nor the parent's death terminates this process.
 * QEMU would otherwise keep saving overwritten blocks until the volume is full.
 */
int capture_begin_disk_export(struct capture *c, struct err *e);

#define CAPTURE_ZEROS (1ull << 30)

/*
 * capture_read_disks() reads the changed blocks in order, disk by disk, and passes them to the callback
 * take(), at most DELTA_BLOCK bytes at a time. For a run of zeros, `data` is NULL, and the run can extend
 * to the next multiple of CAPTURE_ZEROS. If take() returns anything but RC_OK, capture_read_disks()
 * returns that code, and another capture can continue at the same position.
 *
 * take() must not block, except on writes to the volume, because a migration waits for the capture to end.
 */
typedef int capture_take(void *ctx, unsigned disk, uint64_t offset, const void *data, uint64_t len,
                         struct err *e);
int capture_read_disks(struct capture *c, capture_take *take, void *ctx, struct err *e);

/* Ends the capture and releases its lock. The dirty bitmaps remain. */
int capture_end_disk_export(struct capture *c, struct err *e);
/*
 * Removes the jobs, exports and files that the capture of a killed process has left behind. Returns
 * RC_BUSY if a running capture holds the lock for too long.
 */
int capture_clean_up_leftovers(struct capture *c, struct err *e);

#endif
