#include "import/ovf.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/rc.h"
#include "domain/xml_read.h"

#define ITEMS_MAX 1024

/* The values of ResourceType, from CIM_ResourceAllocationSettingData. */
enum resource {
    RESOURCE_CPU = 3,
    RESOURCE_MEMORY = 4,
    RESOURCE_IDE = 5,
    RESOURCE_SCSI = 6,
    RESOURCE_ETHERNET = 10,
    RESOURCE_CD = 15,
    RESOURCE_DVD = 16,
    RESOURCE_DISK = 17,
    RESOURCE_LOGICAL_DISK = 31,
};

struct text {
    char text[1024];
};

struct ovf {
    const xmlNode *envelope, *system, *hardware;
    struct text configuration; /* the default one of several sizes, or "" */
    bool has_pcie_controller;
    struct foreign_vm *vm;
};

/* ---- XML. Namespaces and letter case are ignored, because exporters disagree on both. ---- */

static bool equals(const char *a, const char *b)
{
    return strcasecmp(a, b) == 0;
}

/* The text in a list of nodes, without white space around it. */
static struct text text_of(const xmlNode *first)
{
    struct text out = {""};
    size_t len = 0;

    for (const xmlNode *n = first; n != NULL; n = n->next) {
        if ((n->type == XML_TEXT_NODE || n->type == XML_CDATA_SECTION_NODE) && n->content != NULL) {
            const char *part = (const char *)n->content;

            (void)snprintf(out.text + len, sizeof out.text - len, "%s",
                           part + (len == 0 ? strspn(part, " \t\r\n") : 0));
            len += strlen(out.text + len);
        }
    }
    while (len > 0 && strchr(" \t\r\n", out.text[len - 1]) != NULL) {
        out.text[--len] = '\0';
    }
    return out;
}

static struct text attribute(const xmlNode *element, const char *name)
{
    for (const xmlAttr *a = element != NULL ? element->properties : NULL; a != NULL; a = a->next) {
        if (equals((const char *)a->name, name)) {
            return text_of(a->children);
        }
    }
    return text_of(NULL);
}

/* OVF 0.9 writes <Section xsi:type="ovf:DiskSection_Type"> for <DiskSection>, and <Content> likewise. */
static bool is_element(const xmlNode *n, const char *name)
{
    char type[64];

    if (n->type != XML_ELEMENT_NODE) {
        return false;
    }
    if (!equals((const char *)n->name, "Section") && !equals((const char *)n->name, "Content")) {
        return equals((const char *)n->name, name);
    }
    (void)snprintf(type, sizeof type, "%s_Type", name);
    return strcasestr(attribute(n, "type").text, type) != NULL;
}

/* The first element with this name, from n on through its siblings. */
static const xmlNode *seek(const xmlNode *n, const char *name)
{
    while (n != NULL && !is_element(n, name)) {
        n = n->next;
    }
    return n;
}

static const xmlNode *child(const xmlNode *parent, const char *name)
{
    return parent != NULL ? seek(parent->children, name) : NULL;
}

static const xmlNode *child_with(const xmlNode *parent, const char *name, const char *key, const char *value)
{
    const xmlNode *n = child(parent, name);

    while (n != NULL && strcmp(attribute(n, key).text, value) != 0) {
        n = seek(n->next, name);
    }
    return n;
}

static struct text field(const xmlNode *parent, const char *name)
{
    const xmlNode *n = child(parent, name);

    return text_of(n != NULL ? n->children : NULL);
}

/* 0 if the text is not a number. */
static unsigned small_number(struct text text)
{
    uint64_t number = 0;

    (void)foreign_parse_number(text.text, UINT16_MAX, &number);
    return (unsigned)number;
}

/* The value of one of VMware's settings. */
static struct text setting(const xmlNode *parent, const char *key)
{
    const xmlNode *n = child_with(parent, "Config", "key", key);

    return attribute(n != NULL ? n : child_with(parent, "ExtraConfig", "key", key), "value");
}

/* ---- sizes ---- */

