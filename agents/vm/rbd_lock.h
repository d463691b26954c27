/*
 * rbd_lock.h - Ceph's own fence, for VMs of a host that was switched off (C7).
 *
 * Who writes to an image of Ceph holds its exclusive lock. A host that is off has it still, and what it has
 * sent last may be on its way. Ceph waits for half a minute; then it puts that client on its blocklist, takes
 * nothing of it any more, and gives the lock away. The cluster knows earlier that nobody has the VM (C1, S3).
 * So it does the same at once, for exactly that client: the host's next boot has others.
 */
#ifndef CLUSTERD_AGENTS_RBD_LOCK_H
#define CLUSTERD_AGENTS_RBD_LOCK_H

#include <stdbool.h>

#include "common/buf.h"
#include "common/err.h"
#include "domain/domain.h"

/*
 * Parses `rbd lock ls --format json`: an array of locks, or in older versions an object keyed by lock id.
 * Appends the address of each client that holds an automatic lock, with its NUL. False: unknown format.
 */
bool rbd_lock_holders(const char *text, struct buf *clients);

/* RC_OK; else e says what kept it from that, and Ceph does it later. */
int rbd_locks_break(const struct domain *d, struct err *e);

#endif
