/* missing_media.h - detects files that are missing from a volume. A VM can start without a CD or floppy. */
#ifndef CLUSTERD_AGENTS_MISSING_MEDIA_H
#define CLUSTERD_AGENTS_MISSING_MEDIA_H

#include "domain/domain.h"

#define MISSING_MEDIA_SIZE 280

/* Whether the path is on a volume that is mounted and responds, and does not exist there. */
bool volume_lacks_file(const char *volume_dir, const char *path);
/* Whether the path is on a volume that is not mounted here. */
bool volume_is_unmounted(const char *volume_dir, const char *path);
/* The same, if that volume holds one of the VM's disks. A node mounts only those before it runs the VM, and
 * cannot look into an exclusive volume until then (D5). */
bool volume_will_be_mounted_for(const struct domain *d, const char *volume_dir, const char *path);
/* Whether the drive's image is missing in that sense, and the VM may run without it. That is never true of
 * cloud-init data, or if the definition makes the image mandatory. */
bool missing_media_includes(const struct domain_disk *drive, const char *volume_dir);
/* Empties those drives, unless the VM would then have nothing to boot from. `what` names the missing images,
 * or is "" if d is unchanged. Returns RC_OK or RC_NO_MEMORY. */
int missing_media_eject(struct domain *d, const char *volume_dir, char what[MISSING_MEDIA_SIZE]);

#endif
