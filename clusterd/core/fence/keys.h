/* keys.h - the SCSI reservation key that a fence device uses for a node (D7). */
#ifndef CLUSTERD_CORE_FENCE_KEYS_H
#define CLUSTERD_CORE_FENCE_KEYS_H

#include "core/apply/apply.h"

#define KEY_SIZE 17 /* 64 bits in hexadecimal, and a NUL */

/* Writes a key as the SCSI tools print it: in lower case, without 0x or leading zeros. Returns false if
 * `text` is not a valid key. */
bool key_normalize(const char *text, char out[KEY_SIZE]);
/* Whether the device's parameter of this name is a key for fence_mpath. */
bool fence_is_mpath_key(const struct fence_device *f, const char *name);
/* Chooses the node's key for a fence_scsi device whose parameters do not identify the node. Returns false
 * for any other device. */
bool fence_generate_key(const struct fence_device *f, const char *cluster, uint32_t node,
                        const char *node_name, char out[KEY_SIZE]);
/* Finds the node's generated or configured key. Returns false if it is invalid, or is left to fence_scsi. */
bool fence_find_key(const struct fence_device *f, const char *cluster, const struct node *n,
                    char out[KEY_SIZE]);
/* Rejects a new fence_mpath device unless each node has a valid key of its own. */
int check_mpath_keys(struct apply *a, const struct fence_device *f);

#endif
