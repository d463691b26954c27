#include "import/ovf.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "common/rc.h"
#include "import/ovf_impl.h"

#define ITEMS_MAX 1024

/* The values of ResourceType, from CIM_ResourceAllocationSettingData. */
enum resource {
    RESOURCE_CPU = 3,
    RESOURCE_MEMORY = 4,
    RESOURCE_IDE = 5,
    RESOURCE_SCSI = 6,
    RESOURCE_ETHERNET = 10,
    RESOURCE_FLOPPY = 14,
    RESOURCE_CD = 15,
    RESOURCE_DVD = 16,
    RESOURCE_DISK = 17,
    RESOURCE_STORAGE_EXTENT = 19, /* a disk of XenServer */
    RESOURCE_SERIAL_PORT = 21,
    RESOURCE_PARALLEL_PORT = 22,
    RESOURCE_LOGICAL_DISK = 31,
    RESOURCE_SOUND_CARD = 35, /* in VirtualBox */
};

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
            if (ckd_mul(&unit, unit, strtoull(base, NULL, 10))) {
                return 0;
            }
        }
        text += more != 0 ? more : used;
    }
    return unit;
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
    struct ovf_text unit = ovf_field(item, "AllocationUnits");
    uint64_t bytes = 0;
    int rc = parse_size("the memory size", ovf_field(item, "VirtualQuantity").text,
                        unit.text[0] != '\0' ? unit.text : "MB", FOREIGN_MEMORY_MIB_MAX << 20, &bytes, e);

    vm->memory_mib = (bytes + (1 << 20) - 1) >> 20;
    return rc;
}

static int read_cpus(const xmlNode *item, struct foreign_vm *vm, struct err *e)
{
    struct ovf_text count = ovf_field(item, "VirtualQuantity");
    uint64_t sockets = ovf_number(ovf_field(item, "num_of_sockets")); /* oVirt */

    vm->cores = ovf_number(ovf_field(item, sockets != 0 ? "cpu_per_socket" : "CoresPerSocket"));
    vm->threads = ovf_number(ovf_field(item, "threads_per_cpu"));
    if (sockets != 0 && count.text[0] == '\0') {
        (void)snprintf(count.text, sizeof count.text, "%" PRIu64,
                       sockets * MAX(vm->cores, 1) * MAX(vm->threads, 1));
    }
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
    return ovf_is_element(n, "Item") || ovf_is_element(n, "StorageItem") ||
           ovf_is_element(n, "EthernetPortItem");
}

static void read_disk_address(const struct ovf *ovf, const xmlNode *item, struct foreign_disk *disk)
{
    struct ovf_text parent = ovf_field(item, "Parent"), model;
    const xmlNode *controller = ovf->hardware->children;

    while (controller != NULL &&
           !(is_item(controller) && strcmp(ovf_field(controller, "InstanceID").text, parent.text) == 0)) {
        controller = controller->next;
    }
    model = ovf_field(controller, "ResourceSubType");
    switch (ovf_number(ovf_field(controller, "ResourceType"))) {
    case RESOURCE_IDE:
        disk->bus = FOREIGN_IDE;
        break;
    case RESOURCE_SCSI:
        disk->bus = FOREIGN_SCSI;
        break;
    default:
        disk->bus = strcasestr(model.text, "nvme") != NULL ? FOREIGN_NVME : FOREIGN_SATA;
    }
    if (foreign_matches(model.text, "virtio?(-)scsi")) {
        disk->bus = FOREIGN_VIRTIO_SCSI;
    }
    disk->on_pvscsi = strcasestr(model.text, "VirtualSCSI") != NULL;
    disk->controller = ovf_number(ovf_field(controller, "Address"));
    disk->unit = ovf_number(ovf_field(item, "AddressOnParent"));
}

