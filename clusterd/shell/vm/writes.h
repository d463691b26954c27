/*
 * writes.h - what a VM has written may be in this host's page cache when its QEMU is gone (C4).
 *
 * Disks that bypass the cache leave nothing there. A VM that was started without the cluster, or whose owner
 * has chosen the cache, is called absent only once an agent has synced its images: before that another host
 * would start it without its last writes, and this one would write them over newer ones later.
 */
#ifndef CLUSTERD_SHELL_WRITES_H
#define CLUSTERD_SHELL_WRITES_H

#include "shell/vm/noted.h"
#include "shell/run/runs.h"

struct writes {
    struct base *base;
    struct replica *replica;
    struct runs *runs;
    /* Of each VM whose images were synced since its QEMU ended: the entry of the claim that it had here. */
    struct noted synced;
};

void writes_fini(struct writes *w);
/* It has a claim here, and may have left something in the cache. */
bool writes_are_left(const struct writes *w, const struct vm *vm);
/* Syncs its images for r, a run that waits for it. 0, or nothing was begun. */
int writes_sync(struct writes *w, struct run *r, const struct vm *vm);
/* The same for nobody, if it is not under way already. */
void writes_consider(struct writes *w, const struct vm *vm);
/* The agent has ended: true when all is on the volumes. */
bool writes_synced(struct writes *w, const struct run *r, const struct run_result *res);
/* It is here again, and writes. */
void writes_forget(struct writes *w, const char *uuid);

#endif
