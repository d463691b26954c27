/*
 * changes.h - computes the differences between successive `clusterctl status` documents.
 *
 * The code does no I/O. The previous status is kept in an object with the same members as the document,
 * except that keyed lists become objects: nodes, vms and volumes are keyed by name, operations by id.
 */
#ifndef CLI_CHANGES_H
#define CLI_CHANGES_H

#include "common/json_access.h"

/* Returns what changed since the last call, as one line of `status --changes` (owned by the caller), or
 * NULL if nothing changed. `previous_status` starts as an empty object; this function updates it to match
 * `status`, and both then share elements. `vm_list_is_partial` means that `status` lists only the VMs that
 * may have changed, and that no VM was removed. */
struct json_object *changes_since_last_status(struct json_object *previous_status, struct json_object *status,
                                              bool vm_list_is_partial);

#endif
