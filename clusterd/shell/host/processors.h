/*
 * processors.h - reports the CPU features that this host offers and that its VMs use, so that no VM is moved
 * to a node where it cannot run (core/vm/processor.h).
 */
#ifndef CLUSTERD_SHELL_PROCESSORS_H
#define CLUSTERD_SHELL_PROCESSORS_H

#include "shell/host/probe.h"

#define PROCESSORS_FIRST_MS 3000 /* delay of the first check, so that VMs can start first */

struct processors {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    uint64_t whole_ms;    /* next check of the host, and of all VMs with unknown CPU or machine type */
    uint64_t look_ms;     /* next check of the VMs that arrived since the last check */
    uint64_t index;       /* last applied entry when the last check began */
    char fingerprint[40]; /* of the host, at the last successful check */
    bool more;            /* the last check could not include all VMs */
};

extern const struct probe processors_probe;

/* Checks the host again soon if an agent's output shows that its QEMU or hardware has changed. */
void processors_compare_fingerprint(struct processors *p, const char *output);

#endif
