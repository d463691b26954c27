/*
 * owner.h - whose a VM's disks are. libvirt gives them to QEMU's user when the VM begins, and to whom they
 * belonged when it ends. Where a file cannot remember who has it (NFS), the end on one host takes it from the
 * QEMU that has begun on another one meanwhile.
 */
#ifndef CLUSTERD_AGENTS_OWNER_H
#define CLUSTERD_AGENTS_OWNER_H

#include <sys/types.h>

#include "common/err.h"

/* The file is given to the user of that QEMU, unless that can write to it already. RC_OK, or RC_DENIED. */
int owner_give(const char *path, pid_t qemu, struct err *e);

#endif
