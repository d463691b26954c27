/*
 * firmware.h - what a VM's firmware keeps (domain/firmware.h), as this host deals with it.
 *
 * A file FOLDER/new says that the VM has not started from its folder yet: what is missing there may be made
 * anew, and what a host has from before is copied there. Without it nothing is made: a TPM that was there and
 * is gone had the keys to the guest's disks, and a VM with an empty one would be another VM.
 */
#ifndef CLUSTERD_AGENTS_FIRMWARE_H
#define CLUSTERD_AGENTS_FIRMWARE_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "common/err.h"
#include "domain/domain.h"

/*
 * Under the VM's lock, before it is started: all that its firmware keeps is there, the TPM's emulator runs,
 * and d becomes what libvirt gets. What the VM had on this host while it ran here from outside of the cluster
 * comes to the volume first (D4). OCF_SUCCESS, or the reason why not.
 */
int firmware_begin(struct domain *d);
/*
 * The same before it is restored; libvirt has the domain in its saved state. UEFI's variables and the TPM's
 * state are in the memory as well, and QEMU writes both back, so neither needs a fingerprint.
 */
int firmware_restore(const struct domain *d);
/*
 * D4: a VM is restored with the directory that its definition names, which may have moved since the save.
 * *xml (owned by the caller) replaces the XML in the saved state `file`; NULL: nothing does. An OCF code.
 */
int firmware_restore_xml(virConnectPtr conn, const char *file, char **xml);
/*
 * QEMU and swtpm run as other users, and must be able to enter a VM's directory and VOLUME/firmware. Earlier
 * releases created both with mode 0700 when they stored a snapshot list.
 */
void firmware_repair_modes(const char *folder);
/* Whether a definition names folders of a host for it. */
bool firmware_is_here(const struct domain *d);
/* D4: the VM has ended here, and `live` was its XML: what its firmware has kept in folders of this host comes
 * to its volume now, and its definition is told. A failure holds up nothing: its next start here tries again.
 */
void firmware_ended(const char *live);
/* A crash of the host would take the variables of its last half minute along: the file system is told to
 * write them at once, if it can. */
void firmware_write_at_once(const char *path);
/* It runs: from now on nothing is made anew. (If it does not: tpm_end().) */
void firmware_began(void);

/* ---- the folder of all that belongs to a VM beside its disks: it moves with the VM's first disk ---- */

/* Whether path is that folder of our VM, on whatever volume. */
bool firmware_folder_is(const char *path);
/*
 * Copies what the VM's next start needs of it, in the place of what `to` may have from an earlier stay.
 * libvirt's descriptions of its snapshots are none of that: snapshots.h copies them.
 */
int firmware_folder_copy(const char *from, const char *to, struct err *e);
/*
 * Deletes it with all that is in it; nothing where somebody has a file of it open. What belongs to the VM's
 * snapshots stays in the folder on the volume of its first disk. RC_OK also when it is not there, or RC_BUSY,
 * RC_IO.
 */
int firmware_folder_delete(const char *path, struct err *e);

/*
 * ---- live migration to another volume (D4) ----
 *
 * What a running VM's firmware keeps follows its disks: QEMU has it open, and writes the whole of it anew
 * where the VM arrives.
 */

/*
 * `paths` may name the VM's folder and the one that it gets. That one is made ready, and *xml (owned by the
 * caller) is the VM as its target gets it; NULL: nothing follows. RC_OK, or e says why not: nothing is left
 * then.
 */
int firmware_move_begin(virDomainPtr dom, char **xml, struct err *e);
/*
 * The VM is paused on the target. QEMU writes the UEFI variables there only when the VM resumes, so changes
 * made during the migration are copied before the definition names the new file.
 */
int firmware_move_finish(struct err *e);
/* The VM has not moved: what was made is deleted. */
void firmware_move_undo(void);

#endif
