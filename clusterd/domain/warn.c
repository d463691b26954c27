#include "domain/warn.h"

#include <string.h>

#include "domain/mac.h"
#include "domain/qemu_disks.h"
#include "domain/xml_read.h"

/* ---- image formats ---- */

const char *why_image_format_blocks_migration(const char *format)
{
    /* QEMU's drivers for these formats block migration, even if the image is read-only. */
    static const char *const formats[][2] = {
        {"vmdk", "it has a VMDK disk (convert it to qcow2)"},
        {"vdi", "it has a VDI disk (convert it to qcow2)"},
        {"vpc", "it has a VHD disk (convert it to qcow2)"},
        {"vhdx", "it has a VHDX disk (convert it to qcow2)"},
        {"qcow", "it has a qcow 1 disk (convert it to qcow2)"},
        {"parallels", "it has a Parallels disk (convert it to qcow2)"},
    };

    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        if (strcmp(format, formats[i][0]) == 0) {
            return formats[i][1];
        }
    }
    return NULL;
}

static const char *why_image_blocks_migration(const struct domain_disk *k)
{
    AUTO_XML_TEXT xmlChar *backing =
        xmlGetNoNsProp(xml_child(k->node, "format", true), (const xmlChar *)"type");

    return k->source[0] == '\0'
               ? NULL
               : why_image_format_blocks_migration(backing != NULL ? (const char *)backing : k->format);
}

const char *domain_why_disk_format_blocks_migration(const struct domain *d)
{
    const char *why = NULL;

    for (size_t i = 0; i < d->n_disks && why == NULL; i++) {
        why = why_image_blocks_migration(&d->disks[i]);
    }
    for (struct qemu_disk k = {.node = NULL}; why == NULL && qemu_disk_next(d, &k);) {
        why = why_image_format_blocks_migration(k.format);
    }
    return why;
}

static void warn_of_unmigratable_formats(struct domain_vm *vm)
{
    const struct domain_disk *top = vm->domain.disks;

    for (size_t i = 0; i < vm->domain.n_disks; i++) {
        const struct domain_disk *k = &vm->domain.disks[i];

        top = k->below == 0 ? k : top;
        if (why_image_blocks_migration(k) != NULL) {
            adapt_report_change(
                &vm->adapted,
                "warning: QEMU cannot migrate or save a VM with the image format of disk '%s'. Stop the "
                "VM and convert the disk (qemu-img convert -p -O qcow2 %s %s.qcow2), then enter the "
                "new path and type='qcow2': clusterctl vm edit %s",
                k->target, top->source, top->source, vm->name);
        }
    }
}

/* ---- MAC addresses and disks shared with other VMs ---- */

/* Parses another VM's definition. Returns false if that fails, or if it is this VM's own stored
 * definition. */
static bool parse_other_vm_definition(const struct domain_vm *vm, const char *xml, struct domain *other)
{
    return domain_load(xml, strlen(xml), "the domain XML", other, NULL) == 0 &&
           strcmp(other->name, vm->name) != 0;
}

/* Returns true if one of the domain's first n devices has this MAC address. */
static bool first_devices_have_mac(const struct domain *d, size_t device_count, const char *mac)
{
    char own[MAC_SIZE];

    for (size_t i = 0; i < device_count; i++) {
        if (mac_of_card(&d->devices[i], own) && strcmp(own, mac) == 0) {
            return true;
        }
    }
    return false;
}

void domain_warn_duplicate_mac(const char *vm_name, const char *mac, const char *other_vm_name,
                               struct buf *warnings)
{
    adapt_report_change(
        warnings,
        "warning: VM '%s' also has the MAC address %s, so both VMs lose traffic if they run on the same "
        "network. To give this VM a new address, remove its <mac> element: clusterctl vm edit %s",
        other_vm_name, mac, vm_name);
}

