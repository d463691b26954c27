#include "clone_links.h"

#include <string.h>

#include "domain/spec.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

static bool is_interface(const struct domain_device *device)
{
    return strcmp(device->kind, "interface") == 0;
}

static bool is_on_network_of(const struct domain *d, const struct domain_device *nic)
{
    for (size_t i = 0; i < d->n_devices; i++) {
        if (is_interface(&d->devices[i]) && strcmp(d->devices[i].source, nic->source) == 0) {
            return true;
        }
    }
    return false;
}

/* A guest keeps its static addresses, and the machine ID by which it asks DHCP for the others. */
void clone_disconnect_interfaces(struct cli *c, const struct domain *original, struct domain *clone,
                                 bool gets_address)
{
    unsigned place = 0;

    for (const struct domain_device *nic = clone->devices; nic < clone->devices + clone->n_devices; nic++) {
        if (!is_interface(nic) || (place++ == 0 && gets_address) || !is_on_network_of(original, nic) ||
            strcmp(nic->type, "user") == 0 || xml_value_is(nic->node, "link@state", "down")) {
            continue;
        }
        xml_remove_first_child_named(nic->node, "link");
        (void)spec_add_element(nic->node, "link", "state", "down", NULL);
        cli_warn(
            c,
            "%s: network interface %u is disconnected, because the guest may use the IP address of '%s'; "
            "after changing the address: clusterctl vm nic link %s %s up",
            clone->name, place, original->name, clone->name, nic->source[0] != '\0' ? nic->source : "MAC");
    }
}
