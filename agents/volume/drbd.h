/*
 * drbd.h - identifies and checks DRBD disks, and changes their role (D6).
 *
 * Two or more hosts each hold their own copy of such a disk. The check is needed because an outdated copy
 * has the same name and size as a current one, and can be read like any other disk.
 */
#ifndef CLUSTERD_AGENTS_DRBD_H
#define CLUSTERD_AGENTS_DRBD_H

#include <sys/types.h>

#include "common/err.h"
#include "volume/disk_id.h"

#define DRBD_MAJOR 147

/*
 * Finds the device with this minor number in the output of `drbdsetup show` (DRBD 8.4 or 9). Returns false
 * if the device is not listed. `id` receives the resource name, the volume number and the replication
 * addresses, which are the same on all hosts. `has_fencing_policy` is set if DRBD fencing is configured, so
 * that a disconnected copy counts as outdated until it reconnects.
 */
bool drbd_find_resource_by_minor(const char *drbdsetup_show_output, unsigned minor, char id[DISK_ID_SIZE],
                                 bool *has_fencing_policy);

/*
 * Returns whether `dev` is a DRBD device. If it is, also checks it. `id` then receives an ID that is the same
 * on all hosts, or "" if none was found. *check_result is set to RC_OK, to RC_REFUSED if VMs must not start
 * on this host's copy, or to RC_FAILED if drbdsetup failed; `e` has the reason.
 */
bool drbd_identify_and_check_if_drbd(dev_t dev, char id[DISK_ID_SIZE], int *check_result, struct err *e);

/*
 * Makes a device "primary" or "secondary". In DRBD 9 the role belongs to the whole resource, so the
 * resource's name is looked up and used. In DRBD 8.4 each volume has its own role. The lookup then
 * succeeds only for a resource without volumes; otherwise the device's minor number is used.
 */
int drbd_set_role(unsigned minor, const char *role);

/*
 * Opens any disk. DRBD 8.4 does not allow reading a secondary device, so this function promotes such a device
 * to primary and sets *promoted. Call drbd_demote_if_promoted() after closing the descriptor to demote the
 * device again. Returns a file descriptor, or -1 with errno set.
 */
int drbd_open_promoting_if_needed(const char *path, int flags, bool *promoted);
void drbd_demote_if_promoted(const char *path, bool promoted);

#endif
