/*
 * paths.h - `host check-paths` and `host repair-paths`: this host's reservation key on each SCSI path to the
 * disks of a fence device (D20). Paths that are down, and disks that are absent or not SCSI, are skipped.
 *
 * The request is "KEY FINGERPRINT DEVICES". KEY is hexadecimal, or "-" for the key that fence_scsi has
 * chosen. DEVICES is the fence agent's parameter. The results are:
 *
 *   multipath: yes      a disk is a multipath device
 *   unregistered: TEXT  a path lacks the key, even after the repair
 *   unwritable: TEXT    a disk has paths that answer, but none is registered
 *   fingerprint: WORD   all is well. Each test of a path changes the LUN's reservation generation, so a
 *                       check with this FINGERPRINT only reads, until the paths or the key's count change.
 */
#ifndef CLUSTERD_AGENTS_HOST_PATHS_H
#define CLUSTERD_AGENTS_HOST_PATHS_H

/* These return the exit status, which is 0 whatever they have found. */
int paths_check(void);
int paths_repair(void);

#endif
