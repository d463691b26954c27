/* ovf_vendors.c - what VMware, VirtualBox, oVirt and XenServer state outside the OVF standard. */
#include "import/ovf_impl.h"

#include <stdio.h>
#include <string.h>

#include "common/rc.h"

#define PCI_SLOT_MAX 31

static struct ovf_text system_type(const struct ovf *ovf)
{
    return ovf_field(ovf_child(ovf->hardware, "System"), "VirtualSystemType");
}

/* ---- VMware, whose settings other exporters also write ---- */

static enum foreign_firmware read_vmware_firmware(const xmlNode *hardware)
{
    struct ovf_text firmware = ovf_setting(hardware, "firmware");

    if (!ovf_equals(firmware.text, "efi")) {
        return ovf_equals(firmware.text, "bios") ? FOREIGN_BIOS : FOREIGN_FIRMWARE_UNKNOWN;
    }
    return ovf_is_true(ovf_setting(hardware, "bootOptions.efiSecureBootEnabled")) ? FOREIGN_SECURE_BOOT
                                                                                  : FOREIGN_UEFI;
}

static void read_vmware(const struct ovf *ovf)
{
    const struct ovf_text type = system_type(ovf);
    const char *version = strstr(type.text, "vmx-");
    struct foreign_vm *vm = ovf->vm;

    foreign_set_vmware_uuid(vm, ovf_setting(ovf->hardware, "uuid").text,
                            version != NULL ? strtoul(version + strlen("vmx-"), NULL, 10) : 0,
                            ovf_setting(ovf->hardware, "acpi.smbiosVersion2.7").text);
    if (vm->cores == 0) {
        vm->cores = ovf_number(ovf_setting(ovf->hardware, "cpuid.coresPerSocket"));
    }
    for (unsigned i = 0; i < vm->nics; i++) {
        foreign_set_slot(&vm->nic[i], ovf_setting(ovf->nic_item[i], "slotInfo.pciSlotNumber").text);
        /* Workstation exports only the kind of connection. */
        vm->nic[i].isolated = foreign_matches(vm->nic[i].network.text, "@(hostonly|pvn|custom)");
    }
    foreign_assign_vmware_slots(vm, ovf->has_pcie_controller);
}

/* ---- VirtualBox ---- */

static const unsigned virtualbox_pci_devices[FOREIGN_NICS_MAX] = {3, 8, 9, 10, 16, 17, 18, 19};

static void read_virtualbox_network(const xmlNode *adapter, struct foreign_nic *nic)
{
    static const struct {
        const char *element, *connection;
        bool isolated;
    } kinds[] = {{"NAT", "NAT", false},
                 {"NATNetwork", "NATNetwork", false},
                 {"BridgedInterface", "Bridged", false},
                 {"InternalNetwork", "Internal", true},
                 {"HostOnlyInterface", "HostOnly", true},
                 {"HostOnlyNetwork", "HostOnlyNetwork", true},
                 {"GenericInterface", "Generic", true}};

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        const xmlNode *n = ovf_child(adapter, kinds[i].element);
        struct ovf_text name = ovf_attribute(n, "name");

        if (n != NULL) {
            nic->connection = printable(kinds[i].connection);
            nic->network = printable(name.text[0] != '\0' ? name.text : kinds[i].connection);
            nic->isolated = kinds[i].isolated;
            return;
        }
    }
    nic->network = printable("Null"); /* not attached */
    nic->isolated = true;
}