/* oVirt refers to an ID as GROUP/ID. */
static const xmlNode *find_by_id(const xmlNode *section, const char *name, const char *key, const char *id)
{
    const xmlNode *n = ovf_child_with(section, name, key, id);
    const char *slash = strrchr(id, '/');

    return n == NULL && slash != NULL ? ovf_child_with(section, name, key, slash + 1) : n;
}

static int read_file_reference(const struct ovf *ovf, const char *id, struct foreign_disk *disk,
                               struct err *e)
{
    const xmlNode *file = find_by_id(ovf_child(ovf->envelope, "References"), "File", "id", id);
    struct ovf_text compression = ovf_attribute(file, "compression"),
                    chunk_size = ovf_attribute(file, "chunkSize");

    memcpy(disk->file, ovf_attribute(file, "href").text, sizeof disk->file);
    if (disk->file[0] == '\0') {
        return err_set(e, RC_BAD_INPUT, "the References section does not name the file '%s'",
                       printable(id).text);
    }
    disk->gzip = ovf_equals(compression.text, "gzip");
    if (!disk->gzip && compression.text[0] != '\0' && !ovf_equals(compression.text, "identity")) {
        return err_set(e, RC_BAD_INPUT, "the compression '%s' is not supported",
                       printable(compression.text).text);
    }
    if (chunk_size.text[0] != '\0' && !foreign_parse_number(chunk_size.text, INT64_MAX, &disk->chunk_size)) {
        return err_set(e, RC_BAD_INPUT, "the chunk size '%s' is invalid", printable(chunk_size.text).text);
    }
    (void)foreign_parse_number(ovf_attribute(file, "size").text, INT64_MAX, &disk->file_size);
    return RC_OK;
}

/* The attributes that oVirt and XenServer add to a <Disk>. */
static void read_disk_extensions(const xmlNode *n, struct foreign_vm *vm, struct foreign_disk *disk)
{
    static const struct {
        const char *name;
        enum foreign_bus bus;
    } interfaces[] = {{"IDE", FOREIGN_IDE}, {"VirtIO", FOREIGN_VIRTIO}, {"VirtIO_SCSI", FOREIGN_VIRTIO_SCSI}};

    for (size_t i = 0; i < sizeof interfaces / sizeof *interfaces; i++) {
        if (ovf_equals(ovf_attribute(n, "disk-interface").text, interfaces[i].name)) {
            disk->bus = interfaces[i].bus;
        }
    }
    if (ovf_is_true(ovf_attribute(n, "boot")) || ovf_is_true(ovf_attribute(n, "isBootable"))) {
        disk->boots = true;
    }
    if (ovf_is_true(ovf_attribute(n, "shareable"))) {
        foreign_note(vm, "a disk was shared with other VMs; this VM gets a copy of its own");
    }
}

static int read_disk_contents(const struct ovf *ovf, const char *id, struct foreign_disk *disk, struct err *e)
{
    const xmlNode *n = find_by_id(ovf_child(ovf->envelope, "DiskSection"), "Disk", "diskId", id);
    struct ovf_text file = ovf_attribute(n, "fileRef"), unit = ovf_attribute(n, "capacityAllocationUnits");
    struct ovf_text capacity = ovf_attribute(n, "capacity");
    int rc;

    if (n == NULL) {
        return err_set(e, RC_BAD_INPUT, "the DiskSection does not describe the disk '%s'",
                       printable(id).text);
    }
    if (ovf_attribute(n, "parentRef").text[0] != '\0') {
        (void)err_set(e, RC_BAD_INPUT, "disk '%s' holds only the changes to another disk",
                      printable(id).text);
        err_hint(e, "export the VM again, without delta disks");
        return RC_BAD_INPUT;
    }
    read_disk_extensions(n, ovf->vm, disk);
    rc = parse_size("a disk's capacity", ovf_properties_resolve(ovf, capacity.text),
                    unit.text[0] != '\0' ? unit.text : "byte", FOREIGN_DISK_BYTES_MAX, &disk->capacity, e);
    /* An image knows its own size. */
    return file.text[0] != '\0' ? read_file_reference(ovf, file.text, disk, e) : rc;
}

