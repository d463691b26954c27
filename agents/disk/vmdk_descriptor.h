/*
 * vmdk_descriptor.h - parses the text that lists a VMDK's extents and names its parent. No I/O.
 *
 * An extent that QEMU cannot read is refused, because leaving it out would shift the disk's contents.
 */
#ifndef CLUSTERD_AGENTS_VMDK_DESCRIPTOR_H
#define CLUSTERD_AGENTS_VMDK_DESCRIPTOR_H

#include <stdint.h>

#include "common/err.h"

#define VMDK_DESCRIPTOR_MAX (1024 * 1024 - 1) /* QEMU ignores the rest */
#define VMDK_NO_PARENT      UINT32_MAX

struct vmdk_extent {
    char name[512], type[11];
    char decoded_name[1024]; /* in UTF-8 */
    bool flat;
    uint64_t sectors, first_sector;
};

struct vmdk_descriptor {
    bool has_id;
    uint32_t id, parent_id; /* CID and parentCID, which change when the contents do */
    char parent[1024];      /* "" if there is none */
    unsigned extent_count;
};

typedef int vmdk_extent_fn(void *context, const struct vmdk_extent *extent, struct err *e);

/*
 * Calls `visit` for each extent, and stops at its first error. With NULL, extent lines are ignored, as QEMU
 * does in a descriptor that is embedded in a sparse file. Returns RC_OK, RC_BAD_INPUT or visit's error.
 */
int vmdk_descriptor_parse(const char *text, vmdk_extent_fn *visit, void *context, struct vmdk_descriptor *out,
                          struct err *e);

#endif
