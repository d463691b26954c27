/*
 * installer_key.h - answers the prompt "Press any key to boot from CD or DVD" of a Windows installer.
 *
 * With UEFI, the prompt appears even if the disk is empty, and the VM stops in its firmware after a few
 * seconds.
 */
#ifndef CLUSTERD_AGENTS_INSTALLER_KEY_H
#define CLUSTERD_AGENTS_INSTALLER_KEY_H

#include <libvirt/libvirt.h>

#include "domain/domain.h"

/* Whether the coming start is the first of a VM that has such an installer. */
bool installer_key_is_needed(const struct domain *d);
/* Presses a key repeatedly until the installer loads. Leaves the action enough time to finish. */
void installer_key_press(virDomainPtr dom, const struct domain *d);

#endif
