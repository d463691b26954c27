#include "domain/spec.h"

#include <inttypes.h>
#include <libxml/tree.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash.h"
#include "common/rc.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))
#define LETTERS 26

enum spec_os spec_parse_os(const char *word, enum spec_os otherwise)
{
    if (word == NULL) {
        return otherwise;
    }
    if (strcmp(word, "linux") == 0) {
        return SPEC_LINUX;
    }
    return strcmp(word, "windows") == 0 ? SPEC_WINDOWS : SPEC_OTHER;
}

enum spec_firmware spec_parse_firmware(const char *word, enum spec_firmware otherwise)
{
    if (word == NULL) {
        return otherwise;
    }
    if (strcmp(word, "bios") == 0) {
        return SPEC_BIOS;
    }
    return strcmp(word, "uefi") == 0 ? SPEC_UEFI : SPEC_SECURE_BOOT;
}

/* ---- elements ---- */

#define add(...) spec_add_element(__VA_ARGS__)

xmlNode *spec_add_element(xmlNode *parent, const char *name, ...)
{
    xmlNode *n = xmlNewChild(parent, NULL, X(name), NULL);
    const char *key;
    va_list ap;

    va_start(ap, name);
    while ((key = va_arg(ap, const char *)) != NULL) {
        const char *value = va_arg(ap, const char *);

        if (value != NULL) {
            (void)xmlSetProp(n, X(key), X(value));
        }
    }
    va_end(ap);
    return n;
}

static void set_number(xmlNode *n, const char *attribute_or_null, uint64_t number)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRIu64, number);
    if (attribute_or_null != NULL) {
        (void)xmlSetProp(n, X(attribute_or_null), X(text));
    } else {
        xmlNodeAddContent(n, X(text));
    }
}

/* ---- drives ---- */

static const char *target_prefix(const char *bus)
{
    if (strcmp(bus, "ide") == 0) {
        return "hd";
    }
    return strcmp(bus, "virtio") == 0 ? "vd" : "sd";
}

static unsigned count_targets(const struct domain_spec *spec, const char *bus)
{
    unsigned count = 0;

    for (unsigned i = 0; i < spec->drives; i++) {
        count += strcmp(target_prefix(spec->drive[i].bus), target_prefix(bus)) == 0;
    }
    return count;
}

bool spec_has_ide(const struct domain_spec *spec)
{
    return count_targets(spec, "ide") > 0;
}

void spec_format_target(const char *bus, unsigned index, char out[SPEC_TARGET_SIZE])
{
    const char first[2] = {index >= LETTERS ? (char)('a' + (index / LETTERS - 1) % LETTERS) : '\0', '\0'};

    (void)snprintf(out, SPEC_TARGET_SIZE, "%s%s%c", target_prefix(bus), first, (char)('a' + index % LETTERS));
}

struct spec_drive *spec_add_drive(struct domain_spec *spec, const char *bus, bool is_cdrom)
{
    struct spec_drive *drive;
    unsigned index;

    if (spec->drives == SPEC_DRIVES_MAX) {
        return NULL;
    }
    if (strcmp(bus, "ide") == 0 && count_targets(spec, bus) == SPEC_IDE_PORTS) {
        bus = "sata";
    }
    index = count_targets(spec, bus);
    drive = &spec->drive[spec->drives++];
    *drive = (struct spec_drive){.bus = bus, .is_cdrom = is_cdrom, .format = "raw"};
    spec_format_target(bus, index, drive->target);
    return drive;
}

const char *spec_choose_bus(const struct domain *d)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].below == 0 && !domain_disk_is_removable(&d->disks[i])) {
            const xmlNode *target = xml_child(d->disks[i].node, "target", true);
            AUTO_XML_TEXT xmlChar *bus = target != NULL ? xmlGetNoNsProp(target, X("bus")) : NULL;

            if (xmlStrEqual(bus, X("sata")) || xmlStrEqual(bus, X("ide"))) {
                return "sata";
            }
            return xmlStrEqual(bus, X("scsi")) ? "scsi" : "virtio";
        }
    }
    return "virtio";
}

static bool has_serial(const struct domain_disk *disk, const char *serial)
{
    const xmlNode *element = disk->below == 0 ? xml_child(disk->node, "serial", true) : NULL;
    AUTO_XML_TEXT xmlChar *text = element != NULL ? xmlNodeGetContent(element) : NULL;

    return xmlStrEqual(text, X(serial));
}

const struct domain_disk *spec_find_by_serial(const struct domain *d, const char *serial)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (has_serial(&d->disks[i], serial)) {
            return &d->disks[i];
        }
    }
    return NULL;
}

