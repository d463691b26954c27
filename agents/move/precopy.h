/*
 * precopy.h - saves the memory of a running VM no faster than the replicator sends it to another site (H1).
 *
 * QEMU migrates the VM into a socket, and the agent appends the stream to a libvirt save file. When little
 * is left, QEMU pauses the guest and waits with its disks still open, so that the last disk writes can be
 * replicated. libvirt cannot drive this: its saves neither wait at that point nor follow a slow reader.
 */
#ifndef CLUSTERD_AGENTS_PRECOPY_H
#define CLUSTERD_AGENTS_PRECOPY_H

#include <libvirt/libvirt.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/hash.h"
#include "domain/domain.h"

/* Shared memory of the agent and the replicator, which run on the same host. */
struct precopy_progress {
    char file[PATH_MAX];
    uint64_t tag;             /* of the save */
    _Atomic uint64_t written; /* bytes in the file */
    _Atomic uint64_t sent;    /* by the replicator: bytes that the other site has */
    atomic_bool cancelled;    /* by the replicator: the other site no longer wants the VM */
    atomic_bool paused;       /* QEMU has paused the guest */
    atomic_bool ended;        /* the agent writes no more */
};

/* For the replicator. NULL: no agent is saving the VM in this way. */
struct precopy_progress *precopy_attach(const char *uuid);
void precopy_detach(struct precopy_progress *progress);

struct precopy {
    virDomainPtr dom;
    const struct domain *live;
    const char *file; /* must not exist */
    uint64_t tag;
    long until; /* ocf_now_ms() */
    /* Called while the guest is paused: RC_OK once the other site has all disk writes. */
    int (*flush_disks)(struct err *e);
    /* Results: */
    long stopped; /* ocf_now_ms() when the guest was paused */
    uint64_t bytes;
    struct hash sum;
    struct precopy_progress *progress;
};

/* Tells the replicator, whose cycles from now on may capture the disks while QEMU migrates the VM. */
int precopy_announce(struct precopy *p, struct err *e);
/*
 * RC_OK: the file is complete and durable, and the VM is paused; the caller stops it. Otherwise QEMU's
 * migration has ended, and the VM runs or can be resumed.
 */
int precopy_run(struct precopy *p, struct err *e);
/* After precopy_announce(), whatever its result. */
void precopy_end(struct precopy *p);
/* True if an operator has paused the guest. Nothing may resume it then, at either site. */
bool precopy_is_suspended(virDomainPtr dom);
/* Ends a migration that libvirt does not know of. QEMU then resumes a guest that it has paused. */
void precopy_cancel(virDomainPtr dom);

#endif
