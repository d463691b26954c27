/*
 * rom_check.h - finds out whether a new QEMU on this host could load a running VM's state (C6).
 *
 * The state contains the VM's firmware and option ROMs. A new QEMU sizes them by the files that are installed
 * then, and refuses the state if a size differs. A package update can change those files while the VM runs.
 */
#ifndef CLUSTERD_AGENTS_ROM_CHECK_H
#define CLUSTERD_AGENTS_ROM_CHECK_H

#include <libvirt/libvirt.h>

#include "common/err.h"
#include "domain/domain.h"

/* Returns RC_REFUSED if such a file is gone or no longer fits. What QEMU does not reveal is not checked. */
int rom_check_files_still_fit(virDomainPtr dom, const struct domain *live, struct err *e);

#endif
