/*
 * import_devices.h - chooses the hardware of an imported VM, so that its guest boots without a change.
 *
 * `foreign` is the VM as agents/import/describe.h describes it. The functions read the options of `vm
 * import`, and return 0 or the code of the printed error.
 */
#ifndef CLI_IMPORT_DEVICES_H
#define CLI_IMPORT_DEVICES_H

#include "vm/import_networks.h"

struct import_devices {
    /* Borrows from `foreign`. Its drives are the disks, the media that have a source, and the OVF
     * environment. */
    struct domain_spec spec;
    struct import_networks networks;
};

bool import_devices_is_windows(const struct cli *c, struct json_object *foreign);
bool import_devices_wants_virtio(const struct cli *c);
int import_devices_choose(struct import_devices *out, const struct new_disks *n, struct json_object *foreign);
/* Prints the choice, and what the operator must know before the first boot. */
void import_devices_print(const struct import_devices *devices, const struct new_disks *n,
                          struct json_object *foreign);

#endif
