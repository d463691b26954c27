/*
 * capture.h - one moment of all disks of a VM, read while it runs on.
 *
 * In one transaction for all disks QEMU makes the next mark (marks.h) and begins to put aside what the guest
 * overwrites from then on (a "fleece"). Then the blocks that were written before are read through a socket of
 * QEMU's own (NBD). A capture lasts as long as this reading and no longer: meanwhile each first write to a
 * block costs the guest a copy of it. Nothing waits for the line to the other site.
 *
 * The disks can also be read as they run, without a moment: for large amounts, that QEMU should not put
 * aside. What the guest writes meanwhile has the mark that was made before, and follows by a capture.
 */
#ifndef CLUSTERD_REPLICA_CAPTURE_H
#define CLUSTERD_REPLICA_CAPTURE_H

#include <signal.h>
#include <sys/types.h>

#include "replica/send/marks.h"

struct capture {
    const struct qmp *qmp;
    struct mark_disks *disks; /* as marks_settle() has left them, or with no marks */
    const char *socket; /* which QEMU makes: its user must be allowed to, and few paths are short enough */
    const char *folder; /* for what is put aside */
    uid_t uid;          /* QEMU's user */
    gid_t gid;
    uint64_t since;   /* the mark from which on changes are read; 0: everything is */
    uint64_t point;   /* the mark that is made; 0: none, which is for reading on */
    bool moment;      /* else as they run */
    const char *uuid; /* of the VM, whose lock an agent takes that moves it; NULL: there is none */
    bool leaving;     /* that agent waits for this capture */
    bool precopy;     /* ... and QEMU's migration cannot complete before that (move/precopy.h) */
    int turn;         /* held by the one that captures the VM: a replica's cycle, or a backup */
    /* For a guest that can hold its file systems still (hold, then not any more); may be NULL. */
    void (*freeze)(void *ctx, bool hold);
    void *ctx;
    unsigned disk; /* where reading begins, and how far it has come */
    uint64_t offset;
    bool serving;
    /* as they were before */
    sigset_t signals;
    int orphaned; /* the signal that a parent's death sends */
    pid_t parent;
};

/*
 * RC_BUSY: another job or backup has the VM; later. Another capture of ours is waited for, as each is short.
 * After an error there is nothing to end. Until the end neither a SIGTERM, a Ctrl-C nor its parent's death
 * ends this process: QEMU would go on putting aside what the guest overwrites, until the volume is full.
 */
int capture_begin(struct capture *c, struct err *e);

#define CAPTURE_ZEROS (1ull << 30)

/*
 * Reads what has changed, by disks and in order, and hands each piece of at most DELTA_BLOCK bytes to take();
 * data is NULL for zeros, which come by whole CAPTURE_ZEROS bytes of the disk. When take() returns anything
 * but RC_OK, this does: it has not taken the piece, with which another capture can go on. It must not wait
 * for anything but the volume: QEMU could not end a live migration meanwhile, which would fail.
 */
typedef int capture_take(void *ctx, unsigned disk, uint64_t offset, const void *data, uint64_t len,
                         struct err *e);
int capture_read(struct capture *c, capture_take *take, void *ctx, struct err *e);

/* Lets the VM go; the marks stay. */
int capture_end(struct capture *c, struct err *e);
/*
 * The same for what a capture has left in QEMU whose process was killed. RC_BUSY: the VM is being moved, or
 * somebody else's job has it.
 */
int capture_clear(struct capture *c, struct err *e);

/* What we make in QEMU is called so, with the disk's name behind it: jobs, exports, nodes. */
#define CAPTURE_PREFIX "clusterd-replica-"

#define CAPTURE_LOCKS "/run/clusterd/vms" /* the agents' parameter lock_dir */

#endif
