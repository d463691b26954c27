#include "import/vmx.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/declared_encoding.h"
#include "domain/xml_read.h"

#define SETTINGS_MAX 8192
#define DEVICE_SIZE  32
#define NIC_NUMBERS  256 /* more than VMware allows, so that a further adapter is imported or refused */
#define CONTROLLERS  4
#define UNITS        65 /* pvscsi has the most */

struct vmx {
    char *text; /* owned; the settings point into it */
    struct setting {
        const char *key, *value;
    } setting[SETTINGS_MAX];
    size_t settings;
};

static void vmx_fini(struct vmx *vmx)
{
    free(vmx->text);
}

/* ---- the text ---- */

static int decode(struct vmx *vmx, const char *text, size_t len, struct err *e)
{
    const char *utf16 = xml_utf16_name(text, len);
    char declared[DECLARED_ENCODING_SIZE];

    declared_encoding_find(text, ".encoding", declared);
    vmx->text = utf16 != NULL ? g_convert(text, (gssize)len, "UTF-8", utf16, NULL, &len, NULL)
                              : declared_encoding_decode(declared, text, &len);
    if (vmx->text == NULL) {
        (void)err_set(e, RC_BAD_INPUT, "the file is not valid %s", declared[0] != '\0' ? declared : "text");
        err_hint(e, "save it as UTF-8");
        return RC_BAD_INPUT;
    }
    while (len > 0 && vmx->text[len - 1] == '\0') { /* padding */
        len--;
    }
    if (len == 0 || strlen(vmx->text) != len) {
        (void)err_set(e, RC_BAD_INPUT, len == 0 ? "the file is empty" : "the file contains a NUL byte");
        err_hint(e, "copy the file again, or save it as UTF-8");
        return RC_BAD_INPUT;
    }
    return RC_OK;
}

static char *trim(char *text)
{
    size_t len;

    text += strspn(text, " \t");
    len = strlen(text);
    while (len > 0 && strchr(" \t\x1a", text[len - 1]) != NULL) {
        text[--len] = '\0';
    }
    return text;
}

/* Removes the quotes or a comment. Returns NULL if a quote is not closed. */
static char *parse_value(char *value)
{
    char *end;

    if (*value != '"') {
        value[strcspn(value, "#")] = '\0';
        return trim(value);
    }
    end = strchr(value + 1, '"');
    if (end == NULL) {
        return NULL;
    }
    *end = '\0';
    foreign_unescape(value + 1, '|');
    return value + 1;
}

static int parse_line(struct vmx *vmx, char *line, unsigned number, struct err *e)
{
    char *equals = strchr(line, '='), *value;

    if (*line == '\0' || *line == '#') {
        return RC_OK;
    }
    value = equals != NULL ? parse_value(trim(equals + 1)) : NULL;
    if (value == NULL) {
        (void)err_set(e, RC_BAD_INPUT, "line %u does not have the form KEY = \"VALUE\": %s", number,
                      printable(line).text);
        err_hint(e, "correct the line, or copy the file again");
        return RC_BAD_INPUT;
    }
    if (vmx->settings == SETTINGS_MAX) {
        return err_set(e, RC_BAD_INPUT, "the file has more than %d settings", SETTINGS_MAX);
    }
    *equals = '\0';
    vmx->setting[vmx->settings++] = (struct setting){trim(line), value};
    return RC_OK;
}

