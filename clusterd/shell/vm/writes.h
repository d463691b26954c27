/*
 * writes.h - flushes a VM's writes that remain in this host's page cache after its QEMU has exited (C4).
 *
 * Disks that bypass the cache need no flush. A VM that was started outside the cluster, or is configured
 * to use the cache, is reported as absent only after an agent has synced its images. Otherwise another
 * host could start it without its last writes, and this host would later write them over newer data.
 */
#ifndef CLUSTERD_SHELL_WRITES_H
#define CLUSTERD_SHELL_WRITES_H

#include "shell/vm/noted.h"
#include "shell/run/runs.h"

struct writes {
    struct base *base;
    struct local_state *local;
    struct runs *runs;
    /* For each VM whose images were synced after its QEMU exited: the index of its claim on this node. */
    struct noted synced;
};

void writes_fini(struct writes *w);
/* Returns true if the VM has a claim here and might have unflushed writes. */
bool writes_are_unflushed(const struct writes *w, const struct vm *vm);
/* Starts syncing the VM's images as run r. Returns 0 if the agent was started. */
int writes_run_flush_agent(struct writes *w, struct run *r, const struct vm *vm);
/* Starts a background sync, unless an agent is already working on the VM. */
void writes_start_flush_if_vm_has_no_agent(struct writes *w, const struct vm *vm);
/* Handles the agent's result. Returns true if all writes have reached the volumes. */
bool writes_handle_flush_result(struct writes *w, const struct run *r, const struct run_result *res);
/* Discards the record of a sync, because the VM exists here again and might write to its disks. */
void writes_forget_flush_of_vm(struct writes *w, const char *uuid);

#endif