static bool is_boot_disk(const struct ovf *ovf, const xmlNode *item)
{
    const xmlNode *order = ovf_child_with(ovf->system, "BootOrderSection", "type", "disk");

    return order != NULL &&
           strcmp(ovf_attribute(order, "instanceId").text, ovf_field(item, "InstanceID").text) == 0;
}

static int read_disk(const struct ovf *ovf, const xmlNode *item, struct err *e)
{
    struct ovf_text resource = ovf_field(item, "HostResource"); /* ovf:/disk/ID or ovf:/file/ID */
    const char *path = resource.text + (strncasecmp(resource.text, "ovf:", 4) == 0 ? 4 : 0);
    struct foreign_disk *disk = foreign_add_disk(ovf->vm, e);

    if (disk == NULL) {
        return RC_BAD_INPUT;
    }
    read_disk_address(ovf, item, disk);
    disk->boots = is_boot_disk(ovf, item);
    if (*path == '\0') { /* an empty disk that is not in the DiskSection */
        return parse_size("a disk's capacity", ovf_field(item, "VirtualQuantity").text,
                          ovf_field(item, "AllocationUnits").text, FOREIGN_DISK_BYTES_MAX, &disk->capacity,
                          e);
    }
    path += strspn(path, "/");
    if (strncasecmp(path, "file/", 5) == 0) {
        return read_file_reference(ovf, path + 5, disk, e);
    }
    return read_disk_contents(ovf, path + (strncasecmp(path, "disk/", 5) == 0 ? 5 : 0), disk, e);
}

/* Such a disk may belong to another configuration, or to a kind of device that is not known here. */
static void note_unattached_disks(const struct ovf *ovf)
{
    unsigned described = 0, attached = ovf->vm->media;

    OVF_EACH(n, ovf_child(ovf->envelope, "DiskSection"), "Disk")
    {
        described += ovf_attribute(n, "fileRef").text[0] != '\0';
    }
    for (unsigned i = 0; i < ovf->vm->disks; i++) {
        attached += ovf->vm->disk[i].file[0] != '\0';
    }
    if (ovf->systems == 1 && described > attached) {
        foreign_note(
            ovf->vm,
            "warning: the file describes %u disk images, but the VM uses only %u; the rest is not imported",
            described, attached);
    }
}

/* ---- other devices ---- */

static void read_cd_drive(const struct ovf *ovf, const xmlNode *item)
{
    struct ovf_text resource = ovf_field(item, "HostResource");
    struct foreign_disk medium = {.file = ""};
    struct err e = ERR_INIT;
    int rc;

    ovf->vm->has_cdrom = true;
    if (strcasestr(resource.text, "file/") != NULL) {
        rc = read_file_reference(ovf, resource.text, &medium, &e);
    } else if (strcasestr(resource.text, "disk/") != NULL) {
        rc = read_disk_contents(ovf, resource.text, &medium, &e);
    } else {
        return;
    }
    if (rc != RC_OK) {
        foreign_note(ovf->vm, "an ISO image is not imported: %s", printable(e.msg).text);
    } else if (ovf_equals(ovf_field(item, "AutomaticAllocation").text, "false")) {
        foreign_note(ovf->vm, "the ISO image '%s' is not imported, because its drive is disconnected",
                     printable(medium.file).text);
    } else {
        foreign_add_medium(ovf->vm, &medium);
    }
}

static int read_nic(struct ovf *ovf, const xmlNode *item, struct err *e)
{
    struct foreign_nic *nic = foreign_add_nic(ovf->vm, e);
    struct ovf_text address = ovf_field(item, "Address");

    if (nic == NULL) {
        return RC_BAD_INPUT;
    }
    ovf->nic_item[ovf->vm->nics - 1] = item;
    nic->network = printable(ovf_field(item, "Connection").text);
    nic->disconnected = ovf_equals(ovf_field(item, "AutomaticAllocation").text, "false");
    foreign_set_model(nic, ovf_field(item, "ResourceSubType").text);
    if (address.text[0] == '\0' || address.text[0] == '{') { /* oVirt has the PCI address there */
        address = ovf_field(item, "MACAddress");
    }
    return foreign_set_mac(nic, address.text, e);
}

