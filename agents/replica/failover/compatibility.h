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
 * Checks that this host could resume the replica's VM, using its newest definition: all devices must be
 * replicated, and the machine type, the CPU and the networks must be available here. `network_map` maps the
 * other site's network names to this site's, or is NULL. Also applies pending deltas to the images, which
 * the failover needs anyway. Sets *memory_mib to the VM's memory, so that the caller can check the
 * capacity. With RC_REFUSED, e lists all obstacles.
 */
int compatibility_check_vm_can_resume(struct store *s, struct json_object *network_map, uint64_t *memory_mib,
                                      struct err *e);

#endif
