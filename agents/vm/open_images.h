/* open_images.h - finds out from /proc how a QEMU process has an image open (D11). */
#ifndef CLUSTERD_AGENTS_OPEN_IMAGES_H
#define CLUSTERD_AGENTS_OPEN_IMAGES_H

#include "disk/image_set.h"

enum open_state {
    NOT_OPEN,
    OPEN_READING,
    OPEN_WRITING,
    OPEN_UNNAMED /* QEMU's open file was deleted or replaced at this path */
};

/* `file` is what has the image's path now. `recorded` is the cluster's entry for that path, or nullptr. */
enum open_state image_open_state_in_qemu(int pid, const struct image_file *file,
                                         const struct image_entry *recorded);

#endif
