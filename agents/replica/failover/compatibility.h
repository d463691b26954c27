/*
 * compatibility.h - checks whether a VM from another site could resume here from its saved memory (H1).
 * The check runs before the VM is paused at that site.
 */
#ifndef CLUSTERD_REPLICA_COMPATIBILITY_H
#define CLUSTERD_REPLICA_COMPATIBILITY_H

#include <json-c/json.h>

#include "common/err.h"
#include "replica/store/store.h"

/*
 * Checks the replica's newest definition against this host: devices that are not replicated, the machine
 * type, the CPU and the networks. `networks` is {OLD: NEW} or NULL. Also applies pending deltas to the
 * images, which the failover needs anyway. Sets *memory_mib to the VM's memory, so that the caller can
 * check the capacity. With RC_REFUSED, e lists all obstacles.
 */
int compatibility_check_vm_can_resume(struct store *s, struct json_object *networks, uint64_t *memory_mib,
                                      struct err *e);

#endif
