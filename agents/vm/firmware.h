/*
 * firmware.h - what a VM's firmware keeps (domain/firmware.h), as this host deals with it.
 *
 * A file FOLDER/new says that the VM has not started from its folder yet: what is missing there may be made
 * anew, and what a host has from before is copied there. Without it nothing is made: a TPM that was there and
 * is gone had the keys to the guest's disks, and a VM with an empty one would be another VM.
 */
#ifndef CLUSTERD_AGENTS_FIRMWARE_H
#define CLUSTERD_AGENTS_FIRMWARE_H

#include <stdbool.h>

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

#endif
