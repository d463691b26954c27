/*
 * restore_pipe.h - lets libvirt restore a VM from a FIFO, so that the agent sees all data before QEMU does.
 *
 * QEMU can load the devices' state and open the disks only after it has read the end of the data. The
 * caller withholds that end until it has verified everything.
 */
#ifndef CLUSTERD_AGENTS_RESTORE_PIPE_H
#define CLUSTERD_AGENTS_RESTORE_PIPE_H

#include <libvirt/libvirt.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define RESTORE_PIPE_SIZE (1 << 20)

/*
 * Restores the VM paused, from what `feed` writes in another thread. `xml` replaces the saved domain XML, or
 * is NULL. After a failure the VM does not exist. *refused then tells whether libvirt or QEMU failed first,
 * and libvirt's last error is the reason.
 */
int restore_pipe_run(virConnectPtr conn, const char *xml, int (*feed)(struct err *e), bool *refused,
                     struct err *e);

/* ---- for `feed` ---- */

/* The first call must pass at least the fixed part of libvirt's save header. */
int restore_pipe_write(const uint8_t *data, size_t len, struct err *e);
/* Fails if libvirt has given up, or the action was cancelled or has timed out. */
int restore_pipe_check(struct err *e);
/* True once QEMU has read some of the data. */
bool restore_pipe_is_being_read(void);

#endif
