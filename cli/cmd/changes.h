/*
 * changes.h - what differs between two documents of `clusterctl status`.
 *
 * Pure: what is known is an object with the document's members. Its lists that have a key (nodes, vms and
 * volumes by name, operations by id) are kept as objects, an element by its key.
 */
#ifndef CLI_CHANGES_H
#define CLI_CHANGES_H

#include "common/json_access.h"

#include <stdbool.h>

/* What is new or other in status, as a line of `status --changes` has it (owned by the caller), or NULL when
 * nothing is. known, at first an empty object, is as status afterwards; it shares elements with it. some_vms:
 * status has only the VMs that may have changed, and none is gone. */
struct json_object *changes_take(struct json_object *known, struct json_object *status, bool some_vms);

#endif
