/*
 * disk_lock.h - cross-host locks for block devices and network disks, as an extra safeguard (C7).
 *
 * QEMU's image locks on a block device apply only within one host, and a storage server may have no locks.
 * A node that writes to such a disk therefore locks one byte of its stamp file (.clusterd/NODE.stamp) on
 * the volumes of type `directory`. The byte's offset is a hash of the disk's ID (disk_id.h), so it is the
 * same on all hosts.
 *
 * A node first takes its own lock and then checks the other nodes' stamp files. If two nodes do so
 * simultaneously, at least one of them sees the other's lock.
 */
#ifndef CLUSTERD_AGENTS_DISK_LOCK_H
#define CLUSTERD_AGENTS_DISK_LOCK_H

#include <sys/types.h>

#include "common/err.h"
#include "domain/domain.h"

#define DISK_LOCKS_MAX 64

struct disk_lock {
    const char *path; /* borrowed from the definition; for messages */
    off_t at;
    /* The disk is <shareable/>, so its lock conflicts only with an exclusive lock. */
    bool shared;
};

struct disk_locks {
    struct disk_lock disk[DISK_LOCKS_MAX];
    unsigned n;
};

/* Adds a lock for the disk with this ID (disk_id.h). */
void disk_locks_add(struct disk_locks *l, const char *disk_id, const char *path);
/* Lists the locks for the domain's writable block devices and network disks. Omits disks that are local to
 * this host or have no unique ID. */
void disk_locks_list_for_domain(const struct domain *d, struct disk_locks *out);

/*
 * Takes the locks on `stamp_path`, this node's stamp file on one volume. off is a space-separated list of
 * nodes known to be powered off; their locks are ignored, because a file server may keep them for a while. If
 * off is NULL, other nodes are not checked.
 *
 * Returns a descriptor that holds the locks until its last duplicate is closed, RC_BUSY with the disk and
 * its holder in e, or RC_IO.
 */
int disk_locks_take(const struct disk_locks *l, const char *stamp_path, const char *powered_off_nodes,
                    struct err *e);

#endif
