#include "domain/vmware_devices.h"

#include <stdio.h>
#include <string.h>

#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

struct number {
    char text[16];
};

static struct number number(unsigned value)
{
    struct number out;

    (void)snprintf(out.text, sizeof out.text, "%u", value);
    return out;
}

static bool has_attribute(const xmlNode *n, const char *name, const char *value)
{
    AUTO_XML_TEXT xmlChar *text = xmlGetNoNsProp(n, X(name));

    return xmlStrEqual(text, X(value)) != 0;
}

/* The guest sees the slot numbers of root ports only with native PCIe hotplug. */
static void disable_acpi_hotplug(xmlNode *root)
{
    xmlNode *commandline = xml_qemu_element(root, "commandline");

    (void)spec_add_element(commandline, "arg", "value", "-global", NULL);
    (void)spec_add_element(commandline, "arg", "value", "ICH9-LPC.acpi-pci-hotplug-with-bridge-support=off",
                           NULL);
}

/* Puts the interface behind a root port of its own. libvirt has no setting for that port's slot number. */
static void place_in_slot(xmlNode *root, xmlNode *interface, unsigned port, unsigned slot)
{
    xmlNode *controller = spec_add_element(interface->parent, "controller", "type", "pci", "index",
                                           number(port).text, "model", "pcie-root-port", NULL);
    xmlNode *device;
    char alias[32];

    (void)snprintf(alias, sizeof alias, "ua-nic%u", port);
    (void)spec_add_element(controller, "alias", "name", alias, NULL);
    (void)spec_add_element(interface, "address", "type", "pci", "bus", number(port).text, "slot", "0", NULL);
    device = spec_add_element(xml_qemu_element(root, "override"), "device", "alias", alias, NULL);
    (void)spec_add_element(spec_add_element(device, "frontend", NULL), "property", "name", "slot", "type",
                           "unsigned", "value", number(slot).text, NULL);
}

static void place_nic(xmlNode *root, xmlNode *interface, const struct nic_place *place, unsigned *ports)
{
    if (place->is_down) {
        (void)spec_add_element(interface, "link", "state", "down", NULL);
    }
    if (place->slot != 0) {
        place_in_slot(root, interface, ++*ports, place->slot);
    } else if (place->pci_device != 0 || place->pci_bus != 0) {
        (void)spec_add_element(interface, "address", "type", "pci", "bus", number(place->pci_bus).text,
                               "slot", number(place->pci_device).text, NULL);
    }
}

int vmware_place_devices(struct domain *d, const struct domain_spec *spec, const struct nic_place *places)
{
    xmlNode *root = xmlDocGetRootElement(d->tree);
    unsigned nics = 0, ports = 0, targets = 0;

    for (xmlNode *n = xml_child(root, "devices", true)->children; n != NULL; n = n->next) {
        if (xmlStrEqual(n->name, X("interface")) && nics < spec->nics) {
            place_nic(root, n, &places[nics++], &ports);
        } else if (xmlStrEqual(n->name, X("disk")) &&
                   has_attribute(xml_child(n, "target", true), "bus", "scsi")) {
            /* libvirt would number the disks as LUNs, but pvscsi has only LUN 0. */
            (void)spec_add_element(n, "address", "type", "drive", "controller", "0", "bus", "0", "target",
                                   number(targets++).text, "unit", "0", NULL);
        }
    }
    if (ports > 0) {
        disable_acpi_hotplug(root);
    }
    return domain_renew(d);
}
