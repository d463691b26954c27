/* guest.h - learns from a package's disks what its description does not state. */
#ifndef CLUSTERD_AGENTS_IMPORT_GUEST_H
#define CLUSTERD_AGENTS_IMPORT_GUEST_H

#include "import/package.h"

/* Gives a single image the devices that are usual for the hypervisor which uses its format. */
void guest_describe_single_image(struct package *p);
/* Determines the boot disk, the firmware and the operating system, as far as the partition tables show them.
 */
void guest_inspect_disks(struct package *p);

#endif
