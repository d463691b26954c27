/*
 * block_node.h - the QEMU block nodes that libvirt creates for an image.
 *
 * libvirt numbers the images of a running VM, and names their nodes libvirt-INDEX-LAYER.
 */
#ifndef CLUSTERD_AGENTS_BLOCK_NODE_H
#define CLUSTERD_AGENTS_BLOCK_NODE_H

#include "base/qmp.h"
#include "domain/domain.h"

constexpr size_t BLOCK_NODE_NAME_SIZE = 64;

/* Returns the index of the image that the live XML names for the disk, or 0 if it has none. */
unsigned long block_node_index_of_disk(const struct domain_disk *disk);
/* Returns the index in the name of a node that QEMU has listed, or 0 if it has none. */
unsigned long block_node_index(struct json_object *node);
/* `layer` is "format", "slice-sto" or "storage". Since libvirt 10, a raw image may have no format node. */
void block_node_name(char out[BLOCK_NODE_NAME_SIZE], unsigned long index, const char *layer);
void block_node_delete_if_unused(const struct qmp *q, const char *name);

#endif