static int parse_settings(struct vmx *vmx, struct err *e)
{
    char *line = vmx->text + (strncmp(vmx->text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0);
    int rc = RC_OK;

    for (unsigned number = 1; *line != '\0' && rc == RC_OK; number++) {
        char *end = line + strcspn(line, "\r\n");
        char *next = end + (strncmp(end, "\r\n", 2) == 0 ? 2 : *end != '\0');

        *end = '\0';
        rc = parse_line(vmx, trim(line), number, e);
        line = next;
    }
    return rc;
}

/* The last value of DEVICE.KEY, or of KEY if `device` is "". A missing setting is "". */
static const char *get(const struct vmx *vmx, const char *device, const char *key)
{
    char name[2 * DEVICE_SIZE];

    (void)snprintf(name, sizeof name, "%s%s%s", device, *device != '\0' ? "." : "", key);
    for (size_t i = vmx->settings; i-- > 0;) {
        if (strcasecmp(vmx->setting[i].key, name) == 0) {
            return vmx->setting[i].value;
        }
    }
    return "";
}

static bool is(const struct vmx *vmx, const char *device, const char *key, const char *value)
{
    return strcasecmp(get(vmx, device, key), value) == 0;
}

static bool is_true(const struct vmx *vmx, const char *device, const char *key)
{
    return is(vmx, device, key, "true") || is(vmx, device, key, "yes") || is(vmx, device, key, "1");
}

static bool is_false(const struct vmx *vmx, const char *device, const char *key)
{
    return !is(vmx, device, key, "") && !is_true(vmx, device, key);
}

/* ---- drives ---- */

static void note_special_disk(const struct vmx *vmx, const char *controller, const char *device,
                              struct foreign_vm *vm)
{
    if (is(vmx, device, "sharing", "multi-writer") || is(vmx, controller, "sharedBus", "physical") ||
        is(vmx, controller, "sharedBus", "virtual")) {
        foreign_note(vm, "disk %s was shared with other VMs; this VM gets a copy of its own", device);
    }
    if (strcasestr(get(vmx, device, "mode"), "nonpersistent") != NULL) {
        foreign_note(vm, "disk %s was nonpersistent; its changes are now kept", device);
    }
}

static int read_drive(const struct vmx *vmx, const char *controller, const struct foreign_disk *address,
                      struct foreign_vm *vm, struct err *e)
{
    char device[DEVICE_SIZE];
    const char *type, *file, *boot_order = get(vmx, "bios", "hddOrder");
    struct foreign_disk *disk;

    (void)snprintf(device, sizeof device, "%.16s:%u", controller, address->unit);
    if (!is_true(vmx, device, "present")) {
        return RC_OK;
    }
    type = get(vmx, device, "deviceType");
    file = get(vmx, device, "fileName");
    if (strcasestr(type, "cdrom") != NULL) {
        vm->has_cdrom = true;
        if (strcasestr(file, ".iso") != NULL && !is_false(vmx, device, "startConnected")) {
            struct foreign_disk medium = *address;

            (void)snprintf(medium.file, sizeof medium.file, "%s", file);
            foreign_add_medium(vm, &medium);
        }
        return RC_OK;
    }
    if (strcasestr(type, "passthru") != NULL) {
        foreign_note(vm, "the host's SCSI device %s is not imported", device);
        return RC_OK;
    }
    if (*file == '\0') {
        return err_set(e, RC_BAD_INPUT, "disk %s has no fileName", device);
    }
    disk = foreign_add_disk(vm, e);
    if (disk == NULL) {
        return RC_BAD_INPUT;
    }
    *disk = *address;
    (void)snprintf(disk->file, sizeof disk->file, "%s", file);
    disk->boots =
        strcspn(boot_order, ", ") == strlen(device) && strncasecmp(boot_order, device, strlen(device)) == 0;
    disk->independent = foreign_matches(get(vmx, device, "mode"), "independent*");
    note_special_disk(vmx, controller, device, vm);
    return RC_OK;
}

static int read_drives(const struct vmx *vmx, struct foreign_vm *vm, bool *has_pcie_controller, struct err *e)
{
    static const char *const buses[] = {
        [FOREIGN_IDE] = "ide", [FOREIGN_SCSI] = "scsi", [FOREIGN_SATA] = "sata", [FOREIGN_NVME] = "nvme"};
    int rc = RC_OK;

    for (unsigned i = 0; i < sizeof buses / sizeof *buses * CONTROLLERS; i++) {
        struct foreign_disk address = {.bus = i / CONTROLLERS, .controller = i % CONTROLLERS};
        char controller[DEVICE_SIZE];

        (void)snprintf(controller, sizeof controller, "%s%u", buses[address.bus], address.controller);
        if (is_false(vmx, controller, "present")) {
            continue;
        }
        address.on_pvscsi = is(vmx, controller, "virtualDev", "pvscsi");
        *has_pcie_controller = *has_pcie_controller || address.on_pvscsi ||
                               is(vmx, controller, "virtualDev", "lsisas1068") ||
                               (address.bus == FOREIGN_NVME && is_true(vmx, controller, "present"));
        for (; address.unit < UNITS && rc == RC_OK; address.unit++) {
            rc = read_drive(vmx, controller, &address, vm, e);
        }
    }
    return rc;
}

/* ---- other devices ---- */

static const char *network_name(const struct vmx *vmx, const char *device)
{
    static const char *const keys[] = {"networkName", "dvs.portgroupId", "opaqueNetwork.id"};

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (!is(vmx, device, keys[i], "")) {
            return get(vmx, device, keys[i]);
        }
    }
    if (is(vmx, device, "connectionType", "pvn") && !is(vmx, device, "pvnID", "")) {
        return get(vmx, device, "pvnID");
    }
    if (is(vmx, device, "connectionType", "custom")) {
        return get(vmx, device, "vnet");
    }
    return is(vmx, device, "connectionType", "") ? "bridged" : get(vmx, device, "connectionType");
}

