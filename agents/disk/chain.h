/*
 * chain.h - the images below a VM's disks, named in the domain that libvirt starts.
 *
 * libvirt would find them in the images itself. But what confines QEMU (AppArmor) gets its rules before that,
 * from a helper that may not read every image; it takes what the domain names.
 */
#ifndef CLUSTERD_AGENTS_CHAIN_H
#define CLUSTERD_AGENTS_CHAIN_H

#include "domain/domain.h"

/*
 * Adds a <backingStore> to each qcow2 disk that has none and lies on other images, if all of them are files
 * or devices of this host whose formats are known; any other disk stays as it is. RC_OK, or RC_NO_MEMORY.
 */
int chain_name(struct domain *d);

#endif
