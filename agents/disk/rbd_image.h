/* rbd_image.h - runs `rbd` on the Ceph image of a VM's disk, as the disk's Ceph user. */
#ifndef CLUSTERD_AGENTS_RBD_IMAGE_H
#define CLUSTERD_AGENTS_RBD_IMAGE_H

#include "common/json.h"
#include "domain/domain.h"
#include "volume/ceph_tool.h"

bool disk_is_rbd(const struct domain_disk *disk);
/* Returns POOL[/NAMESPACE]/IMAGE. */
const char *rbd_image_name(const struct domain_disk *disk);
/* Gets the user from the disk's <auth username='…'>. The default is "admin", as in Ceph's tools. */
void rbd_image_get_user(const struct domain_disk *disk, char out[CEPH_USER_SIZE]);

/* The following functions return as ceph_tool_run(). */

/* Whether such a result means that this host lacks `rbd` or a suitable keyring. QEMU needs neither. */
bool rbd_host_lacks_access(int rc);

/* Gets the image's metadata as an object of texts, which the caller owns. A missing image has none. */
int rbd_image_read_metadata(const struct domain_disk *disk, struct json_object **out, struct err *e);
/* A NULL value removes the key, which must exist. A rollback does not change the metadata. */
int rbd_image_set_metadata(const struct domain_disk *disk, const char *key, const char *value, struct err *e);

int rbd_image_has_snapshot(const struct domain_disk *disk, const char *name, bool *out, struct err *e);
int rbd_image_create_snapshot(const struct domain_disk *disk, const char *name, struct err *e);
int rbd_image_remove_snapshot(const struct domain_disk *disk, const char *name, struct err *e);
/* Copies the snapshot's data back, within the agent's timeout. An interruption leaves a mix of both states.
 */
int rbd_image_roll_back(const struct domain_disk *disk, const char *name, struct err *e);
/* Returns RC_BUSY if more than `allowed` clients still have the image open once a dead one would have
 * expired. */
int rbd_image_wait_for_clients(const struct domain_disk *disk, size_t allowed, struct err *e);

#endif
