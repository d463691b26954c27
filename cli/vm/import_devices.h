/*
 * import_devices.h - chooses the hardware of an imported VM, so that its guest boots without a change.
 *
 * `foreign` is the VM as agents/import/describe.h describes it. The functions read the options of `vm
 * import`, and return 0 or the code of the printed error.
 */
#ifndef CLI_IMPORT_DEVICES_H
#define CLI_IMPORT_DEVICES_H

#include "domain/vmware_devices.h"
#include "vm/new_vm.h"

struct import_devices {
    struct domain_spec spec; /* borrows from `foreign`. Its first drives are the foreign VM's disks. */
    struct nic_place place[SPEC_NICS_MAX];
    char network[SPEC_NICS_MAX][NEW_VM_NETWORK_SIZE];
    const char *old_network[SPEC_NICS_MAX];
};

bool import_devices_is_windows(const struct cli *c, struct json_object *foreign);
bool import_devices_wants_virtio(const struct cli *c);
int import_devices_choose(struct import_devices *out, const struct new_disks *n, struct json_object *foreign);
/* Prints the choice, and what the operator must know before the first boot. */
void import_devices_print(const struct import_devices *devices, const struct new_disks *n,
                          struct json_object *foreign);

#endif