const struct domain_disk *spec_find_address_disk(const struct domain *d)
{
    return spec_find_by_serial(d, SPEC_ADDRESS_SERIAL);
}

/* Unlike a medium, a disk follows the VM in storage migrations, backups and replicas. But a SATA disk cannot
 * be read-only, and only Linux is sure to have a virtio driver. */
struct spec_drive spec_cloud_init_drive(enum spec_os os)
{
    return (struct spec_drive){.bus = os != SPEC_LINUX ? "sata" : "virtio",
                               .is_cdrom = os != SPEC_LINUX,
                               .is_read_only = true,
                               .serial = SPEC_CLOUD_INIT_SERIAL,
                               .format = "raw"};
}

bool spec_is_cloud_init_drive(const struct domain_disk *disk)
{
    return !disk->writable && disk->source[0] != '\0' && has_serial(disk, SPEC_CLOUD_INIT_SERIAL);
}

static int copy_source_element(xmlNode *disk, xmlNode *after, const char *source_xml, struct err *e)
{
    AUTO_XML_DOC xmlDoc *doc = xml_read(source_xml, strlen(source_xml), "the description of a disk", e);
    xmlNode *described = doc != NULL ? xmlDocGetRootElement(doc) : NULL;
    xmlNode *source = xml_child(described, "source", true);
    AUTO_XML_TEXT xmlChar *type = source != NULL ? xmlGetNoNsProp(described, X("type")) : NULL;

    if (type == NULL) {
        return err_set(e, RC_BAD_INPUT, "the description of a disk has no type or no <source>");
    }
    (void)xmlSetProp(disk, X("type"), type);
    (void)xmlAddNextSibling(after, xmlDocCopyNode(source, disk->doc, 1));
    return RC_OK;
}

int spec_set_drive_image(xmlNode *disk, const struct spec_drive *drive, struct err *e)
{
    static const char *const of_old_image[] = {"source", "backingStore", "mirror", "auth", "encryption"};
    xmlNode *driver = xml_child(disk, "driver", true);

    for (size_t i = 0; i < sizeof of_old_image / sizeof *of_old_image; i++) {
        xml_remove_first_child_named(disk, of_old_image[i]);
    }
    driver = driver != NULL ? driver : add(disk, "driver", "name", "qemu", NULL);
    (void)xmlSetProp(driver, X("type"), X(drive->format));
    if (strcmp(drive->format, "qcow2") != 0) {
        xml_remove_first_child_named(driver, "metadata_cache");
    }
    if (drive->source_xml != NULL) {
        return copy_source_element(disk, driver, drive->source_xml, e);
    }
    (void)xmlSetProp(disk, X("type"), X("file"));
    if (drive->file != NULL) {
        (void)xmlAddNextSibling(driver, add(disk, "source", "file", drive->file, NULL));
    }
    return RC_OK;
}

/* The serial number gives the disk a stable name in the guest. virtio-blk and SATA allow 20 characters. */
static void add_generated_serial(xmlNode *disk, const struct spec_drive *drive)
{
    AUTO_XML_TEXT xmlChar *uuid = xml_value_at_path(xmlDocGetRootElement(disk->doc), "uuid");
    const char *const parts[] = {(const char *)uuid, drive->target, drive->file, drive->source_xml};
    struct hash sum = {0, 0};
    char serial[17];

    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        if (parts[i] != NULL) {
            sum = hash_bytes(sum, parts[i], strlen(parts[i]));
        }
    }
    (void)snprintf(serial, sizeof serial, "%016" PRIx64, sum.lo);
    (void)xmlNewTextChild(disk, NULL, X("serial"), X(serial));
}

