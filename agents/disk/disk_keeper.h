/*
 * disk_keeper.h - the keeper, a process that holds a VM's disk locks (disk_lock.h) while the VM's QEMU
 * runs.
 *
 * The keeper is detached, so clusterd and libvirt can restart without affecting it. It depends only on the
 * volumes of type `directory`, which store the locks. A hung or missing keeper never blocks a VM, because
 * the locks are only an extra safeguard: safety depends on claims and fencing (C7).
 */
#ifndef CLUSTERD_AGENTS_DISK_KEEPER_H
#define CLUSTERD_AGENTS_DISK_KEEPER_H

#include "common/err.h"
#include "domain/domain.h"

/* Has a link for each mounted volume of type `directory`, to this node's stamp file. */
#define DISK_KEEPER_STAMPS "/run/clusterd/stamps"

enum disk_use {
    DISK_STARTS,  /* the VM starts: its disks must not be in use by another VM */
    DISK_ARRIVES, /* live migration: both hosts use the disks for a while */
    DISK_RUNS,    /* the VM already runs; its locks may be missing or outdated */
};

/*
 * Starts a keeper, unless the VM already has one or has no disk to lock. `powered_off_nodes` lists the
 * powered-off nodes, whose locks are ignored (see disk_locks_take()). Returns RC_OK, or RC_BUSY with the disk
 * and its holder in e.
 */
int disk_keeper_start(const struct domain *d, enum disk_use use, const char *powered_off_nodes,
                      struct err *e);
/* Returns RC_BUSY, with the holder in e, if a VM on any host has locked the disk. Keeps no lock. */
int disk_keeper_check_disk_unlocked(const char *disk, struct err *e);
/* Terminates the VM's keeper. Call this when the VM does not run on this host. */
void disk_keeper_stop(const char *uuid);

/* disk_keeper_add_volume() lets this host's keepers take locks on the volume's stamp file.
 * disk_keeper_remove_volume() makes them release those locks, so that the volume can be unmounted. */
void disk_keeper_add_volume(const char *volume, const char *stamp_path);
void disk_keeper_remove_volume(const char *volume);

#endif
