/* available.h - `volume list --available`: storage that the nodes see and the cluster does not use. */
#ifndef CLI_AVAILABLE_H
#define CLI_AVAILABLE_H

#include "host/ask.h"

int available_list_unused_storage(struct cli *c);
/*
 * Combines the nodes' replies (agents/host/inspect_available.c). `existing_volumes` lists the existing
 * volumes, whose names are not suggested. Returns [{"kind", "path", "from", "size_bytes", "seen_on",
 * "missing_on", "command"}…], owned by the caller.
 */
struct json_object *available_merge_node_storage(const struct asked *nodes, unsigned n,
                                                 struct json_object *existing_volumes);

/* Lists the volumes and their LUNs that no VM uses. `use` is the daemon's reply to `volume list` with
 * "available", or NULL. The caller owns the result. */
struct json_object *available_find_unused_in_cluster(const struct asked *nodes, unsigned n,
                                                     struct json_object *use);

#endif
