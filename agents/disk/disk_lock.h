/*
 * disk_lock.h - locks on block devices, and disks at servers, that hold between hosts: a second wall (C7).
 *
 * QEMU's image locks on a block device end at its host, and a server may have none. So who writes to one
 * holds a lock on the volumes of type directory: on a byte of its node's stamp there (.clusterd/NODE.stamp).
 * Which byte, the disk's own name says (disk_id.h), so all hosts mean the same one. Whoever takes it locks
 * first and then looks at the other nodes' stamps: of two at the same moment at least one sees the other.
 */
#ifndef CLUSTERD_AGENTS_DISK_LOCK_H
#define CLUSTERD_AGENTS_DISK_LOCK_H

#include <sys/types.h>

#include "common/err.h"
#include "domain/domain.h"

#define DISK_LOCKS_MAX 64

struct disk_lock {
    const char *path; /* borrowed: as the definition names it; for messages */
    off_t at;
    bool shared; /* <shareable/>: it excludes only VMs that want the disk for themselves */
};

struct disk_locks {
    struct disk_lock disk[DISK_LOCKS_MAX];
    unsigned n;
};

/* Adds the disk of that name (disk_id.h). */
void disk_locks_add(struct disk_locks *l, const char *id, const char *path);
/* The block devices and servers' disks that a domain writes to. Those that are this
 * host's alone, or that nobody can tell from others, are left out. */
void disk_locks_of(const struct domain *d, struct disk_locks *out);

/*
 * Takes the locks on the volume with this node's stamp. off: the names, with blanks, of nodes that are known
 * to be off: a file server may keep their locks for a while. NULL: the other nodes are not looked at.
 * Returns a descriptor whose last copy holds the locks; or RC_BUSY, and e says who has which disk; or RC_IO.
 */
int disk_locks_take(const struct disk_locks *l, const char *stamp, const char *off, struct err *e);

#endif