int spec_append_drive(xmlNode *devices, const struct spec_drive *drive, struct err *e)
{
    xmlNode *disk = add(devices, "disk", "type", "file", "device", drive->is_cdrom ? "cdrom" : "disk", NULL);

    if (disk == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    (void)add(disk, "driver", "name", "qemu", "type", drive->format, "cache", drive->is_cdrom ? NULL : "none",
              "discard", drive->is_cdrom || drive->is_read_only ? NULL : "unmap", NULL);
    (void)add(disk, "target", "dev", drive->target, "bus", drive->bus, NULL);
    if (drive->is_cdrom || drive->is_read_only) {
        (void)add(disk, "readonly", NULL);
    }
    if (drive->serial != NULL) {
        (void)xmlNewTextChild(disk, NULL, X("serial"), X(drive->serial));
    } else if (!drive->is_cdrom) {
        add_generated_serial(disk, drive);
    }
    if (drive->boot_order != 0) {
        set_number(add(disk, "boot", NULL), "order", drive->boot_order);
    }
    return spec_set_drive_image(disk, drive, e);
}

/* ---- other devices ---- */

static const xmlNode *find_scsi_controller(const xmlNode *devices)
{
    for (const xmlNode *n = devices->children; n != NULL; n = n->next) {
        if (xmlStrEqual(n->name, X("controller")) && xml_value_is(n, "@type", "scsi")) {
            return n;
        }
    }
    return NULL;
}

/* For the other buses, libvirt adds a suitable controller. */
static void ensure_controller(xmlNode *devices, const char *bus, const char *scsi_model)
{
    if (strcmp(bus, "scsi") == 0 && find_scsi_controller(devices) == NULL) {
        (void)add(devices, "controller", "type", "scsi", "model",
                  scsi_model != NULL ? scsi_model : "virtio-scsi", NULL);
    }
}

static bool scsi_target_is_used(const xmlNode *devices, unsigned target)
{
    for (const xmlNode *n = devices->children; n != NULL; n = n->next) {
        AUTO_XML_TEXT xmlChar *used = xml_value_at_path(n, "address@target");

        if (used != NULL && strtoul((const char *)used, NULL, 10) == target) {
            return true;
        }
    }
    return false;
}

/* libvirt would derive a LUN from the drive's name, but pvscsi has only LUN 0. From sdh on, it would also add
 * a controller of another model. Target 0 is left to drives without an address. */
static void assign_scsi_target(xmlNode *disk)
{
    const xmlNode *controller = find_scsi_controller(disk->parent);
    AUTO_XML_TEXT xmlChar *index = xml_value_at_path(controller, "@index");
    unsigned target = 1;

    if (!xml_value_is(controller, "@model", "vmpvscsi") &&
        !xml_value_is(controller, "@model", "virtio-scsi") &&
        !xml_value_is(controller, "@model", "lsisas1068")) {
        return; /* the others may have only target 0 */
    }
    while (scsi_target_is_used(disk->parent, target)) {
        target++;
    }
    set_number(add(disk, "address", "type", "drive", "controller", index != NULL ? (const char *)index : "0",
                   "bus", "0", "unit", "0", NULL),
               "target", target);
}

static bool has_drive_on_bus(const xmlNode *devices, const char *bus)
{
    for (const xmlNode *n = devices->children; n != NULL; n = n->next) {
        if (xml_value_is(n, "target@bus", bus)) {
            return true;
        }
    }
    return false;
}

int spec_attach_drive(xmlNode *devices, const struct spec_drive *drive, struct err *e)
{
    int rc;

    if (!has_drive_on_bus(devices, drive->bus)) { /* such a drive may be using libvirt's default controller */
        ensure_controller(devices, drive->bus, NULL);
    }
    rc = spec_append_drive(devices, drive, e);
    if (rc == RC_OK && strcmp(drive->bus, "scsi") == 0) {
        assign_scsi_target(xmlLastElementChild(devices));
    }
    return rc;
}

const char *spec_choose_cd_bus(const struct domain *d)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (spec_is_cloud_init_drive(&d->disks[i]) &&
            xml_value_is(d->disks[i].node, "target@bus", "virtio")) {
            return "scsi"; /* a Linux cloud image */
        }
    }
    return strcmp(spec_choose_bus(d), "scsi") == 0 ? "scsi" : "sata";
}

static void add_controllers(xmlNode *devices, const struct domain_spec *spec)
{
    const bool is_q35 = !spec_has_ide(spec);

    (void)add(devices, "controller", "type", "pci", "model", is_q35 ? "pcie-root" : "pci-root", NULL);
    for (unsigned i = 0; is_q35 && i < SPEC_ROOT_PORTS; i++) {
        (void)add(devices, "controller", "type", "pci", "model", "pcie-root-port", NULL);
    }
    (void)add(devices, "controller", "type", "usb", "model", is_q35 ? "qemu-xhci" : "piix3-uhci", NULL);
    for (unsigned i = 0; i < spec->drives; i++) {
        ensure_controller(devices, spec->drive[i].bus, spec->scsi_model);
    }
}

void spec_set_nic_network(xmlNode *interface, const char *network)
{
    const char *type = strncmp(network, "network:", strlen("network:")) == 0 ? "network" : "bridge";
    const char *colon = strchr(network, ':');

    xml_remove_first_child_named(interface, "source");
    (void)xmlSetProp(interface, X("type"), X(type));
    (void)add(interface, "source", type, colon != NULL ? colon + 1 : network, NULL);
}

