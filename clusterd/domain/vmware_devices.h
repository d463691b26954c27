/* vmware_devices.h - places the devices of a new VM (spec.h) where its guest had them under VMware. */
#ifndef CLUSTERD_DOMAIN_VMWARE_DEVICES_H
#define CLUSTERD_DOMAIN_VMWARE_DEVICES_H

#include "domain/spec.h"

/* systemd derives an interface's name from its place, and the guest's network settings depend on the name. */
struct nic_place {
    unsigned slot;       /* ensSLOT; 0 for any */
    unsigned pci_device; /* enp0sDEVICE, as in VirtualBox; 0 for any */
    unsigned pci_bus;    /* enpBUSs0, as in oVirt; 0 for any */
    bool is_down;
};

/* `d` was written from `spec`, and `places` has an entry for each interface. Returns RC_OK or RC_NO_MEMORY.
 */
int vmware_place_devices(struct domain *d, const struct domain_spec *spec, const struct nic_place *places);

#endif
