/*
 * rbd_snapshots.h - the metadata of snapshots that include an RBD disk.
 *
 * Each RBD image of the VM holds all of it, so it needs no directory volume and stays with the disks:
 *
 *     clusterd.UUID.snapshot.NAME    the snapshot's XML, without the VM's definition
 *     clusterd.UUID.current          the name of the current snapshot, if that is one of these
 *
 * libvirt never gets these snapshots, because it would revert only their qcow2 disks.
 */
#ifndef CLUSTERD_AGENTS_RBD_SNAPSHOTS_H
#define CLUSTERD_AGENTS_RBD_SNAPSHOTS_H

#include "base/files.h"
#include "domain/domain.h"
#include "vm/snapshot_list.h"

/* These return as ceph_tool_run(), and do nothing for a VM without RBD disks. */

/* Appends the snapshots to the list, oldest first and with `in_ceph` set. */
int rbd_snapshots_read_metadata(const struct domain *d, struct snapshot_list *list, struct err *e);
/* Makes the images hold exactly the list's items that are `in_ceph`. */
int rbd_snapshots_write_metadata(const struct domain *d, const struct snapshot_list *list, struct err *e);

/* These two return RC_REFUSED if the VM has such snapshots, which a copy of its RBD disks would lack. They
 * succeed on a host that cannot run `rbd`, which cannot delete the originals either. */
int rbd_snapshots_check_none(const struct domain *d, struct err *e);
/* The same, but only if an RBD disk is a source in the FROM, TO pairs. */
int rbd_snapshots_check_move(const struct domain *d, const struct paths *pairs, struct err *e);

/* Deletes the cluster's snapshots from an image that is about to be deleted. Other snapshots stay. */
int rbd_snapshots_remove_from_disk(const struct domain *d, const struct domain_disk *disk, struct err *e);

#endif
