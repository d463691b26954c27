/*
 * rescue.h - has the deleted images of this host's running VMs copied to new files (D11).
 *
 * One VM is rescued at a time, so that each copy can rely on the free space that it has found. The VM then
 * runs on the new file, and follow.h stores that in its definition.
 */
#ifndef CLUSTERD_SHELL_RESCUE_H
#define CLUSTERD_SHELL_RESCUE_H

#include "shell/host/probe.h"
#include "shell/vm/noted.h"

struct rescue {
    struct base *base;
    struct local_state *local;
    struct runs *runs;
    struct noted retry_ms; /* when each VM may be tried again */
    uint64_t due_ms;       /* when to search for a VM that needs a rescue */
};

extern const struct probe rescue_probe;

#endif
