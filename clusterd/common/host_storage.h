/* host_storage.h - what `host storage` reports about the storage that a host serves or uses (N10). */
#ifndef CLUSTERD_COMMON_HOST_STORAGE_H
#define CLUSTERD_COMMON_HOST_STORAGE_H

#include <stdint.h>

#define STORAGE_PROGRAM_NAME "storage-check" /* the site's program, in /etc/clusterd */

/* These numbers are stored in the journal. */
enum storage_server {
    SERVES_CEPH = 1,
    SERVES_DRBD = 2,
    SERVES_BY_PROGRAM = 4, /* the site's program answers for this host */
    SERVES_UNCHECKED = 8,  /* another server, without such a program */
};
#define SERVES_CHECKED (SERVES_CEPH | SERVES_DRBD | SERVES_BY_PROGRAM)
#define SERVES_ANY     (SERVES_CHECKED | SERVES_UNCHECKED)

enum storage_finding {
    /* The health of the storage, worst first. */
    STORAGE_STOPPED,
    STORAGE_DEGRADED,
    STORAGE_NEARLY_FULL,
    STORAGE_UNKNOWN,
    /* This host's part in it. */
    STORAGE_NEEDS_HOST,  /* the host must not be taken down now */
    STORAGE_OUTDATED,    /* its copies are not known to be current */
    STORAGE_HAS_WITNESS, /* it serves the witness's storage (A12) */
    STORAGE_FINDINGS
};
#define STORAGE_HEALTH_FINDINGS (STORAGE_UNKNOWN + 1)
#define STORAGE_TEXT_SIZE       224

/* Ceph's flag on the host's CRUSH bucket. NOOUT_NONE: the host has no OSD, or Ceph has not answered. */
enum noout_flag { NOOUT_NONE, NOOUT_UNSET, NOOUT_SET, NOOUT_FLAGS };

#define TOLERANCE_UNLIMITED 64
#define TOLERANCE_UNKNOWN   65

struct host_storage {
    uint32_t serves; /* bits of enum storage_server */
    /* If it serves any: how many hosts can fail, this one among them, before I/O stops. An upper bound if
     * above 1. */
    uint32_t tolerance;
    uint32_t noout;                                    /* enum noout_flag */
    char servers[64];                                  /* for people: "Ceph, an NFS server" */
    char finding[STORAGE_FINDINGS][STORAGE_TEXT_SIZE]; /* the cause; empty: it does not apply */
    /* Level 11: a problem with a LUN that a VM uses, such as the guest's LVM being active on this host. */
    char guest_lun[STORAGE_TEXT_SIZE], guest_lun_remedy[STORAGE_TEXT_SIZE];
};

#endif
