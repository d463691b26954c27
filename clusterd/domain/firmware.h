/*
 * firmware.h - the location of a VM's UEFI variables and emulated TPM state in its domain XML.
 *
 * Both are stored in the directory VOLUME/firmware/NAME-UUID/ on the volume of the VM's first disk, and so
 * follow the VM. A restored VM's directory also has an ID (common/disk_set.h). The definition names them in
 * libvirt's syntax:
 *
 *   <os><nvram>DIR/variables.fd</nvram></os>
 *   <tpm><backend type='emulator'><source type='dir' path='DIR/tpm'/></backend></tpm>
 *
 * libvirt before 10.10 does not support that <source>, and deletes the TPM state when the VM stops. The
 * agents therefore run swtpm themselves, and give libvirt a domain that connects to it.
 */
#ifndef CLUSTERD_DOMAIN_FIRMWARE_H
#define CLUSTERD_DOMAIN_FIRMWARE_H

#include "domain/domain.h"

#define FIRMWARE_PATH_SIZE 256
#define FIRMWARE_FOLDER    "/firmware/" /* relative to a volume */
#define FIRMWARE_VARIABLES "/variables.fd"
#define FIRMWARE_TPM       "/tpm"

/*
 * Points the UEFI variables and TPM state at the VM's firmware directory, unless they are on a volume
 * already. Appends a line to `change_log` for each change, after which the caller must call domain_renew().
 * uuid is "" if the VM has none yet. Does nothing if no disk is on a volume.
 *
 * A TPM without a state path gets one only if `include_pathless_tpm` is set, because libvirt keeps the state
 * of VMs that were added before the cluster supported TPMs.
 */
void firmware_assign_paths(struct domain *d, const char *vm_name, const char *uuid, const char *volume_dir,
                           bool include_pathless_tpm, struct buf *change_log);
/* Like firmware_assign_paths(), but uses the given directory. */
void firmware_assign_paths_in_dir(struct domain *d, const char *vm_name, const char *firmware_dir,
                                  const char *volume_dir, bool include_pathless_tpm, struct buf *change_log);
/* Returns true if the VM uses UEFI with persistent variables. */
bool firmware_has_uefi_variables(const struct domain *d);
/* Returns the path of the UEFI variables file, or "" if none is set. */
const char *firmware_variables_path(const struct domain *d);
/* Returns the VM's emulated TPM, or NULL. */
const struct domain_device *firmware_find_emulated_tpm(const struct domain *d);
/* Returns true if the emulated TPM has version 2.0. */
bool firmware_is_tpm2(const struct domain_device *tpm);
/* Gets the directory for the VM's firmware files and snapshot metadata. It is on the volume of the first
 * writable disk file or, failing that, is the firmware directory that the definition already names.
 * Returns false if there is neither. */
bool firmware_choose_dir(const struct domain *d, const char *vm_name, const char *uuid,
                         const char *volume_dir, char out[FIRMWARE_PATH_SIZE]);
/* Builds the VM's firmware directory path on the given volume. Returns false if the path would be too
 * long. */
bool firmware_build_dir_path_on_volume(const struct domain *d, const char *volume_path, const char *vm_name,
                                       const char *uuid, char out[FIRMWARE_PATH_SIZE]);
/* Gets the firmware directory from the path of a variables file or TPM directory. Returns false if the
 * path is not in such a directory. */
bool firmware_dir_from_path(const char *path, char out[FIRMWARE_PATH_SIZE]);
/* Gets the path of a running domain's TPM state. Returns false if the domain has no emulated TPM. */
bool firmware_tpm_state_path(const struct domain *running, char out[FIRMWARE_PATH_SIZE]);
/* Gets the host-local path that the UEFI variables had before the VM was added to the cluster. */
void firmware_original_nvram_path(const struct domain *d, char out[FIRMWARE_PATH_SIZE]);

/* Changes the VM's TPM into a connection to the external emulator at `socket`, for libvirt. Returns RC_OK
 * or RC_NO_MEMORY. */
int firmware_use_external_tpm(struct domain *d, const char *socket);
/* Reverses firmware_use_external_tpm() in a running domain's XML. Returns false if the domain has no such
 * TPM. */
bool firmware_undo_external_tpm(struct domain *d);
/* Changes the firmware paths in a definition or live XML from directory `from` to `to`. Returns false if
 * no path is in `from`. After a change, the caller must call domain_renew(). */
bool firmware_replace_dir_in_xml(struct domain *d, const char *from, const char *to);
/* Removes what firmware_assign_paths() adds to a domain's tree, so that two definitions can be compared. */
void firmware_strip_assigned_paths(struct _xmlDoc *tree);

#endif
