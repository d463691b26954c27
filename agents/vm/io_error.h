/* io_error.h - a guest whose disk does not answer stands still until it does (REQ-C6). */
#ifndef CLUSTERD_AGENTS_IO_ERROR_H
#define CLUSTERD_AGENTS_IO_ERROR_H

#include <libvirt/libvirt.h>
#include <stdbool.h>
#include <sys/types.h>

#include "domain/domain.h"

/*
 * QEMU tells a guest of all I/O errors but a full disk, and the guest's file systems are read-only from then
 * on. Its disks get a policy to pause it, but where the owner has chosen one. 0, or RC_NO_MEMORY.
 */
int io_error_pauses(struct domain *d);

/*
 * D8: an I/O error has paused the VM, but its storage works: each image can be opened and read, and the
 * directory of each writable one has free space and accepts a write. So only the files that this QEMU has
 * open fail. False also when that is not known, and when an image was deleted or replaced (D11).
 */
bool io_error_is_stale(virDomainPtr dom, pid_t qemu);

#endif