/* Of Workstation's and Fusion's networks, vmnet0 is bridged and vmnet8 has NAT. The others are host-only by
 * default. */
static bool is_isolated(const struct vmx *vmx, const char *device)
{
    if (is(vmx, device, "connectionType", "custom")) {
        return foreign_matches(get(vmx, device, "vnet"), "*vmnet[1-79]*");
    }
    return is(vmx, device, "connectionType", "pvn") || is(vmx, device, "connectionType", "hostonly");
}

static int read_nic(const struct vmx *vmx, unsigned index, struct foreign_vm *vm, struct err *e)
{
    char device[DEVICE_SIZE];
    struct foreign_nic *nic;
    bool is_static;

    (void)snprintf(device, sizeof device, "ethernet%u", index);
    if (!is_true(vmx, device, "present")) {
        return RC_OK;
    }
    nic = foreign_add_nic(vm, e);
    if (nic == NULL) {
        return RC_BAD_INPUT;
    }
    nic->network = printable(network_name(vmx, device));
    nic->connection = printable(get(vmx, device, "connectionType"));
    nic->isolated = is_isolated(vmx, device);
    nic->disconnected = is_false(vmx, device, "startConnected");
    foreign_set_model(nic, get(vmx, device, "virtualDev"));
    foreign_set_slot(nic, get(vmx, device, "pciSlotNumber"));
    is_static = is(vmx, device, "addressType", "static") || is(vmx, device, "generatedAddress", "");
    return foreign_set_mac(nic, get(vmx, device, is_static ? "address" : "generatedAddress"), e);
}

static int read_number(const struct vmx *vmx, const char *key, uint64_t max, uint64_t *out, struct err *e)
{
    const char *text = get(vmx, "", key);

    if (*text != '\0' && (!foreign_parse_number(text, max, out) || *out == 0)) {
        return err_set(e, RC_BAD_INPUT, "%s is '%s', but must be a number from 1 to %llu", key,
                       printable(text).text, (unsigned long long)max);
    }
    return RC_OK;
}

static void read_identity(const struct vmx *vmx, struct foreign_vm *vm)
{
    foreign_set_os(vm, get(vmx, "", "guestOS"));
    foreign_set_vmware_uuid(vm, get(vmx, "uuid", "bios"), strtoul(get(vmx, "virtualHW", "version"), NULL, 10),
                            get(vmx, "acpi", "smbiosVersion2.7"));
    vm->cores = 1;
    (void)foreign_parse_number(get(vmx, "cpuid", "coresPerSocket"), FOREIGN_CPUS_MAX, &vm->cores);
    if (is(vmx, "rtc", "diffFromUTC", "0") || is_true(vmx, "rtc", "startInUTC")) {
        vm->clock = FOREIGN_UTC;
    } else if (!is(vmx, "rtc", "diffFromUTC", "")) {
        foreign_note(vm, "the clock's offset from UTC (rtc.diffFromUTC) is not imported");
    }
}