/* These complete the standard items, which lack the MAC address, the slot and the network's name. */
static int read_virtualbox_adapters(const xmlNode *network, struct foreign_vm *vm, struct err *e)
{
    unsigned count = 0;

    OVF_EACH(adapter, network, "Adapter")
    {
        const struct ovf_text mac = ovf_attribute(adapter, "MACAddress");
        unsigned slot = ovf_number(ovf_attribute(adapter, "slot"));
        struct foreign_nic *nic;

        if (!ovf_is_true(ovf_attribute(adapter, "enabled"))) {
            continue;
        }
        if (count == vm->nics && foreign_add_nic(vm, e) == NULL) {
            return RC_BAD_INPUT;
        }
        nic = &vm->nic[count++];
        if (foreign_set_mac(nic, mac.text, &(struct err)ERR_INIT) != RC_OK) {
            foreign_note(vm, "the invalid MAC address '%s' is ignored", printable(mac.text).text);
        }
        foreign_set_model(nic, ovf_attribute(adapter, "type").text);
        nic->pci_device = slot < FOREIGN_NICS_MAX ? virtualbox_pci_devices[slot] : 0;
        nic->disconnected = ovf_equals(ovf_attribute(adapter, "cable").text, "false");
        read_virtualbox_network(adapter, nic);
    }
    return RC_OK;
}

static int read_virtualbox(const struct ovf *ovf, struct err *e)
{
    const xmlNode *machine = ovf_child(ovf->system, "Machine"), *hardware = ovf_child(machine, "Hardware");
    const xmlNode *platform = ovf_child(machine, "Platform"); /* since VirtualBox 7.1 */
    const xmlNode *clock = ovf_child(ovf_child(platform, "RTC") != NULL ? platform : hardware, "RTC");
    const xmlNode *network = ovf_child(hardware, "Network");
    struct foreign_vm *vm = ovf->vm;

    vm->cores = vm->cpus; /* VirtualBox has one socket */
    for (unsigned i = 0; i < vm->nics; i++) {
        vm->nic[i].pci_device = virtualbox_pci_devices[i];
        vm->nic[i].isolated = foreign_matches(vm->nic[i].network.text, "@(Internal|HostOnly*|Generic|Null)");
    }
    if (hardware == NULL) {
        return RC_OK;
    }
    foreign_set_uuid(vm, ovf_attribute(machine, "uuid").text);
    foreign_set_uuid(vm, ovf_attribute(hardware, "uuid").text);
    vm->firmware = foreign_matches(ovf_attribute(ovf_child(hardware, "Firmware"), "type").text, "EFI*")
                       ? FOREIGN_UEFI
                       : FOREIGN_BIOS;
    vm->clock = ovf_equals(ovf_attribute(clock, "localOrUTC").text, "UTC") ? FOREIGN_UTC : FOREIGN_LOCAL_TIME;
    vm->has_tpm =
        foreign_matches(ovf_attribute(ovf_child(hardware, "TrustedPlatformModule"), "type").text, "v[12]*");
    if (ovf_child(ovf_child(hardware, "SharedFolders"), "SharedFolder") != NULL) {
        foreign_note(vm, "shared directories are not imported");
    }
    if (ovf_child_with(ovf_child(hardware, "UART"), "Port", "enabled", "true") != NULL) {
        foreign_note(vm, "the connections of serial ports are not imported");
    }
    return read_virtualbox_adapters(network, vm, e);
}

/* ---- oVirt ---- */

/* The number after `key` in a text such as "{type=pci, slot=0x03}" or "nx=true;timeoffset=0", or 0. */
static long number_after(const char *text, const char *key)
{
    const char *at = strstr(text, key);

    return at != NULL ? strtol(at + strlen(key), NULL, 0) : 0;
}

static void read_ovirt_nic(const xmlNode *item, struct foreign_nic *nic)
{
    static const char *const models[] = {[1] = "rtl8139", [2] = "e1000", [3] = "virtio", [6] = "e1000e"};
    const struct ovf_text address = ovf_field(item, "Address");
    unsigned type = ovf_number(ovf_field(item, "ResourceSubType"));
    long bus = number_after(address.text, "bus="), slot = number_after(address.text, "slot=");

    if (type < sizeof models / sizeof *models && models[type] != NULL) {
        nic->model = models[type];
    }
    nic->disconnected = ovf_equals(ovf_field(item, "Linked").text, "false") ||
                        ovf_equals(ovf_field(item, "IsPlugged").text, "false");
    nic->isolated = nic->network.text[0] == '\0';
    if (bus == 0 && slot > 0 && slot <= PCI_SLOT_MAX) { /* i440FX */
        nic->slot = (unsigned)slot;
    } else if (slot == 0 && bus > 0 && bus <= UINT8_MAX) { /* q35 */
        nic->pci_bus = (unsigned)bus;
    }
}