/* Parses a unit such as "byte * 2^20", "byte*1024*1024" or "MegaBytes". Returns 0 if it is not one. */
static uint64_t parse_unit(const char *text)
{
    static const struct {
        const char *name;
        unsigned shift;
    } units[] = {{"bytes", 0},      {"byte", 0}, {"kilobytes", 10}, {"kb", 10},
                 {"megabytes", 20}, {"mb", 20},  {"gigabytes", 30}, {"gb", 30}};
    size_t len = strcspn(text, " *");
    uint64_t unit = 0;

    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strlen(units[i].name) == len && strncasecmp(text, units[i].name, len) == 0) {
            unit = UINT64_C(1) << units[i].shift;
        }
    }
    for (text += len; *text != '\0' && unit != 0;) {
        char base[12], exponent[3] = "1";
        int used = 0, more = 0;

        if (sscanf(text, " * %11[0-9]%n ^ %2[0-9]%n", base, &used, exponent, &more) < 1) {
            return 0;
        }
        for (unsigned long n = strtoul(exponent, NULL, 10); n > 0; n--) {
            if (__builtin_mul_overflow(unit, strtoull(base, NULL, 10), &unit)) {
                return 0;
            }
        }
        text += more != 0 ? more : used;
    }
    return unit;
}

/* Replaces ${KEY} with that property's default value. */
static struct text resolve_property(const struct ovf *ovf, struct text value)
{
    char key[256];

    if (sscanf(value.text, "${%255[^}]}", key) != 1) {
        return value;
    }
    for (const xmlNode *n = child(ovf->system, "ProductSection"); n != NULL;
         n = seek(n->next, "ProductSection")) {
        const xmlNode *property = child_with(n, "Property", "key", key);

        if (property != NULL) {
            return attribute(property, "value");
        }
    }
    return value;
}

static int parse_size(const char *what, const char *number, const char *unit_text, uint64_t max,
                      uint64_t *bytes, struct err *e)
{
    uint64_t unit = parse_unit(unit_text), count;

    if (unit == 0 || !foreign_parse_number(number, max / unit, &count) || count == 0) {
        return err_set(e, RC_BAD_INPUT, "%s is invalid or too large: '%s' in units of '%s'", what,
                       printable(number).text, printable(unit_text).text);
    }
    *bytes = count * unit;
    return RC_OK;
}

static int read_memory(const xmlNode *item, struct foreign_vm *vm, struct err *e)
{
    struct text unit = field(item, "AllocationUnits");
    uint64_t bytes = 0;
    int rc = parse_size("the memory size", field(item, "VirtualQuantity").text,
                        unit.text[0] != '\0' ? unit.text : "MB", FOREIGN_MEMORY_MIB_MAX << 20, &bytes, e);

    vm->memory_mib = (bytes + (1 << 20) - 1) >> 20;
    return rc;
}

static int read_cpus(const xmlNode *item, struct foreign_vm *vm, struct err *e)
{
    struct text count = field(item, "VirtualQuantity");

    if (!foreign_parse_number(count.text, FOREIGN_CPUS_MAX, &vm->cpus) || vm->cpus == 0) {
        return err_set(e, RC_BAD_INPUT, "the number of CPUs is '%s', but must be from 1 to %d",
                       printable(count.text).text, FOREIGN_CPUS_MAX);
    }
    return RC_OK;
}

/* ---- disks ---- */

/* OVF 2 has StorageItem and EthernetPortItem besides Item. */
static bool is_item(const xmlNode *n)
{
    return is_element(n, "Item") || is_element(n, "StorageItem") || is_element(n, "EthernetPortItem");
}

static void read_disk_address(const struct ovf *ovf, const xmlNode *item, struct foreign_disk *disk)
{
    struct text parent = field(item, "Parent"), model;
    const xmlNode *controller = ovf->hardware->children;

    while (controller != NULL &&
           !(is_item(controller) && strcmp(field(controller, "InstanceID").text, parent.text) == 0)) {
        controller = controller->next;
    }
    model = field(controller, "ResourceSubType");
    switch (small_number(field(controller, "ResourceType"))) {
    case RESOURCE_IDE:
        disk->bus = FOREIGN_IDE;
        break;
    case RESOURCE_SCSI:
        disk->bus = FOREIGN_SCSI;
        break;
    default:
        disk->bus = strcasestr(model.text, "nvme") != NULL ? FOREIGN_NVME : FOREIGN_SATA;
    }
    disk->on_pvscsi = strcasestr(model.text, "VirtualSCSI") != NULL;
    disk->controller = small_number(field(controller, "Address"));
    disk->unit = small_number(field(item, "AddressOnParent"));
}