void spec_append_nic(xmlNode *devices, const struct spec_nic *nic)
{
    xmlNode *interface = add(devices, "interface", NULL);

    if (nic->mac != NULL) {
        (void)add(interface, "mac", "address", nic->mac, NULL);
    }
    if (nic->network != NULL) {
        spec_set_nic_network(interface, nic->network);
    } else { /* on no bridge, even if the link comes up */
        (void)xmlSetProp(interface, X("type"), X("user"));
    }
    (void)add(interface, "model", "type", nic->model, NULL);
}

static void add_standard_devices(xmlNode *devices)
{
    (void)add(devices, "serial", "type", "pty", NULL);
    (void)add(add(devices, "channel", "type", "unix", NULL), "target", "type", "virtio", "name",
              "org.qemu.guest_agent.0", NULL);
    (void)add(devices, "input", "type", "tablet", "bus", "usb", NULL);
    (void)add(add(devices, "graphics", "type", "vnc", NULL), "listen", "type", "socket", NULL);
    (void)add(add(devices, "video", NULL), "model", "type", "vga", NULL);
}

/* Linux reports the pages that it has freed. QEMU then drops them, so a migration finds them empty. */
static void add_balloon(xmlNode *devices, enum spec_os os)
{
    xmlNode *balloon = add(devices, "memballoon", "model", "virtio", "freePageReporting",
                           os == SPEC_LINUX ? "on" : NULL, NULL);

    (void)add(balloon, "stats", "period", "30", NULL);
}

static int add_devices(xmlNode *root, const struct domain_spec *spec, struct err *e)
{
    xmlNode *devices = add(root, "devices", NULL);
    int rc = RC_OK;

    for (unsigned i = 0; i < spec->drives && rc == RC_OK; i++) {
        rc = spec_append_drive(devices, &spec->drive[i], e);
    }
    add_controllers(devices, spec);
    for (unsigned i = 0; i < spec->nics; i++) {
        spec_append_nic(devices, &spec->nic[i]);
    }
    add_standard_devices(devices);
    add_balloon(devices, spec->os);
    if (spec->has_tpm) {
        (void)add(add(devices, "tpm", "model", "tpm-crb", NULL), "backend", "type", "emulator", "version",
                  "2.0", NULL);
    }
    if (spec->os == SPEC_LINUX) {
        xmlNodeAddContent(
            add(add(devices, "rng", "model", "virtio", NULL), "backend", "model", "random", NULL),
            X("/dev/urandom"));
    }
    return rc;
}

/* ---- the machine ---- */

static void add_os(xmlNode *root, const char *machine, enum spec_firmware firmware)
{
    xmlNode *os = add(root, "os", "firmware", firmware != SPEC_BIOS ? "efi" : NULL, NULL);
    const char *is_secure = firmware == SPEC_SECURE_BOOT ? "yes" : "no";

    /* The cluster replaces the alias with the newest version that all nodes have. */
    xmlNodeAddContent(add(os, "type", "arch", "x86_64", "machine", machine, NULL), X("hvm"));
    if (firmware != SPEC_BIOS) {
        xmlNode *features = add(os, "firmware", NULL);

        (void)add(features, "feature", "enabled", is_secure, "name", "enrolled-keys", NULL);
        (void)add(features, "feature", "enabled", is_secure, "name", "secure-boot", NULL);
    }
}

/* None of these features depends on the host's CPU or its TSC frequency, which would restrict migration. */
static void add_hyperv_features(xmlNode *features, bool has_kvm)
{
    static const char *const need_kvm[] = {"vpindex", "runtime", "synic", "stimer"};
    xmlNode *hyperv = add(features, "hyperv", NULL);

    (void)add(hyperv, "relaxed", "state", "on", NULL);
    (void)add(hyperv, "vapic", "state", "on", NULL);
    (void)add(hyperv, "spinlocks", "state", "on", "retries", "8191", NULL);
    for (size_t i = 0; i < sizeof need_kvm / sizeof *need_kvm && has_kvm; i++) {
        (void)add(hyperv, need_kvm[i], "state", "on", NULL);
    }
}

static void add_features(xmlNode *root, const struct domain_spec *spec)
{
    xmlNode *features = add(root, "features", NULL);

    (void)add(features, "acpi", NULL);
    (void)add(features, "apic", NULL);
    if (spec->os == SPEC_WINDOWS) {
        add_hyperv_features(features, strcmp(spec->type, "kvm") == 0);
    }
    if (spec->firmware == SPEC_SECURE_BOOT) {
        (void)add(features, "smm", "state", "on", NULL);
    }
}

