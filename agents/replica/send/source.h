/* source.h - opens a VM on this host as the source of a replication or backup cycle. */
#ifndef CLUSTERD_REPLICA_SOURCE_H
#define CLUSTERD_REPLICA_SOURCE_H

#include <sys/types.h>

#include "replica/send/capture.h"

struct source {
    virConnectPtr conn;
    virDomainPtr dom;
    struct qmp qmp;
    struct mark_disks disks;
    struct capture capture;
    char socket[128], uuid[40];
    char *xml;  /* the VM's definition; owned */
    bool agent; /* the guest agent is connected */
    /* For a stopped VM, the libvirt connection that keeps alive the paused QEMU that has its disks open.
     * NULL for a running VM. */
    virConnectPtr keeper;
    struct offline *offline; /* for a stopped VM, cleanup data for source_close(); owned */
};

/*
 * Opens a running VM. `selected_disks` lists the disks to copy, as in "vda vdb", or is "" for all writable
 * disks. `spool_dir` is the spool directory, which also holds a capture's temporary images. `ignore_block`
 * means that captures_block() is ignored, because the action that called it is waiting for this cycle
 * (agents/move/last_cycle.h).
 *
 * Returns RC_OK; RC_NOT_FOUND if the VM is not running here; RC_BUSY if an action blocks captures; RC_REFUSED
 * if a disk cannot be replicated. Always call source_close() afterwards.
 */
int source_open_running_vm(struct source *s, const char *uuid, const char *selected_disks,
                           const char *spool_dir, bool ignore_block, struct err *e);
void source_close(struct source *s);
/* Returns RC_REFUSED if a selected disk is missing from s->disks, because it is a passed-through LUN or is
 * shared. */
int source_check_no_shared_or_lun_disk(const struct source *s, const char *selected_disks, struct err *e);

/* Turns `e`, the reason why a copy of the disk cannot be encrypted, into a refusal that tells how to consent.
 * `accepted` is the VM's setting accept_shortcomings. */
int source_refuse_plain_copy(const char *vm, const char *accepted, const char *disk, struct err *e);

/* ---- a stopped VM ---- */

/*
 * A stopped VM also needs a cycle, because its last writes must reach the replica site.
 *
 * A helper QEMU opens the VM's disks and always stays paused, so no guest code runs. The helper holds the
 * image locks, so a start of the VM is refused briefly (C7), until the replication service (replica.c)
 * notices and kills the cycle. Block devices and network disks might have no such lock. The helper
 * therefore never writes to them, and the cycle is discarded if the callback `stayed_off` of struct sender
 * finds that the VM has started.
 */

/* True if the stopped VM could be started while its disks are read, because no image lock is known to
 * prevent that. The caller must then set the callback `stayed_off` of struct sender, which detects such a
 * start. */
bool source_image_locks_cannot_block_start(const char *definition);
/* Like source_open_running_vm(), for a stopped VM with this definition. Starts a paused QEMU to open the
 * disks. With `read_only`, it writes no bitmaps to them, and linked clones can use them meanwhile (D10).
 * Always call source_close(), which stops it. */
int source_open_stopped_vm(struct source *s, const char *definition, const char *selected_disks,
                           const char *spool_dir, bool read_only, struct err *e);
/* Whether a VM that was opened while running has since been stopped or restarted. */
bool source_qemu_has_exited(const struct source *s);

#endif
