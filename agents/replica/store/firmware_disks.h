/*
 * firmware_disks.h - what a VM's firmware keeps (domain/firmware.h) goes along with its disks (D4, H3).
 *
 * To a delta and to whoever stores it each such file is one more disk, "uefi", "tpm2" or "tpm1": so it
 * belongs to the same points, in the same way. Such a disk has the file's length (8 bytes), its bytes, and
 * zeros up to a whole block. It is read beside the moment of the disks, and not in it; both UEFI and a TPM's
 * emulator write so that a power cut at any time leaves them whole.
 */
#ifndef CLUSTERD_REPLICA_FIRMWARE_DISKS_H
#define CLUSTERD_REPLICA_FIRMWARE_DISKS_H

#include <json-c/json.h>

#include "common/buf.h"
#include "common/err.h"

#define FIRMWARE_DISKS 2 /* of one VM, at most */

struct firmware_disks {
    struct firmware_disk {
        const char *name;
        struct buf data; /* owned */
    } disk[FIRMWARE_DISKS];
    unsigned disks;
};

/* Those of the VM with that definition; a file that is not there yet has none. firmware_disks_fini() in any
 * case. */
int firmware_disks_read(struct firmware_disks *f, const char *definition, struct err *e);
void firmware_disks_fini(struct firmware_disks *f);

/* The file that such a disk belongs into, below the VM's folder; NULL: it is a disk as any other. */
const char *firmware_disk_file(const char *name);

/* ---- test copies ---- */

/* A copy for a test begins with a new TPM and new UEFI variables, which end with it. */

/* disks: as `vm show` has had them of the copy, which is no VM any more; or NULL. A failure leaves small
 * files. */
void copy_firmware_delete(struct json_object *disks);

#endif