static void read_ovirt(const struct ovf *ovf)
{
    static const enum foreign_firmware bios_types[] = {FOREIGN_BIOS, FOREIGN_BIOS, FOREIGN_UEFI,
                                                       FOREIGN_SECURE_BOOT};
    const struct ovf_text zone = ovf_field(ovf->system, "TimeZone");
    struct foreign_vm *vm = ovf->vm;
    uint64_t type;

    foreign_set_uuid(
        vm,
        ovf_attribute(ovf_child(ovf->system, "OperatingSystemSection"), "id").text); /* on a storage domain */
    foreign_set_uuid(vm, ovf_attribute(ovf->system, "id").text);                     /* in an OVA */
    if (foreign_parse_number(ovf_field(ovf->system, "BiosType").text,
                             sizeof bios_types / sizeof *bios_types - 1, &type)) {
        vm->firmware = bios_types[type];
    }
    if (foreign_matches(zone.text, "?(Etc/)@(GMT|UTC)")) {
        vm->clock = FOREIGN_UTC;
    } else if (zone.text[0] != '\0') {
        vm->clock = FOREIGN_LOCAL_TIME;
        foreign_note(vm, "the clock had the time zone '%s', and now has that of its host",
                     printable(zone.text).text);
    }
    for (unsigned i = 0; i < vm->nics; i++) {
        read_ovirt_nic(ovf->nic_item[i], &vm->nic[i]);
    }
}

/* ---- XenServer. The UUIDs in its exports are random, and not the VM's. ---- */

static struct ovf_text read_xen_value(const struct ovf *ovf, const char *name)
{
    return ovf_field(ovf_child_with(ovf->hardware, "VirtualSystemOtherConfigurationData", "Name", name),
                     "Value");
}

static void read_xenserver(const struct ovf *ovf)
{
    const struct ovf_text platform = read_xen_value(ovf, "platform"),
                          boot = read_xen_value(ovf, "HVM_boot_params");
    long offset_s = number_after(platform.text, "timeoffset="),
         cores = number_after(platform.text, "cores-per-socket=");
    struct foreign_vm *vm = ovf->vm;

    vm->cores = cores > 0 && cores <= FOREIGN_CPUS_MAX ? (uint64_t)cores : 0;
    if (strstr(boot.text, "firmware=uefi") != NULL) {
        vm->firmware = strstr(platform.text, "secureboot=true") != NULL ? FOREIGN_SECURE_BOOT : FOREIGN_UEFI;
    }
    if (offset_s / (15L * 60) != 0) { /* less than that is drift */
        vm->clock = FOREIGN_LOCAL_TIME;
        foreign_note(vm, "the clock differed from UTC by %ld s, and now has the time zone of its host",
                     offset_s);
    } else if (strstr(platform.text, "timeoffset=") != NULL) {
        vm->clock = FOREIGN_UTC;
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        vm->disk[i].bus = FOREIGN_IDE; /* what Xen emulates for a guest without its drivers */
    }
    if (foreign_matches(system_type(ovf).text, "xen*")) {
        foreign_note(vm, "warning: the guest was paravirtualized, so its disk may have no boot loader");
    }
}

int ovf_read_vendor_settings(const struct ovf *ovf, struct err *e)
{
    const struct ovf_text type = system_type(ovf);

    ovf->vm->firmware = read_vmware_firmware(ovf->hardware);
    if (strcasestr(type.text, "virtualbox") != NULL || ovf_child(ovf->system, "Machine") != NULL) {
        return read_virtualbox(ovf, e);
    }
    if (foreign_matches(type.text, "@(ENGINE|RHEVM)*")) {
        read_ovirt(ovf);
    } else if (foreign_matches(type.text, "@(hvm|xen)-3.0-*")) {
        read_xenserver(ovf);
    } else {
        read_vmware(ovf);
    }
    return RC_OK;
}
