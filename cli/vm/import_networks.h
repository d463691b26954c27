/* import_networks.h - connects the network adapters of an imported VM, as the option --network maps them. */
#ifndef CLI_IMPORT_NETWORKS_H
#define CLI_IMPORT_NETWORKS_H

#include "domain/vmware_devices.h"
#include "vm/new_vm.h"

/* Each array has an entry for each interface of the new VM. */
struct import_networks {
    struct nic_place place[SPEC_NICS_MAX];
    char network[SPEC_NICS_MAX][NEW_VM_NETWORK_SIZE];
    unsigned adapter[SPEC_NICS_MAX]; /* its index in the foreign VM */
};

/* Adds the interfaces to `spec`, which must have its drives and then borrows from `out` and `foreign`.
 * Returns 0, or the code of the printed error. */
int import_networks_choose(struct import_networks *out, struct domain_spec *spec, const struct new_disks *n,
                           struct json_object *foreign);
void import_networks_print(const struct import_networks *networks, const struct domain_spec *spec,
                           const struct new_disks *n, struct json_object *foreign);

#endif