static void note_omitted_devices(const struct vmx *vmx, struct foreign_vm *vm)
{
    static const struct {
        const char *pattern, *what;
    } devices[] = {
        {"pciPassthru[0-9]*.present", "PCI devices of the host"},
        {"serial[0-9]*.present", "the connections of serial ports"},
        {"parallel[0-9].present", "parallel ports"},
        {"floppy[0-9].present", "floppy drives"},
        {"sound.present", "sound cards"},
        {"nvdimm*:*.present", "NVDIMMs"},
        {"sharedFolder*.present", "shared directories"},
        {"usb*.autoConnect.device*", "USB devices of the host"},
        {"guestinfo.@(ovfEnv|userdata|metadata|ignition*)", "the guestinfo settings"},
    };

    for (const struct setting *s = vmx->setting; s < vmx->setting + vmx->settings; s++) {
        for (size_t i = 0; i < sizeof devices / sizeof *devices; i++) {
            if (foreign_matches(s->key, devices[i].pattern) && !foreign_matches(s->value, "?(false|no|0)")) {
                foreign_note(vm, "%s are not imported", devices[i].what);
            }
        }
    }
}

static int read_machine(const struct vmx *vmx, struct foreign_vm *vm, struct err *e)
{
    char name[sizeof vm->name.text];
    int rc;

    (void)snprintf(name, sizeof name, "%s", get(vmx, "", "displayName"));
    foreign_unescape(name, '%'); /* vCenter writes '/' as %2f */
    vm->name = printable(name);
    read_identity(vmx, vm);
    vm->has_tpm = is_true(vmx, "vtpm", "present");
    vm->firmware = !is(vmx, "", "firmware", "efi")              ? FOREIGN_BIOS
                   : is_true(vmx, "uefi.secureBoot", "enabled") ? FOREIGN_SECURE_BOOT
                                                                : FOREIGN_UEFI;
    note_omitted_devices(vmx, vm);
    if (!is(vmx, "checkpoint", "vmState", "")) {
        foreign_note(vm, "the VM is suspended; its memory is not imported, so it boots as after a power cut");
    }
    vm->cpus = 1;
    rc = read_number(vmx, "numvcpus", FOREIGN_CPUS_MAX, &vm->cpus, e);
    return rc != RC_OK ? rc : read_number(vmx, "memSize", FOREIGN_MEMORY_MIB_MAX, &vm->memory_mib, e);
}

static int read_vm(const struct vmx *vmx, struct foreign_vm *vm, struct err *e)
{
    bool has_pcie_controller = false;
    int rc = read_machine(vmx, vm, e);

    rc = rc != RC_OK ? rc : read_drives(vmx, vm, &has_pcie_controller, e);
    for (unsigned i = 0; i < NIC_NUMBERS && rc == RC_OK; i++) {
        rc = read_nic(vmx, i, vm, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    if (vm->disks == 0 && !is(vmx, "encryption", "data", "")) {
        (void)err_set(e, RC_BAD_INPUT, "the VM is encrypted");
        err_hint(e, "remove the encryption in VMware, and copy the VM again");
        return RC_BAD_INPUT;
    }
    foreign_assign_vmware_slots(vm, has_pcie_controller);
    return foreign_finish(vm, e);
}

int vmx_parse(const char *text, size_t len, struct foreign_vm *out, struct err *e)
{
    CLEANUP(vmx_fini) struct vmx vmx = {0};
    int rc = decode(&vmx, text, len, e);

    memset(out, 0, sizeof *out);
    rc = rc != RC_OK ? rc : parse_settings(&vmx, e);
    return rc != RC_OK ? rc : read_vm(&vmx, out, e);
}