static void add_clock(xmlNode *root, enum spec_os os, const char *offset)
{
    const char *usual = os == SPEC_WINDOWS ? "localtime" : "utc";
    xmlNode *clock = add(root, "clock", "offset", offset != NULL ? offset : usual, NULL);

    (void)add(clock, "timer", "name", "rtc", "tickpolicy", "catchup", NULL);
    (void)add(clock, "timer", "name", "pit", "tickpolicy", "delay", NULL);
    (void)add(clock, "timer", "name", "hpet", "present", "no", NULL);
    if (os == SPEC_WINDOWS) {
        (void)add(clock, "timer", "name", "hypervclock", "present", "yes", NULL);
    }
}

static void add_cpu(xmlNode *root, const struct domain_spec *spec)
{
    xmlNode *cpu = add(root, "cpu", "mode", "host-model", NULL), *topology;
    const unsigned threads = spec->threads != 0 ? spec->threads : 1;
    unsigned cores = spec->cores;

    if (cores == 0 && spec->os == SPEC_WINDOWS) { /* its desktop editions use at most two sockets */
        cores = spec->cpus / threads;
    }
    if (cores == 0 || (cores * threads == 1 && spec->os != SPEC_WINDOWS)) {
        return; /* libvirt gives each vCPU a socket */
    }
    topology = add(cpu, "topology", NULL);
    set_number(topology, "sockets", spec->cpus / cores / threads);
    set_number(topology, "cores", cores);
    set_number(topology, "threads", threads);
}

static void add_machine(xmlNode *root, const struct domain_spec *spec)
{
    xmlNode *power;

    (void)xmlNewTextChild(root, NULL, X("name"), X(spec->name));
    (void)xmlNewTextChild(root, NULL, X("uuid"), X(spec->uuid));
    if (spec->os == SPEC_WINDOWS) { /* see generation_id.h */
        (void)xmlNewTextChild(root, NULL, X("genid"), X(spec->uuid));
    }
    set_number(add(root, "memory", "unit", "MiB", NULL), NULL, spec->memory_mib);
    set_number(add(root, "vcpu", NULL), NULL, spec->cpus);
    add_os(root, spec_has_ide(spec) ? "pc" : "q35", spec->firmware);
    add_features(root, spec);
    add_cpu(root, spec);
    add_clock(root, spec->os, spec->clock);
    power = add(root, "pm", NULL); /* a suspended guest cannot be migrated */
    (void)add(power, "suspend-to-mem", "enabled", "no", NULL);
    (void)add(power, "suspend-to-disk", "enabled", "no", NULL);
}

/* A SATA drive cannot be hot-plugged later. The kernels of Linux cloud images may lack the SATA driver. */
static void ensure_empty_cd_drive(struct domain_spec *spec)
{
    bool is_all_virtio = spec->os == SPEC_LINUX && spec->scsi_model == NULL;

    for (const struct spec_drive *drive = spec->drive; drive < spec->drive + spec->drives; drive++) {
        if (drive->is_cdrom && drive->file == NULL && drive->source_xml == NULL) {
            return;
        }
        is_all_virtio = is_all_virtio && strcmp(drive->bus, "sata") != 0;
    }
    (void)spec_add_drive(spec, is_all_virtio ? "scsi" : "sata", true);
}

char *spec_write_xml(const struct domain_spec *spec, struct err *e)
{
    struct domain_spec complete = *spec;
    AUTO_XML_DOC xmlDoc *doc = xmlNewDoc(X("1.0"));
    xmlNode *root = doc != NULL ? xmlNewDocNode(doc, NULL, X("domain"), NULL) : NULL;
    xmlBuffer *text;
    char *xml;

    if (root == NULL) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    (void)xmlDocSetRootElement(doc, root);
    (void)xmlSetProp(root, X("type"), X(spec->type));
    add_machine(root, spec);
    ensure_empty_cd_drive(&complete);
    if (add_devices(root, &complete, e) != RC_OK) {
        return NULL;
    }
    text = xmlBufferCreate();
    xml = text != NULL && xmlNodeDump(text, doc, root, 0, 1) >= 0 && xmlBufferCCat(text, "\n") == 0
              ? strdup((const char *)xmlBufferContent(text))
              : NULL;
    xmlBufferFree(text);
    if (xml == NULL) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return xml;
}
