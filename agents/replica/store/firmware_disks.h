/*
 * firmware_disks.h - replicates a VM's firmware state (domain/firmware.h) together with its disks (D4,
 * H3).
 *
 * Deltas and the store treat each state file as one more disk, named "uefi", "tpm2" or "tpm1", so it
 * belongs to the same points as the real disks. Such a disk holds the file's length (8 bytes), its
 * contents, and zero padding up to a whole block. The files are not read at exactly the same instant as
 * the disks. That is safe, because UEFI and the TPM emulator keep their files consistent even across a
 * power failure.
 */
#ifndef CLUSTERD_REPLICA_FIRMWARE_DISKS_H
#define CLUSTERD_REPLICA_FIRMWARE_DISKS_H

#include <json-c/json.h>

#include "common/buf.h"
#include "common/err.h"

#define FIRMWARE_DISKS 2 /* maximum per VM */

struct firmware_disks {
    struct firmware_disk {
        const char *name;
        struct buf data; /* owned */
    } disk[FIRMWARE_DISKS];
    unsigned disks;
};

/* Reads the firmware state of the VM with this definition. Skips files that do not exist yet. Always call
 * firmware_disks_fini() afterwards. */
int firmware_disks_read(struct firmware_disks *f, const char *definition, struct err *e);
void firmware_disks_fini(struct firmware_disks *f);

/* `disk_name` is a disk's name in a delta. For "uefi", "tpm2" and "tpm1", returns the state file that the
 * disk is restored to, relative to the VM's firmware directory. Returns NULL for an ordinary disk. */
const char *firmware_disk_state_file_name(const char *disk_name);

/* ---- test copies ---- */

/* A test copy starts with a new TPM and new UEFI variables, which are deleted with the copy. */

/* Deletes a removed test VM's firmware state. `disk_paths` is its disk list from `vm show`, or NULL. Errors
 * are ignored, because they leave only small files. */
void delete_test_copy_firmware(struct json_object *disk_paths);
/* Writes the marker file `new`, which lets the VM's next start create the firmware files that were not
 * replicated (agents/vm/firmware.h). */
int store_allow_new_firmware_files(const char *folder, struct err *e);

#endif