static int read_file_reference(const struct ovf *ovf, const char *id, struct foreign_disk *disk,
                               struct err *e)
{
    const xmlNode *file = child_with(child(ovf->envelope, "References"), "File", "id", id);
    struct text compression = attribute(file, "compression"), chunk_size = attribute(file, "chunkSize");

    memcpy(disk->file, attribute(file, "href").text, sizeof disk->file);
    if (disk->file[0] == '\0') {
        return err_set(e, RC_BAD_INPUT, "the References section does not name the file '%s'",
                       printable(id).text);
    }
    disk->gzip = equals(compression.text, "gzip");
    if (!disk->gzip && compression.text[0] != '\0' && !equals(compression.text, "identity")) {
        return err_set(e, RC_BAD_INPUT, "the compression '%s' is not supported",
                       printable(compression.text).text);
    }
    if (chunk_size.text[0] != '\0' && !foreign_parse_number(chunk_size.text, INT64_MAX, &disk->chunk_size)) {
        return err_set(e, RC_BAD_INPUT, "the chunk size '%s' is invalid", printable(chunk_size.text).text);
    }
    (void)foreign_parse_number(attribute(file, "size").text, INT64_MAX, &disk->file_size);
    return RC_OK;
}

static int read_disk_contents(const struct ovf *ovf, const char *id, struct foreign_disk *disk, struct err *e)
{
    const xmlNode *n = child_with(child(ovf->envelope, "DiskSection"), "Disk", "diskId", id);
    struct text file = attribute(n, "fileRef"), unit = attribute(n, "capacityAllocationUnits");
    int rc;

    if (n == NULL) {
        return err_set(e, RC_BAD_INPUT, "the DiskSection does not describe the disk '%s'",
                       printable(id).text);
    }
    if (attribute(n, "parentRef").text[0] != '\0') {
        (void)err_set(e, RC_BAD_INPUT, "disk '%s' holds only the changes to another disk",
                      printable(id).text);
        err_hint(e, "export the VM again, without delta disks");
        return RC_BAD_INPUT;
    }
    rc = parse_size("a disk's capacity", resolve_property(ovf, attribute(n, "capacity")).text,
                    unit.text[0] != '\0' ? unit.text : "byte", FOREIGN_DISK_BYTES_MAX, &disk->capacity, e);
    /* An image knows its own size. */
    return file.text[0] != '\0' ? read_file_reference(ovf, file.text, disk, e) : rc;
}

static bool is_boot_disk(const struct ovf *ovf, const xmlNode *item)
{
    const xmlNode *order = child_with(ovf->system, "BootOrderSection", "type", "disk");

    return order != NULL && strcmp(attribute(order, "instanceId").text, field(item, "InstanceID").text) == 0;
}

static int read_disk(const struct ovf *ovf, const xmlNode *item, struct err *e)
{
    struct text resource = field(item, "HostResource"); /* ovf:/disk/ID or ovf:/file/ID */
    const char *path = resource.text + (strncasecmp(resource.text, "ovf:", 4) == 0 ? 4 : 0);
    struct foreign_disk *disk = foreign_add_disk(ovf->vm, e);

    if (disk == NULL) {
        return RC_BAD_INPUT;
    }
    read_disk_address(ovf, item, disk);
    disk->boots = is_boot_disk(ovf, item);
    if (*path == '\0') { /* an empty disk that is not in the DiskSection */
        return parse_size("a disk's capacity", field(item, "VirtualQuantity").text,
                          field(item, "AllocationUnits").text, FOREIGN_DISK_BYTES_MAX, &disk->capacity, e);
    }
    path += strspn(path, "/");
    if (strncasecmp(path, "file/", 5) == 0) {
        return read_file_reference(ovf, path + 5, disk, e);
    }
    return read_disk_contents(ovf, path + (strncasecmp(path, "disk/", 5) == 0 ? 5 : 0), disk, e);
}

/* ---- other devices ---- */

