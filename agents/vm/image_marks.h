/*
 * image_marks.h - marker files beside an image file, which say that a VM may not start from it (D2, D15).
 *
 * The markers are on the volume, so they outlast a host that crashes before it reports to the cluster, a
 * forced quorum, and the removal of the VM from the cluster. An RBD image has the marker of a revert in its
 * metadata. Block devices and other network disks have none.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_MARKS_H
#define CLUSTERD_AGENTS_IMAGE_MARKS_H

#include "common/err.h"
#include "domain/domain.h"

/* The suffixes of the markers. */
#define MARK_REVERT ".clusterd-revert" /* a revert has begun; holds the snapshot's name */
#define MARK_MOVED  ".clusterd-moved"  /* QEMU may have switched to the images that it lists */

/* Functions that return int return RC_OK, or set e. */

bool image_mark_exists(const char *image, const char *mark);
/* A backup or replication of a stopped VM gives way to an operation. It removes its marker once it has closed
 * the image and restored its modification time. This waits up to 20 s for that. A killed backup leaves the
 * marker, so the caller must still check the image's lock. */
void image_mark_wait_until_closed(const char *image);
int image_mark_remove(const char *image, const char *mark, struct err *e);
/* Removes the marker files of all disks. */
int image_marks_remove(const struct domain *d, const char *mark, struct err *e);

int image_mark_revert(const struct domain_disk *disk, const char *snapshot, struct err *e);
/* Removes the disk's marker if it names this snapshot, or with NULL any snapshot. */
int image_unmark_revert(const struct domain_disk *disk, const char *snapshot, struct err *e);
int image_marks_remove_revert(const struct domain *d, struct err *e);
/* Gives the copy of an image the original's MARK_REVERT, if it has one. */
int image_mark_copy_revert(const char *from, const char *to, struct err *e);
/* Fails if the revert of one of the disks is unfinished, or with RC_TIMED_OUT if Ceph does not answer. */
int image_marks_check_revert(const struct domain *d, struct err *e);

/*
 * Records that QEMU is about to switch from `image` to `successor`. Both must have the same contents, and the
 * guest must be paused. If they differ later, someone has resumed the guest. Earlier successors stay listed.
 */
int image_mark_successor(const char *image, const char *successor, const char *format, struct err *e);
/* Fails if the successor of one of a stopped VM's disks has, or may have, other contents than that disk. */
int image_marks_check_successors(const struct domain *d, struct err *e);

/* Both checks and that of left_images.h, for a backup, clone or replica of a stopped VM: the copy has no
 * markers, and would start. */
int image_marks_check_before_copy(const char *definition, struct err *e);

#endif
