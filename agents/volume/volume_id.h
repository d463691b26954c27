/*
 * volume_id.h - the files in a volume's `.clusterd` directory that identify its storage (D9).
 *
 * `CLUSTER-VOLUME.nonce` has two blocks for each node that has written a nonce. The storage's nonce is the
 * highest valid one in the file. A node overwrites only the older of its own two blocks, so neither a late
 * nor a torn write can lower the storage's nonce. The file `owner` names the cluster that added the
 * volume.
 */
#ifndef CLUSTERD_AGENTS_VOLUME_ID_H
#define CLUSTERD_AGENTS_VOLUME_ID_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/name.h"

#define NONCE_BLOCK     4096
#define NONCE_NODES_MAX 64

struct volume_id {
    const char *root;    /* where the storage is mounted */
    const char *cluster; /* UUID, in hexadecimal digits */
    const char *volume;
};

struct volume_owner {
    char id[33];
    char name[NAME_SIZE];
};

/* Returns the nonce in a block, or 0 if the block is invalid. */
uint64_t nonce_decode(const uint8_t block[NONCE_BLOCK]);
/* Reads the storage's nonce, bypassing this host's cache. The nonce is 0 if the file does not exist. */
int nonce_read(const struct volume_id *v, uint64_t *nonce, struct err *e);
/* Writes a nonce durably. If the volume is full, sets *volume_is_full and returns RC_OK. */
int nonce_write(const struct volume_id *v, unsigned node, uint64_t nonce, bool *volume_is_full,
                struct err *e);

bool owner_parse_file_text(const char *text, struct volume_owner *out);
/* Reads the file that names the cluster which owns the storage. Returns RC_OK, RC_NOT_FOUND if that file
 * is missing or invalid, or RC_IO. */
int owner_read(const struct volume_id *v, struct volume_owner *out, struct err *e);
int owner_write(const struct volume_id *v, const char *cluster_name, struct err *e);
/* Deletes the owner file if it names this cluster. */
void owner_remove_file_if_ours(const struct volume_id *v);

/* Records the device and inode of the directory that is mounted at v->root. The record lasts until this
 * host reboots. */
void mount_save_root_identity(const struct volume_id *v);
/* True if v->root is now a different directory than mount_save_root_identity() recorded. False if it is
 * the same, or if that cannot be determined. */
bool mount_has_changed(const struct volume_id *v);

/*
 * Checks the volumes in a list "NAME=NONCE NAME=NONCE", which are mounted below `volume_dir`. Returns
 * RC_REFUSED if a volume is the wrong storage, or RC_IO if a volume could not be read.
 */
int volume_id_check_listed_volumes(const char *volume_dir, const char *cluster_id,
                                   const char *name_nonce_list, struct err *e);

/* ---- incoming live migrations ---- */

/*
 * These functions refuse a live migration that arrives late, if this node has not verified its volume (D9).
 *
 * An interrupted migration can remain pending in the source's libvirt, and deliver the VM after the target
 * has rebooted and mounted the volume again. No cluster job checks the storage on the target then; only
 * libvirt's hook runs. The hook admits a VM once the volume's nonce has increased since the mount, which
 * never happens if the mounted storage is only a copy of the volume.
 */

/* Starts refusing all incoming VMs that use the volume. Call before mounting the volume. */
int arrivals_block_for_volume(const struct volume_id *v, struct err *e);
/* Records the first nonce read after the mount. Once the volume has a higher nonce, incoming VMs are
 * admitted again. */
void arrivals_record_volume_nonce(const struct volume_id *v, uint64_t nonce);
void arrivals_unblock_for_volume(const struct volume_id *v);
/* Returns RC_OK if the VM with this domain XML is allowed to migrate to this node. */
int arrivals_check_vm_volumes_verified(const char *xml, struct err *e);

#endif
