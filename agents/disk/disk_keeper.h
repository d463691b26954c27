/*
 * disk_keeper.h - the process that holds a VM's disk locks (disk_lock.h) for as long as its QEMU lives.
 *
 * It belongs to nobody: clusterd and libvirt may end and start again. It needs no storage but the volumes of
 * type directory. One that hangs or is lost holds up no VM: claims and fencing are the barrier (C7).
 */
#ifndef CLUSTERD_AGENTS_DISK_KEEPER_H
#define CLUSTERD_AGENTS_DISK_KEEPER_H

#include "common/err.h"
#include "domain/domain.h"

enum disk_use {
    DISK_STARTS,  /* nobody else may have them */
    DISK_ARRIVES, /* by live migration: for a while both hosts have them */
    DISK_RUNS,    /* the VM has them already, and may be without its locks, or have those of other disks */
};

/*
 * Leaves a keeper, unless the VM has one or needs none. off: as in disk_lock.h. RC_OK; or RC_BUSY, and e says
 * who has which disk.
 */
int disk_keeper_start(const struct domain *d, enum disk_use use, const char *off, struct err *e);
/* RC_BUSY, and e says where, if a VM on any host has locked that disk. No lock is kept. */
int disk_keeper_probe(const char *disk, struct err *e);
/* Ends it: the VM does not run here. */
void disk_keeper_end(const char *uuid);

/* This host's keepers use the volume with that stamp; from now on, and until it is to be unmounted. */
void disk_keeper_join(const char *volume, const char *stamp);
void disk_keeper_leave(const char *volume);

#endif
