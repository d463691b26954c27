/* admit_devices.c - refuses devices that are unsafe when a VM moves to another host. */
#include "domain/admit_impl.h"

#include <string.h>

#include "common/rc.h"
#include "domain/mac.h"
#include "domain/xml_read.h"

/* Checks that the TPM state survives, because guests seal their disk keys in it. libvirt deletes an
 * emulated TPM's state whenever a transient domain stops, unless the state is on a volume or marked as
 * persistent. */
static int check_tpm_state_is_persistent(const struct domain_device *tpm, bool vm_already_refused,
                                         struct err *err)
{
    if (strcmp(tpm->type, "emulator") != 0) {
        (void)admit_refuse(err, RC_REFUSED, tpm->node,
                           "the VM uses a TPM device of its host, which cannot move to another node");
        err_hint(err, "use an emulated TPM: <backend type='emulator' version='2.0'/>");
        return RC_REFUSED;
    }
    if (xml_child(xml_child(tpm->node, "backend", true), "encryption", true) != NULL) {
        (void)admit_refuse(
            err, RC_REFUSED, tpm->node,
            "the VM's TPM state is encrypted with a libvirt secret that exists on only one host");
        err_hint(err, "remove <encryption>; note that TPM state that is already encrypted becomes unreadable "
                      "without it");
        return RC_REFUSED;
    }
    /* Skip this error if the VM is already refused. The TPM state is placed on the volume of the first
     * disk, so the real cause might be that this disk is on no volume. */
    if (!vm_already_refused && tpm->source[0] == '\0' && strcmp(tpm->kept, "yes") != 0) {
        (void)admit_refuse(err, RC_REFUSED, tpm->node,
                           "the VM's TPM state is not stored on a volume, so the state and all its keys "
                           "would be deleted when the VM stops");
        err_hint(err, "put the VM's first disk on a cluster volume, so that the TPM state can be stored "
                      "there too. If the disk is already on a cluster volume, upgrade clusterd on all nodes");
        return RC_REFUSED;
    }
    return 0;
}

/* Refuses managed PCI passthrough. On another host, the same address might belong to the disk controller
 * or corosync's network card. Managed USB devices, which virt-manager creates, are allowed, because
 * libvirt detaches nothing from the host for them. */
static int check_not_managed_pci(const struct domain_device *dev, struct err *err)
{
    if (strcmp(dev->managed, "yes") != 0 ||
        (strcmp(dev->type, "pci") != 0 && strcmp(dev->type, "hostdev") != 0)) {
        return 0;
    }
    (void)admit_refuse(err, RC_REFUSED, dev->node,
                       "PCI passthrough with managed='yes' is not allowed: on another host, libvirt could "
                       "detach a different device that has the same PCI address");
    err_hint(err, "set managed='no', and bind the device to vfio-pci on each host that has it (driverctl "
                  "set-override ADDRESS vfio-pci)");
    return RC_REFUSED;
}

/* Unsupported devices: their address means a different device on each host, their contents would be lost,
 * or they need a session on the host. */
static const struct {
    const char *device, *attribute, *value; /* for example <hostdev type='scsi'> */
    const char *msg, *hint;
} unfit[] = {
    {"hostdev", "type", "scsi",
     "SCSI passthrough is not supported: the same SCSI address can be a different disk on another host, so "
     "the VM could write to the wrong disk",
     "stop the VM, then copy the disk to a file on a volume: qemu-img convert -O raw /dev/… PATH"},
    {"memory", "model", "nvdimm",
     "NVDIMM devices are not supported: guest writes are cached in host memory and would be lost if the host "
     "fails",
     "use a disk on a volume instead"},
    {"memory", "model", "virtio-pmem",
     "virtio-pmem devices are not supported: guest writes are cached in host memory and would be lost if the "
     "host fails",
     "use a disk on a volume instead"},
    {"graphics", "type", "sdl",
     "SDL displays are not supported: they need a desktop session on the host, which a failover cannot "
     "provide",
     "use <graphics type='vnc'> instead"},
    {"audio", "type", "jack",
     "JACK audio is not supported: the cluster cannot check that another host runs the JACK server",
     "use <audio type='spice'> or <audio type='none'> instead"},
};

static int check_device_supported(const xmlNode *n, struct err *err)
{
    for (size_t i = 0; i < sizeof unfit / sizeof *unfit; i++) {
        xmlChar *value = xmlStrEqual(n->name, (const xmlChar *)unfit[i].device)
                             ? xmlGetNoNsProp(n, (const xmlChar *)unfit[i].attribute)
                             : NULL;
        bool hit = xmlStrEqual(value, (const xmlChar *)unfit[i].value) != 0;
        xmlChar *protocol =
            hit ? xmlGetNoNsProp(xml_child(n, "source", false), (const xmlChar *)"protocol") : NULL;

        hit = hit && protocol == NULL; /* an iSCSI address is the same disk on all hosts */
        xmlFree(value);
        xmlFree(protocol);
        if (hit) {
            (void)admit_refuse(err, RC_REFUSED, n, unfit[i].msg);
            err_hint(err, "%s", unfit[i].hint);
            return RC_REFUSED;
        }
    }
    return 0;
}

static int check_devices_supported(const struct domain *d, struct errs *all)
{
    const xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", d->tidy);
    int first = 0;

    for (const xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL; n = n->next) {
        int rc = n->type == XML_ELEMENT_NODE ? errs_keep(all, check_device_supported(n, errs_next(all))) : 0;

        first = first != 0 ? first : rc;
    }
    return first;
}

int domain_check_devices(const struct domain *d, struct errs *all)
{
    bool refused = all->n > 0;
    int first = check_devices_supported(d, all);

    for (size_t i = 0; i < d->n_devices; i++) {
        const struct domain_device *dev = &d->devices[i];
        int rc = errs_keep(all, strcmp(dev->kind, "tpm") == 0
                                    ? check_tpm_state_is_persistent(dev, refused, errs_next(all))
                                    : check_not_managed_pci(dev, errs_next(all)));

        rc = rc != 0 ? rc : errs_keep(all, mac_check_is_valid_unicast(dev, errs_next(all)));
        first = first != 0 ? first : rc;
    }
    return first;
}
