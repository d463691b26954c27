/*
 * firmware.h - copies a new VM's firmware state from this host to the VM's volume before its first start.
 *
 * UEFI variables and TPM state may be stored on any host where the VM has run. Each node therefore copies
 * them before it reports whether the VM runs there, and the VM does not start until all nodes have
 * reported (C1, D4).
 */
#ifndef CLUSTERD_SHELL_FIRMWARE_H
#define CLUSTERD_SHELL_FIRMWARE_H

#include "shell/vm/noted.h"
#include "shell/run/runs.h"

struct firmware {
    struct base *base;
    struct local_state *local;
    struct runs *runs;
    struct noted looked; /* the new VMs whose firmware state this node has finished copying */
};

void firmware_fini(struct firmware *f);
/* Returns true if this node has yet to copy the VM's firmware state, and starts the copy if possible. */
bool firmware_copy_is_pending(struct firmware *f, const struct vm *vm);
void firmware_on_copy_done(struct firmware *f, struct run *r, const struct run_result *res);

#endif
