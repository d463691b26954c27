/*
 * firmware.h - manages a VM's UEFI variables and TPM state (domain/firmware.h) on this host.
 *
 * The marker file `new` in the VM's firmware directory means that the VM has not started from that
 * directory yet. The agents are then allowed to create missing files, or to copy them from a host. Without
 * the marker nothing is created, because a lost TPM might have held the keys to the guest's disks, and an
 * empty TPM cannot replace it.
 */
#ifndef CLUSTERD_AGENTS_FIRMWARE_H
#define CLUSTERD_AGENTS_FIRMWARE_H

#include <libvirt/libvirt.h>

#include "common/err.h"
#include "domain/firmware.h"

#define FIRMWARE_FILE_MAX (64u << 20) /* UEFI variables take 512 KiB, a TPM a few KiB */

/*
 * Prepares a start, under the VM's lock: checks that the firmware files exist, starts swtpm, and adapts d
 * for libvirt. Host-local files from before the VM joined the cluster are first copied to the volume (D4).
 * Returns an OCF code.
 */
int firmware_prepare_start(struct domain *d);
/* These predict its failures, and open no file. The first returns the path of UEFI variables or TPM state
 * that are missing from a mounted volume. Both return NULL if nothing is wrong. */
const char *firmware_find_missing_state(const struct domain *d);
const char *firmware_why_host_cannot_run_tpm(const struct domain *d);
/*
 * Like firmware_prepare_start(), but before a restore, which takes the domain XML from the saved state.
 * There is no need to check that the firmware files are unchanged since the save: the saved memory
 * includes the UEFI variables and TPM state, and QEMU writes both back.
 */
int firmware_prepare_restore(const struct domain *d);
/*
 * Before a restore, puts the VM's current firmware directory into the saved state's domain XML, because
 * the directory might have moved since the save (D4). On input and output, *xml is the XML to use instead
 * of the one in the saved state `saved_state_path`, or NULL for none. The caller owns it. Returns an OCF
 * code.
 */
int firmware_build_restore_xml(virConnectPtr conn, const char *saved_state_path, char **xml);
/*
 * Lets QEMU and swtpm, which run as other users, enter the VM's firmware directory and its parent
 * VOLUME/firmware. LEGACY: 0.1.0 created both with mode 0700 when it stored a snapshot list.
 */
void firmware_repair_dir_permissions(const char *folder);
/* Returns true if the definition has UEFI variables or TPM state in a host-local directory. */
bool firmware_is_host_local(const struct domain *d);
/* After the VM has stopped here, copies its host-local firmware files to its volume and reports the
 * updated definition (D4). `last_live_xml` is the VM's last XML. A failure only prints a note; the next start
 * on this host retries. */
void firmware_copy_after_stop(const char *last_live_xml);
/* Marks the UEFI variables file for synchronous writes, if the file system supports that. Otherwise a host
 * crash would lose the last half minute of changes. */
void firmware_enable_synchronous_writes(const char *path);
/* After a successful start, removes the marker file `new`, so that missing firmware files are no longer
 * created. After a failed start, call tpm_stop_if_unused() instead. */
void firmware_mark_started(void);
/* Gets the firmware directory that the definition names. Returns false if it names none. */
bool firmware_dir_of(const struct domain *d, char out[FIRMWARE_PATH_SIZE]);

#endif