static void warn_if_other_vm_has_mac(struct domain_vm *vm, const struct admission *in, const char *mac)
{
    for (unsigned i = 0; i < in->others; i++) {
        CLEANUP(domain_fini) struct domain other = {.tree = NULL};

        if (mac_occurs_in_xml_text(in->other[i], mac) &&
            parse_other_vm_definition(vm, in->other[i], &other) &&
            first_devices_have_mac(&other, other.n_devices, mac)) {
            domain_warn_duplicate_mac(vm->name, mac, other.name, &vm->adapted);
            return;
        }
    }
}

static void warn_of_duplicate_macs(struct domain_vm *vm, const struct admission *in)
{
    char mac[MAC_SIZE];

    for (size_t i = 0; i < vm->domain.n_devices; i++) {
        if (!mac_of_card(&vm->domain.devices[i], mac)) {
            continue;
        }
        if (first_devices_have_mac(&vm->domain, i, mac)) {
            adapt_report_change(
                &vm->adapted,
                "warning: two network cards of the VM have the MAC address %s. To get a new address, "
                "remove one <mac> element: clusterctl vm edit %s",
                mac, vm->name);
        } else {
            warn_if_other_vm_has_mac(vm, in, mac);
        }
    }
}

/* Warns about this VM's disks that `other` has in <qemu:commandline>. This needs the other VM's XML,
 * because the cluster state does not list such disks. */
static void warn_of_disks_in_other_vm_commandline(struct domain_vm *vm, const struct admission *in,
                                                  const struct domain *other)
{
    for (struct qemu_disk k = {.node = NULL}; qemu_disk_next(other, &k);) {
        char on_volume[ADMIT_PATH_SIZE];
        const char *path =
            adapt_map_path_to_volume(k.path, in->volume_dir, in->volume, in->volumes, on_volume) ? on_volume
                                                                                                 : k.path;

        for (unsigned i = 0; i < vm->disks; i++) {
            if ((k.writable || vm->disk[i].writable) && strcmp(vm->disk[i].path, path) == 0) {
                adapt_report_change(
                    &vm->adapted,
                    "warning: VM '%s' also uses disk '%s', in <qemu:commandline>. Two VMs must not share "
                    "a writable image; give this VM its own copy",
                    other->name, path);
            }
        }
    }
}

/* Returns true if the XML `other_xml` might name one of this VM's disks in <qemu:commandline>. It only
 * searches the text, because parsing thousands of definitions would block the daemon for seconds. */
static bool other_vm_might_share_disk(const struct domain_vm *vm, const char *other_xml)
{
    const char *arguments = strstr(other_xml, "commandline");

    for (unsigned i = 0; arguments != NULL && i < vm->disks; i++) {
        const char *slash = strrchr(vm->disk[i].path, '/'), *file = slash != NULL ? slash : vm->disk[i].path;

        if (strpbrk(file, ",&<>'\"") != NULL /* may be escaped */ || strstr(arguments, file) != NULL) {
            return true;
        }
    }
    return false;
}

static void warn_of_qemu_commandline_disks(struct domain_vm *vm, const struct admission *in)
{
    for (struct qemu_disk k = {.node = NULL}; qemu_disk_next(&vm->domain, &k);) {
        if (k.writable && k.path[0] != '\0') {
            adapt_report_change(
                &vm->adapted,
                "warning: disk '%.255s' is in <qemu:commandline>, so the cluster does not check its cache "
                "mode, and storage migrations, backups and replicas omit it. Replace the QEMU arguments "
                "with a <disk> element: clusterctl vm edit %s",
                k.path, vm->name);
        }
    }
    for (unsigned i = 0; i < in->others; i++) {
        CLEANUP(domain_fini) struct domain other = {.tree = NULL};

        if (other_vm_might_share_disk(vm, in->other[i]) &&
            parse_other_vm_definition(vm, in->other[i], &other)) {
            warn_of_disks_in_other_vm_commandline(vm, in, &other);
        }
    }
}

void domain_collect_warnings(struct domain_vm *vm, const struct admission *in)
{
    warn_of_unmigratable_formats(vm);
    warn_of_qemu_commandline_disks(vm, in);
    warn_of_duplicate_macs(vm, in);
}
