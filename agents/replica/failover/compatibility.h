/*
 * compatibility.h - whether a VM of another site could go on here with its memory (H1): asked before it is
 * stopped there.
 */
#ifndef CLUSTERD_REPLICA_COMPATIBILITY_H
#define CLUSTERD_REPLICA_COMPATIBILITY_H

#include <json-c/json.h>

#include "common/err.h"
#include "replica/store/store.h"

/*
 * By its newest definition and this host: devices that do not come along, the machine, the CPU, the networks.
 * networks: {OLD: NEW}, or NULL. Its changes are brought into the images as well, which has to be done
 * anyhow. *memory_mib: what it needs, for the caller to see where that is free. RC_REFUSED names all that
 * speaks against it.
 */
int compatibility_check(struct store *s, struct json_object *networks, uint64_t *memory_mib, struct err *e);

#endif
