/*
 * volume_id.h - the files by which a volume's storage is recognised (D9), in its directory `.clusterd`.
 *
 * `CLUSTER-VOLUME.nonce` has two blocks for each node that has written a nonce. The storage's nonce is the
 * highest valid one in the file. A node writes only its own blocks, and never the one with its higher nonce,
 * so neither a late nor a torn write can lower that. `owner` names the cluster that has added the volume.
 */
#ifndef CLUSTERD_AGENTS_VOLUME_ID_H
#define CLUSTERD_AGENTS_VOLUME_ID_H

#include <stdbool.h>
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

/* The nonce in a block; 0: there is no valid one. */
uint64_t nonce_decode(const uint8_t block[NONCE_BLOCK]);
/* Reads from the storage itself, past this host's cache. Storage without the file has nonce 0. */
int nonce_read(const struct volume_id *v, uint64_t *nonce, struct err *e);
/* Writes durably. *full is set, and RC_OK returned, if there is no space for it. */
int nonce_write(const struct volume_id *v, unsigned node, uint64_t nonce, bool *full, struct err *e);

bool owner_decode(const char *text, struct volume_owner *out);
/* RC_OK, RC_NOT_FOUND if the storage has no valid owner, or RC_IO. */
int owner_read(const struct volume_id *v, struct volume_owner *out, struct err *e);
int owner_write(const struct volume_id *v, const char *cluster_name, struct err *e);
/* Deletes the file if it names this cluster. */
void owner_release(const struct volume_id *v);

/* Remembers, until this host reboots, which directory is mounted at the root. */
void mount_remember(const struct volume_id *v);
/* Another directory is known to be mounted there now. */
bool mount_has_changed(const struct volume_id *v);

/*
 * Checks the volumes in a list "NAME=NONCE NAME=NONCE", which are mounted below `directory`. RC_REFUSED: one
 * is different storage; RC_IO: one could not be read.
 */
int volume_id_check_all(const char *directory, const char *cluster, const char *list, struct err *e);

/* ---- incoming live migrations ---- */

/*
 * Keeps a late live migration off a volume that this node has not verified yet (D9).
 *
 * A migration that was interrupted can remain pending in its source's libvirt, and deliver the VM after the
 * target has rebooted and mounted the volume again. No agent runs on the target then, only libvirt's hook.
 * The hook admits a VM once the volume's nonce has advanced since the mount: the nonce of a copy does not.
 */

/* Before the volume is mounted: refuses all VMs on it. */
int arrivals_hold(const struct volume_id *v, struct err *e);
/* A nonce was read after the mount. From the first such call on, any higher nonce ends the hold. */
void arrivals_note_nonce(const struct volume_id *v, uint64_t nonce);
void arrivals_release(const struct volume_id *v);
/* RC_OK if the VM with that XML may arrive. */
int arrivals_check(const char *xml, struct err *e);

#endif
