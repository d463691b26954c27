/* rbd_image.h - runs `rbd` on the Ceph image of a VM's disk, as the disk's Ceph user. */
#ifndef CLUSTERD_AGENTS_RBD_IMAGE_H
#define CLUSTERD_AGENTS_RBD_IMAGE_H

#include "domain/domain.h"
#include "volume/ceph_tool.h"

bool disk_is_rbd(const struct domain_disk *disk);
/* Returns POOL[/NAMESPACE]/IMAGE. */
const char *rbd_image_name(const struct domain_disk *disk);
/* Gets the user from the disk's <auth username='…'>. The default is "admin", as in Ceph's tools. */
void rbd_image_get_user(const struct domain_disk *disk, char out[CEPH_USER_SIZE]);

#endif
