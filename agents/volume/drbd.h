/*
 * drbd.h - DRBD's disks: each of two hosts, or more, has a copy of its own (D6).
 *
 * A copy that is behind the other's has the same name and the same size, and can be read like any disk.
 */
#ifndef CLUSTERD_AGENTS_DRBD_H
#define CLUSTERD_AGENTS_DRBD_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/err.h"
#include "volume/disk_id.h"

/*
 * Finds the device with this minor number in what `drbdsetup show` has printed, of DRBD 8.4 or 9. id: its
 * resource, its volume there, and the addresses between which it is copied: the same on all its hosts.
 * fenced: a copy that is cut off counts as old until it has seen the others' again. False: it is not there.
 */
bool drbd_find(const char *show, unsigned minor, char id[DISK_ID_SIZE], bool *fenced);

/*
 * Whether this is DRBD's device. If so, id names it on all its hosts, or is "", and rc is RC_OK; RC_REFUSED:
 * no VM may start on this host's copy, and e says why; or RC_FAILED, with DRBD's own word.
 */
bool drbd_disk(dev_t dev, char id[DISK_ID_SIZE], int *rc, struct err *e);

/*
 * Makes a device "primary" or "secondary". DRBD 9 has one role for each resource and needs its name. DRBD 8.4
 * has one for each volume, and names only a resource without volumes.
 */
int drbd_set_role(unsigned minor, const char *role);

/*
 * Opens a disk, DRBD's or not. DRBD 8.4 lets nobody read a copy that is not written to, so that this host may
 * write to it (raised) until drbd_lower(), after the descriptor is closed. A file descriptor, or -1 with
 * errno.
 */
int drbd_open(const char *path, int flags, bool *raised);
void drbd_lower(const char *path, bool raised);

#endif
