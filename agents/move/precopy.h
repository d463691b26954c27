/*
 * precopy.h - saves the memory of a running VM no faster than the replicator (the replication service,
 * replica/replica.c) sends it to another site (H1).
 *
 * QEMU migrates the VM into a pipe (memory_stream.h), and the agent appends the stream to a libvirt save
 * file. When little is left, QEMU pauses the guest and waits with its disks still open, so that the last disk
 * writes can be replicated. libvirt's own save cannot be used: it neither waits at that point nor slows down
 * for a slow reader.
 */
#ifndef CLUSTERD_AGENTS_PRECOPY_H
#define CLUSTERD_AGENTS_PRECOPY_H

#include <libvirt/libvirt.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdint.h>

#include "common/err.h"
#include "common/hash.h"
#include "domain/domain.h"

/* The progress of a save, in a file mapped by both the agent and the replicator (replica/replica.c), which
 * run on the same host. */
struct precopy_progress {
    char file[PATH_MAX];
    uint64_t tag;             /* identifies the save */
    _Atomic uint64_t written; /* bytes in the save file */
    _Atomic uint64_t sent;    /* bytes the other site has received; set by replica.c's service */
    atomic_bool cancelled;    /* the other site refuses the VM; set by replica.c's service */
    atomic_bool paused;       /* QEMU has paused the guest */
    atomic_bool ended;        /* the agent has stopped writing */
};

/* Maps the VM's progress file into the replication service's process. Returns NULL if no agent is running
 * a pre-copy save of the VM. */
struct precopy_progress *precopy_map_progress_file(const char *uuid);
void precopy_unmap_progress_file(struct precopy_progress *progress);

struct precopy {
    virDomainPtr dom;
    const struct domain *live;
    const char *file; /* must not exist */
    uint64_t tag;
    long until; /* deadline, in monotonic_ms() time */
    /* Called while the guest is paused. Must return RC_OK only when the other site has all disk writes. */
    int (*flush_disks)(struct err *e);
    /* Results: */
    long stopped; /* monotonic_ms() when the guest was paused */
    uint64_t bytes;
    struct hash sum;
    struct precopy_progress *progress;
};

/* Creates and maps the progress file that the replication service reads. From then on, replication cycles
 * are allowed to capture the disks while QEMU migrates the VM. */
int precopy_create_progress_file(struct precopy *p, struct err *e);
/*
 * Runs the save. On RC_OK the file is complete and synced, and the VM is paused; the caller stops it.
 * After a failure, QEMU's migration has ended, and the VM runs or can be resumed.
 */
int precopy_run(struct precopy *p, struct err *e);
/* Marks the save as ended and unmaps the progress. Call this after precopy_create_progress_file(), even if
 * that failed. */
void precopy_mark_ended(struct precopy *p);
/* True if an operator has paused the guest. Neither site is then allowed to resume it. */
bool precopy_is_paused_by_operator(virDomainPtr dom);

#endif
