/*
 * snapshots.h - preserves libvirt's snapshot and checkpoint metadata across stops and migrations.
 *
 * libvirt discards the metadata when a transient domain stops, and refuses to migrate a domain that has
 * any. The data itself stays in the images. So a file on the VM's volume (snapshot_list.h) tracks libvirt's
 * metadata while the VM runs, and is loaded into libvirt wherever the VM runs next.
 *
 * A lock file on this host records the QEMU process for which the file was loaded. From then on libvirt is
 * authoritative, and a missing item counts as deleted.
 *
 * A VM without snapshots costs two libvirt calls and one file check on its volume.
 */
#ifndef CLUSTERD_AGENTS_SNAPSHOTS_H
#define CLUSTERD_AGENTS_SNAPSHOTS_H

#include <libvirt/libvirt.h>

#include "common/err.h"

/*
 * Loads the snapshot metadata file on the VM's volume into libvirt, once per QEMU process, and then saves
 * libvirt's metadata to that file. Prints "event: …" lines for a checkpoint that is dropped because its
 * bitmap is damaged, and for a snapshot that libvirt rejects. Returns RC_OK, RC_BUSY if another agent is
 * doing the same, or another error with e set.
 */
int snapshots_sync_metadata(virDomainPtr dom, struct err *e);
/* Calls snapshots_sync_metadata(), and on failure prints "again: …" so that clusterd retries. */
void snapshots_sync_and_report(virDomainPtr dom);
/* Saves libvirt's metadata to the file before the domain stops. Returns RC_OK, or sets e. */
int snapshots_save_metadata(virDomainPtr dom, struct err *e);
/*
 * Before a running VM switches to copies of its images, saves the snapshot metadata and prepares a version
 * with the new paths. That version takes effect as soon as the VM's definition has those paths.
 * `from_to_paths` holds n paths in FROM, TO pairs. Returns RC_OK, or sets e.
 */
int snapshots_save_and_rename_paths(virDomainPtr dom, const char *const *from_to_paths, size_t n,
                                    struct err *e);
/* Like snapshots_save_metadata(), but with a timeout, because a stop must not wait for a hung volume (S2). */
void snapshots_save_before_stop(virDomainPtr dom);
/*
 * Before a live migration, saves the metadata to the file and removes it from this host's libvirt.
 * snapshots_sync_metadata() returns RC_BUSY until this process exits or calls
 * snapshots_reload_into_libvirt(). On failure, sets e and leaves libvirt's metadata as it was.
 */
int snapshots_save_and_unload(virDomainPtr dom, struct err *e);
/* After a failed migration, reloads the metadata that snapshots_save_and_unload() removed from libvirt. */
void snapshots_reload_into_libvirt(virDomainPtr dom);

#endif
