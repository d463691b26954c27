/* vm_subset.h - lists a few VMs, at a fraction of the cost of listing all. */
#ifndef CLI_REQUEST_VM_SUBSET_H
#define CLI_REQUEST_VM_SUBSET_H

#include "cli.h"

/*
 * Sends `vm list` like client_call(), for one of these subsets:
 *
 *     "down"       should be running, but have another state
 *     "dependent"  have the setting start_after
 *     "templates"
 *
 * The caller must still check each VM, because the list has all VMs if clusterd refuses the selection, as
 * release 1.2 does.
 */
int vm_subset_fetch(struct cli *c, const char *subset, struct json_object **result, struct err *err);

#endif
