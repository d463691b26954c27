/*
 * layer.h - copies one layer of an ESXi disk into a qcow2 image: the flat base, or the delta of a snapshot.
 *
 * QEMU never sees a descriptor of the ESXi host. Copying a layer again has no further effect, so an
 * interrupted copy is simply repeated.
 */
#ifndef CLUSTERD_AGENTS_LAYER_H
#define CLUSTERD_AGENTS_LAYER_H

#include "disk/vmdk_descriptor.h"
#include "import/esxi.h"

#define CHAIN_MAX 33 /* the base, and VMware's limit of 32 snapshots */

struct layer {
    struct vmdk_extent extent;
    uint32_t id; /* the CID, which changes when a VM opens the layer and writes to it */
};

/* The base comes first. A running VM writes only to the last layer. */
struct chain {
    struct layer layer[CHAIN_MAX];
    unsigned layers;
};

int layer_read_chain(const struct esxi *host, const char *descriptor_name, struct chain *out, struct err *e);
/* The layers below must have been copied to `image`. Checks the free space first, and ends with a flush. */
int layer_copy(const struct esxi *host, const struct layer *layer, const char *image, struct err *e);

#endif