static int read_nic(const xmlNode *item, struct foreign_vm *vm, struct err *e)
{
    struct foreign_nic *nic = foreign_add_nic(vm, e);

    if (nic == NULL) {
        return RC_BAD_INPUT;
    }
    nic->network = printable(field(item, "Connection").text);
    nic->disconnected = equals(field(item, "AutomaticAllocation").text, "false");
    foreign_set_model(nic, field(item, "ResourceSubType").text);
    foreign_set_slot(nic, setting(item, "slotInfo.pciSlotNumber").text);
    return foreign_set_mac(nic, field(item, "Address").text, e);
}

static void read_other_device(struct ovf *ovf, const xmlNode *item)
{
    struct text model = field(item, "ResourceSubType");

    if (equals(model.text, "vmware.vtpm")) {
        ovf->vm->has_tpm = true;
    } else if (strcasestr(model.text, "pci.passthrough") != NULL ||
               strcasestr(model.text, "nvdimm.device") != NULL) {
        foreign_note(ovf->vm, "the device '%s' is not imported", printable(model.text).text);
    } else if (equals(model.text, "VirtualSCSI") || equals(model.text, "lsilogicsas") ||
               strcasestr(model.text, "nvme") != NULL) {
        ovf->has_pcie_controller = true;
    }
}

static int read_item(struct ovf *ovf, const xmlNode *item, struct err *e)
{
    switch (small_number(field(item, "ResourceType"))) {
    case RESOURCE_CPU:
        return read_cpus(item, ovf->vm, e);
    case RESOURCE_MEMORY:
        return read_memory(item, ovf->vm, e);
    case RESOURCE_ETHERNET:
        return read_nic(item, ovf->vm, e);
    case RESOURCE_DISK:
    case RESOURCE_LOGICAL_DISK:
        return read_disk(ovf, item, e);
    case RESOURCE_CD:
    case RESOURCE_DVD:
        ovf->vm->has_cdrom = true;
        if (strcasestr(field(item, "HostResource").text, "/file/") != NULL) {
            foreign_note(ovf->vm, "the ISO image in the CD drive is not imported");
        }
        return RC_OK;
    default:
        read_other_device(ovf, item);
        return RC_OK;
    }
}

