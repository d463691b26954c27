/*
 * firmware.h - what a host has of a new VM's firmware comes to the VM's volume before its first start.
 *
 * UEFI's variables and a TPM's state may lie on any host where the VM has run. So each node looks for them
 * before it says whether the VM runs there; and until all nodes have said that, the VM starts nowhere (C1,
 * D4).
 */
#ifndef CLUSTERD_SHELL_FIRMWARE_H
#define CLUSTERD_SHELL_FIRMWARE_H

#include "shell/vm/noted.h"
#include "shell/run/runs.h"

struct firmware {
    struct base *base;
    struct replica *replica;
    struct runs *runs;
    struct noted looked; /* the new VMs for which this node has looked */
};

void firmware_fini(struct firmware *f);
/* This node has not looked yet for what it has of that VM; it does so now. */
bool firmware_waits(struct firmware *f, const struct vm *vm);
void firmware_done(struct firmware *f, struct run *r, const struct run_result *res);

#endif
