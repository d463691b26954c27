/*
 * left_images.h - markers for the images that a running VM has left, as by an external snapshot or a pivot.
 * The VM does not start from such an image (D19). switches.h decides when the markers are written.
 *
 * A marker needs neither quorum nor clusterd. It applies to one VM, and is stored where the other hosts find
 * it:
 *
 *     a file on a volume              VOLUME/.clusterd/left/UUID-HASH
 *     any other file                  /var/lib/clusterd/left/UUID-HASH, because the path is this host's (D1)
 *     a block device or network disk  the same file on each volume of type `directory`
 *     an RBD image                    also its metadata key clusterd.left.UUID
 */
#ifndef CLUSTERD_AGENTS_LEFT_IMAGES_H
#define CLUSTERD_AGENTS_LEFT_IMAGES_H

#include "base/files.h"
#include "common/err.h"
#include "domain/domain.h"

/* Functions that return int return RC_OK, or set e. */

/* Whether two sources name one image, such as a file on a volume and its path in the volume's source. */
bool left_image_is_same(const char *source, const char *other_source);
/* Records that the VM has switched from `old` to `successor`. RC_NOT_FOUND: no storage can hold the marker.
 */
int left_image_mark(const char *uuid, const struct domain_disk *old, const struct domain_disk *successor,
                    struct err *e);
/* Removes the markers of d's disks, because the VM uses them again. */
int left_images_unmark(const struct domain *d, struct err *e);
/* The same for the block devices and network disks to which a stopped VM's disks were copied. `pairs` has
 * sources and destinations in turns. */
void left_images_unmark_copies(const char *uuid, const struct paths *pairs);

/* Sets the error for a start from a left image. */
int left_image_refuse(const char *target, const char *successor, const char *format, struct err *e);
/* Returns RC_REFUSED if the VM has left one of d's disks, or RC_TIMED_OUT if Ceph does not answer. */
int left_images_check(const struct domain *d, struct err *e);
/* The same for disks that are about to be hot-plugged. A left image is allowed as an additional disk, but not
 * in the drive that has left it. */
int left_images_check_hotplug(const char *uuid, const struct domain *added, struct err *e);

#endif