/* False for the limits of a range, and for an item of another configuration. */
static bool item_applies(const struct ovf *ovf, const xmlNode *item)
{
    struct text bound = attribute(item, "bound"), list = attribute(item, "configuration");
    char *rest = NULL;

    if (equals(bound.text, "min") || equals(bound.text, "max")) {
        return false;
    }
    if (list.text[0] == '\0') {
        return true;
    }
    for (const char *id = strtok_r(list.text, " ", &rest); id != NULL; id = strtok_r(NULL, " ", &rest)) {
        if (strcmp(id, ovf->configuration.text) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- the VM ---- */

static void choose_configuration(struct ovf *ovf)
{
    const xmlNode *section = child(ovf->envelope, "DeploymentOptionSection");
    const xmlNode *chosen = child_with(section, "Configuration", "default", "true");

    ovf->configuration = attribute(chosen != NULL ? chosen : child(section, "Configuration"), "id");
    if (ovf->configuration.text[0] != '\0') {
        foreign_note(ovf->vm, "using the default configuration, '%s'",
                     printable(ovf->configuration.text).text);
    }
}

static int find_system(struct ovf *ovf, struct err *e)
{
    const xmlNode *parent = ovf->envelope, *collection;

    while ((collection = child(parent, "VirtualSystemCollection")) != NULL &&
           child(parent, "VirtualSystem") == NULL &&
           seek(collection->next, "VirtualSystemCollection") == NULL) {
        parent = collection;
    }
    ovf->system = child(parent, "VirtualSystem");
    if (collection != NULL || (ovf->system != NULL && seek(ovf->system->next, "VirtualSystem") != NULL)) {
        (void)err_set(e, RC_BAD_INPUT, "the file describes several VMs");
        err_hint(e, "export each VM separately");
        return RC_BAD_INPUT;
    }
    ovf->hardware = child(ovf->system, "VirtualHardwareSection");
    return ovf->hardware != NULL ? RC_OK
                                 : err_set(e, RC_BAD_INPUT, "the file does not describe a VM's hardware");
}

static void read_identity(const struct ovf *ovf)
{
    const xmlNode *os = child(ovf->system, "OperatingSystemSection");
    const struct text names[] = {field(ovf->system, "Name"), attribute(ovf->system, "id")};
    const struct text systems[] = {attribute(os, "osType"), field(os, "OSType"), field(os, "Description")};

    for (size_t i = 0; i < sizeof names / sizeof *names && ovf->vm->name.text[0] == '\0'; i++) {
        ovf->vm->name = printable(names[i].text);
    }
    for (size_t i = 0; i < sizeof systems / sizeof *systems && ovf->vm->os.text[0] == '\0'; i++) {
        ovf->vm->os = printable(systems[i].text);
    }
    for (const xmlNode *n = child(ovf->system, "ProductSection"); n != NULL;
         n = seek(n->next, "ProductSection")) {
        if (child(n, "Property") != NULL) {
            foreign_note(ovf->vm,
                         "the OVF properties are not passed to the guest; configure it at its console");
        }
    }
}

static enum foreign_firmware read_firmware(const struct ovf *ovf)
{
    const xmlNode *virtualbox = child(child(ovf->system, "Machine"), "Hardware");
    struct text firmware = setting(ovf->hardware, "firmware");

    if (virtualbox != NULL) {
        return strncasecmp(attribute(child(virtualbox, "Firmware"), "type").text, "EFI", 3) == 0
                   ? FOREIGN_UEFI
                   : FOREIGN_BIOS;
    }
    if (equals(firmware.text, "efi")) {
        return equals(setting(ovf->hardware, "bootOptions.efiSecureBootEnabled").text, "true")
                   ? FOREIGN_SECURE_BOOT
                   : FOREIGN_UEFI;
    }
    return equals(firmware.text, "bios") ? FOREIGN_BIOS : FOREIGN_FIRMWARE_UNKNOWN;
}

static void place_nics(const struct ovf *ovf)
{
    static const unsigned virtualbox_devices[FOREIGN_NICS_MAX] = {3, 8, 9, 10, 16, 17, 18, 19};
    struct text type = field(child(ovf->hardware, "System"), "VirtualSystemType");

    if (strcasestr(type.text, "virtualbox") == NULL) {
        foreign_assign_vmware_slots(ovf->vm, ovf->has_pcie_controller);
        return;
    }
    for (unsigned i = 0; i < ovf->vm->nics; i++) {
        ovf->vm->nic[i].slot = 0;
        ovf->vm->nic[i].pci_device = virtualbox_devices[i];
    }
}

static int read_vm(struct ovf *ovf, struct err *e)
{
    unsigned items = 0;
    int rc = find_system(ovf, e);

    if (rc != RC_OK) {
        return rc;
    }
    choose_configuration(ovf);
    for (const xmlNode *n = ovf->hardware->children; n != NULL && rc == RC_OK; n = n->next) {
        if (is_item(n) && ++items > ITEMS_MAX) {
            return err_set(e, RC_BAD_INPUT, "the VM has more than %d devices", ITEMS_MAX);
        }
        if (is_item(n) && item_applies(ovf, n)) {
            rc = read_item(ovf, n, e);
        }
    }
    if (rc != RC_OK) {
        return rc;
    }
    read_identity(ovf);
    ovf->vm->firmware = read_firmware(ovf);
    place_nics(ovf);
    return foreign_finish(ovf->vm, e);
}

int ovf_parse(const char *text, size_t len, struct foreign_vm *out, struct err *e)
{
    size_t converted_len = len;
    AUTO_FREE char *converted = xml_to_utf8(text, &converted_len);
    AUTO_XML_DOC xmlDoc *doc = converted != NULL ? xml_read(converted, converted_len, "OVF descriptor", e)
                                                 : xml_read(text, len, "OVF descriptor", e);
    struct ovf ovf = {.vm = out};

    memset(out, 0, sizeof *out);
    if (doc == NULL) {
        return RC_BAD_INPUT;
    }
    ovf.envelope = xmlDocGetRootElement(doc);
    if (!is_element(ovf.envelope, "Envelope")) {
        return err_set(e, RC_BAD_INPUT,
                       "the root element is <%s>, but that of an OVF descriptor is <Envelope>",
                       printable((const char *)ovf.envelope->name).text);
    }
    return read_vm(&ovf, e);
}