static void read_other_device(struct ovf *ovf, const xmlNode *item)
{
    struct ovf_text model = ovf_field(item, "ResourceSubType");

    if (ovf_equals(model.text, "vmware.vtpm") || ovf_equals(ovf_field(item, "Type").text, "tpm")) {
        ovf->vm->has_tpm = true;
    } else if (ovf_equals(ovf_field(item, "Type").text, "hostdev")) {
        foreign_note(ovf->vm, "devices of the host are not imported");
    } else if (foreign_matches(model.text, "*@(pci.passthrough|nvdimm.device|soundcard)*")) {
        foreign_note(ovf->vm, "the device '%s' is not imported", printable(model.text).text);
    } else if (ovf_equals(model.text, "VirtualSCSI") || ovf_equals(model.text, "lsilogicsas") ||
               strcasestr(model.text, "nvme") != NULL) {
        ovf->has_pcie_controller = true;
    }
}

static int read_item(struct ovf *ovf, const xmlNode *item, struct err *e)
{
    static const char *const omitted[] = {[RESOURCE_FLOPPY] = "floppy drives",
                                          [RESOURCE_SERIAL_PORT] = "the connections of serial ports",
                                          [RESOURCE_PARALLEL_PORT] = "parallel ports",
                                          [RESOURCE_SOUND_CARD] = "sound cards"};
    unsigned type = ovf_number(ovf_field(item, "ResourceType"));

    if (type < sizeof omitted / sizeof *omitted && omitted[type] != NULL) {
        foreign_note(ovf->vm, "%s are not imported", omitted[type]);
        return RC_OK;
    }
    switch (type) {
    case RESOURCE_CPU:
        return read_cpus(item, ovf->vm, e);
    case RESOURCE_MEMORY:
        return read_memory(item, ovf->vm, e);
    case RESOURCE_ETHERNET:
        return read_nic(ovf, item, e);
    case RESOURCE_DISK:
    case RESOURCE_STORAGE_EXTENT:
    case RESOURCE_LOGICAL_DISK:
        return read_disk(ovf, item, e);
    case RESOURCE_CD:
    case RESOURCE_DVD:
        read_cd_drive(ovf, item);
        return RC_OK;
    default:
        read_other_device(ovf, item);
        return RC_OK;
    }
}

/* ---- the VM ---- */

/* False for the limits of a range, and for an item of another configuration. */
static bool item_applies(const struct ovf *ovf, const xmlNode *item)
{
    return !foreign_matches(ovf_attribute(item, "bound").text, "@(min|max)") &&
           ovf_is_in_configuration(ovf, item);
}

struct item {
    xmlNode *node;
    struct printable id;
    unsigned type;
    bool is_conditional;
};

static bool is_same_device(const struct item *a, const struct item *b)
{
    return (a->is_conditional || b->is_conditional) && a->type == b->type && a->id.text[0] != '\0' &&
           strcmp(a->id.text, b->id.text) == 0;
}

/* A configuration's item may state only the fields that differ from an earlier item. Of two fields, the first
 * counts. */
static void override_fields(xmlNode *earlier, xmlNode *later)
{
    for (xmlNode *n = later->children, *next; n != NULL; n = next) {
        next = n->next;
        if (n->type == XML_ELEMENT_NODE) {
            (void)xmlAddPrevSibling(earlier->children, n);
        }
    }
}

