/* pause.h - how to treat a paused VM, for each of libvirt's pause reasons and each of QEMU's run states. */
#ifndef CLUSTERD_AGENTS_PAUSE_H
#define CLUSTERD_AGENTS_PAUSE_H

#include "base/virt.h"

struct pause_reason {
    enum virt_state state; /* the VM state that the agents report for this reason */
    bool held;             /* libvirt paused the VM for a save, dump or snapshot, and ends the pause itself */
    bool may_have_moved;   /* C5: the VM might be running at the other end of a migration */
    bool unexplained;      /* only QEMU's run state shows whether the guest can continue */
};

struct run_state {
    const char *name;    /* as in the reply to QEMU's query-status */
    bool fatal;          /* the guest can never continue, so its QEMU is stopped and the VM restarted */
    const char *meaning; /* for error messages */
};

/* reason: a virDomainPausedReason. Neither function returns NULL: unknown values get a cautious default. */
const struct pause_reason *pause_reason_find(int reason);
const struct run_state *qemu_run_state_find(const char *name);

#endif
