/*
 * processors.h - what this host's QEMU can offer to guests, and which features the VMs here use: told to all
 * when it is new, so that nobody sends a VM to where it cannot run (core/vm/processor.h).
 */
#ifndef CLUSTERD_SHELL_PROCESSORS_H
#define CLUSTERD_SHELL_PROCESSORS_H

#include "shell/host/probe.h"

#define PROCESSORS_FIRST_MS 3000 /* after a start, when VMs may wait for theirs */

struct processors {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    uint64_t whole_ms; /* the next look at the host, and at all VMs that are not known yet */
    uint64_t look_ms;  /* … and at VMs that have come since the last one */
    uint64_t index;    /* applied when that began */
    bool more;         /* that look could not ask about all VMs */
};

extern const struct probe processors_probe;

#endif
