/*
 * rbd_lock.h - blocklists the Ceph clients of a powered-off host, so that its VMs can write elsewhere
 * without delay (C7).
 *
 * A client that writes to an RBD image holds the image's exclusive lock. A powered-off host still has that
 * lock, and its last writes may be in flight. Ceph waits half a minute, then blocklists the client and
 * passes the lock on. The cluster knows sooner that the VM runs nowhere (C1, S3), so it blocklists that
 * client immediately. The host's next boot uses new clients, which are not affected.
 */
#ifndef CLUSTERD_AGENTS_RBD_LOCK_H
#define CLUSTERD_AGENTS_RBD_LOCK_H

#include "common/buf.h"
#include "common/err.h"
#include "domain/domain.h"

/*
 * Parses `rbd lock ls --format json`: an array of locks, or in older versions an object keyed by lock ID.
 * Appends the NUL-terminated address of each client that holds an automatic lock. Returns false for an
 * unknown format.
 */
bool rbd_parse_lock_holders(const char *text, struct buf *clients);

/* Blocklists the lock holders of the domain's writable, unshared RBD disks. Retries a request that times out
 * within the first `retry_ms`. On failure, sets e; Ceph then breaks the locks after its own timeout. */
int rbd_locks_break(const struct domain *d, long retry_ms, struct err *e);

#endif