static int read_items(struct ovf *ovf, struct err *e)
{
    struct item items[ITEMS_MAX];
    unsigned count = 0, seen = 0;
    int rc = RC_OK;

    for (xmlNode *n = ovf->hardware->children; n != NULL; n = n->next) {
        unsigned same = 0;

        if (!is_item(n) || !item_applies(ovf, n)) {
            continue;
        }
        if (++seen > ITEMS_MAX) {
            return err_set(e, RC_BAD_INPUT, "the VM has more than %d devices", ITEMS_MAX);
        }
        items[count].node = n;
        items[count].id = printable(ovf_field(n, "InstanceID").text);
        items[count].type = ovf_number(ovf_field(n, "ResourceType"));
        items[count].is_conditional = ovf_attribute(n, "configuration").text[0] != '\0';
        while (same < count && !is_same_device(&items[same], &items[count])) {
            same++;
        }
        if (same < count) {
            override_fields(items[same].node, n);
        } else {
            count++;
        }
    }
    for (unsigned i = 0; i < count && rc == RC_OK; i++) {
        rc = read_item(ovf, items[i].node, e);
    }
    return rc;
}

/* Names the system of a value of CIM_OperatingSystem.OSType. */
static const char *name_of_os_type(const char *id)
{
    static const struct {
        const char *ids, *name;
    } types[] = {{"@(1[5-8]|58|63|67|69|7[0-2])", "Windows NT"},
                 {"@(7[3467]|10[35]|11[1-7]|12[0-2])", "Windows"},
                 {"@(36|79|8[02-9]|9[0-9]|10[016-9])", "Linux"}};

    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if (foreign_matches(id, types[i].ids)) {
            return types[i].name;
        }
    }
    return "";
}

static void read_name_and_os(const struct ovf *ovf)
{
    const xmlNode *os = ovf_child(ovf->system, "OperatingSystemSection");
    const struct ovf_text systems[] = {ovf_attribute(os, "osType"), ovf_field(os, "OSType"),
                                       ovf_field(os, "Description")};
    struct foreign_vm *vm = ovf->vm;

    vm->name = printable(ovf_field(ovf->system, "Name").text);
    if (vm->name.text[0] == '\0') {
        vm->name = printable(ovf_attribute(ovf->system, "id").text);
    }
    for (size_t i = 0; i < sizeof systems / sizeof *systems && vm->guest == FOREIGN_GUEST_UNKNOWN; i++) {
        foreign_set_os(vm, systems[i].text);
    }
    if (vm->guest == FOREIGN_GUEST_UNKNOWN) {
        foreign_set_os(vm, name_of_os_type(ovf_attribute(os, "id").text));
    }
}

static int read_vm(struct ovf *ovf, struct buf *environment, struct err *e)
{
    if (ovf_choose(ovf, e) != RC_OK || ovf_properties_read(ovf, e) != RC_OK || read_items(ovf, e) != RC_OK) {
        return e->rc;
    }
    note_unattached_disks(ovf);
    read_name_and_os(ovf);
    if (ovf_read_vendor_settings(ovf, e) != RC_OK || foreign_finish(ovf->vm, e) != RC_OK) {
        return e->rc;
    }
    return ovf_properties_write_environment(ovf, environment, e);
}

int ovf_parse(const char *text, size_t len, const struct ovf_choices *choices, struct foreign_vm *out,
              struct buf *environment, struct err *e)
{
    AUTO_XML_DOC xmlDoc *doc = ovf_read_document(text, len, e);
    CLEANUP(ovf_properties_free) struct ovf ovf = {.choices = choices, .vm = out};

    memset(out, 0, sizeof *out);
    if (doc == NULL) {
        return RC_BAD_INPUT;
    }
    ovf.envelope = xmlDocGetRootElement(doc);
    if (!ovf_is_element(ovf.envelope, "Envelope")) {
        return err_set(e, RC_BAD_INPUT,
                       "the root element is <%s>, but that of an OVF descriptor is <Envelope>",
                       printable((const char *)ovf.envelope->name).text);
    }
    return read_vm(&ovf, environment, e);
}
