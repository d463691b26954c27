#include "domain/restore.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/disk_set.h"
#include "common/rc.h"
#include "domain/adapt.h"
#include "domain/firmware.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

#define RESTORE_URI "https://clusterd.invalid/xml/restore/1" /* an XML namespace, never fetched */

xmlNode *restore_find_metadata(const xmlDoc *domain, const char *uri)
{
    xmlNode *metadata = xml_child(xmlDocGetRootElement(domain), "metadata", true);

    for (xmlNode *n = xmlFirstElementChild(metadata); n != NULL; n = xmlNextElementSibling(n)) {
        if (n->ns != NULL && xmlStrEqual(n->ns->href, X(uri))) {
            return n;
        }
    }
    return NULL;
}

xmlNode *restore_add_metadata(xmlDoc *domain, const char *uri, const char *prefix, const char *name)
{
    xmlNode *root = xmlDocGetRootElement(domain), *metadata = xml_child(root, "metadata", true), *n;

    if (metadata == NULL) {
        metadata = xmlNewChild(root, NULL, X("metadata"), NULL);
    }
    n = xmlNewChild(metadata, NULL, X(name), NULL);
    xmlSetNs(n, xmlNewNs(n, X(uri), X(prefix)));
    return n;
}

/* ---- the restore ID ---- */

void restore_read_id(const char *xml, char out[RESTORE_ID_SIZE])
{
    AUTO_XML_DOC xmlDoc *doc = xml != NULL ? xml_read(xml, strlen(xml), "the definition", NULL) : NULL;
    AUTO_XML_TEXT xmlChar *id = xmlGetNoNsProp(restore_find_metadata(doc, RESTORE_URI), X("id"));

    (void)snprintf(out, RESTORE_ID_SIZE, "%s", id != NULL ? (const char *)id : "");
}

void restore_set_id(xmlDoc *domain, const char *id)
{
    xmlNode *n = restore_find_metadata(domain, RESTORE_URI);

    if (n != NULL) {
        xml_remove_element(n);
    }
    if (id[0] != '\0') {
        (void)xmlSetProp(restore_add_metadata(domain, RESTORE_URI, "clusterd-restore", "restore"), X("id"),
                         X(id));
    }
}

char *restore_keep_id(const char *old_xml, const char *new_xml)
{
    CLEANUP(domain_fini) struct domain edited = {.tree = NULL};
    char id[RESTORE_ID_SIZE], edited_id[RESTORE_ID_SIZE];

    restore_read_id(old_xml, id);
    restore_read_id(new_xml, edited_id);
    if (strcmp(id, edited_id) == 0 || domain_load(new_xml, strlen(new_xml), "", &edited, NULL) != RC_OK) {
        return NULL;
    }
    restore_set_id(edited.tree, id);
    return domain_renew(&edited) == RC_OK ? strdup(edited.xml) : NULL;
}

/* ---- the firmware directory ---- */

static xmlNode *find_disk_set_element(const struct domain *d)
{
    return restore_find_metadata(d->tree, DISK_SET_URI);
}

static bool rename_attribute(xmlNode *n, const char *from, const char *to)
{
    AUTO_XML_TEXT xmlChar *value = n != NULL ? xmlGetNoNsProp(n, X(from)) : NULL;

    if (value == NULL) {
        return false;
    }
    (void)xmlUnsetProp(n, X(from));
    (void)xmlSetProp(n, X(to), value);
    return true;
}

bool restore_set_disk_set_active(struct domain *d, bool is_active)
{
    static const char *const ids[] = {"inactive-id", "id"}, *const names[] = {"inactive-name", "name"};
    xmlNode *n = find_disk_set_element(d);
    bool has_id = rename_attribute(n, ids[!is_active], ids[is_active]);

    return rename_attribute(n, names[!is_active], names[is_active]) || has_id;
}

/* Does nothing for an empty value. */
static void set_disk_set_attribute(struct domain *d, const char *name, const char *value)
{
    xmlNode *n = find_disk_set_element(d);

    if (value == NULL || value[0] == '\0') {
        return;
    }
    if (n == NULL) {
        n = restore_add_metadata(d->tree, DISK_SET_URI, DISK_SET_PREFIX, "set");
    }
    (void)xmlSetProp(n, X(name), X(value));
}

void restore_set_disk_set_id(struct domain *d, const char *id)
{
    xmlNode *n = find_disk_set_element(d);

    if (n != NULL) {
        xml_remove_element(n);
    }
    set_disk_set_attribute(d, "id", id);
}

char *restore_rename_definition(const char *xml, const char *name)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    char earlier[NAME_SIZE];

    if (domain_load(xml, strlen(xml), "", &d, NULL) != RC_OK) {
        return NULL;
    }
    disk_set_read_name(xml, earlier);
    set_disk_set_attribute(&d, "name", earlier[0] != '\0' ? earlier : d.name);
    xmlNodeSetContent(xml_child(xmlDocGetRootElement(d.tree), "name", true), X(name));
    return domain_renew(&d) == RC_OK ? strdup(d.xml) : NULL;
}

static bool is_own_disk(const struct domain_disk *k)
{
    return k->below == 0 && k->writable && !k->shareable && k->source_node != NULL;
}

/* Compares only file names, because an edit may name a volume by its source path. */
static bool has_disk_with_name(const struct domain *d, const char *source)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (strcmp(basename(d->disks[i].source), basename(source)) == 0) {
            return true;
        }
    }
    return false;
}

char *restore_keep_disk_set_id(const char *old_xml, const char *new_xml)
{
    CLEANUP(domain_fini) struct domain old = {.tree = NULL}, edited = {.tree = NULL};
    char id[DISK_SET_ID_SIZE], edited_id[DISK_SET_ID_SIZE], name[NAME_SIZE], edited_name[NAME_SIZE];

    disk_set_read_id(old_xml, id);
    disk_set_read_id(new_xml, edited_id);
    disk_set_read_name(old_xml, name);
    disk_set_read_name(new_xml, edited_name);
    if (edited_id[0] != '\0' ? strcmp(id, edited_id) != 0 : id[0] == '\0' && name[0] == '\0') {
        return NULL; /* the edit names another set, or there is nothing to keep */
    }
    if ((strcmp(id, edited_id) == 0 && (edited_name[0] != '\0' || name[0] == '\0')) ||
        domain_load(old_xml, strlen(old_xml), "", &old, NULL) != RC_OK ||
        domain_load(new_xml, strlen(new_xml), "", &edited, NULL) != RC_OK) {
        return NULL;
    }
    for (size_t i = 0; i < old.n_disks; i++) {
        if (is_own_disk(&old.disks[i]) && has_disk_with_name(&edited, old.disks[i].source)) {
            restore_set_disk_set_id(&edited, id);
            set_disk_set_attribute(&edited, "name", name);
            return domain_renew(&edited) == RC_OK ? strdup(edited.xml) : NULL;
        }
    }
    return NULL;
}

void restore_clear_firmware_paths(struct domain *d)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);
    xmlNode *nvram;

    firmware_strip_assigned_paths(d->tree);
    nvram = xml_child(d->os, "nvram", true);
    if (nvram != NULL) { /* its other attributes name the template of the variables */
        xmlNodeSetContent(nvram, NULL);
        (void)xmlUnsetProp(nvram, X("type"));
    }
    if (tpm != NULL) {
        xml_remove_first_child_named(xml_child(tpm->node, "backend", true), "source");
    }
}

/* ---- the drives of a replaced VM ---- */

static int check_firmware(const struct domain *present, const struct domain *point, struct err *e)
{
    if (firmware_has_uefi_variables(present) != firmware_has_uefi_variables(point)) {
        (void)err_set(e, RC_REFUSED, "the VM has changed between BIOS and UEFI since the recovery point");
    } else if (firmware_find_emulated_tpm(point) != NULL && firmware_find_emulated_tpm(present) == NULL) {
        (void)err_set(e, RC_REFUSED, "the VM no longer has the TPM that it had at the recovery point");
    } else {
        return RC_OK;
    }
    err_hint(e,
             "restore the backup as another VM with --name NAME, or undo that change: clusterctl vm edit %s",
             present->name);
    return RC_REFUSED;
}

/* A guest may find its disks by serial number. */
static bool is_same_drive(const struct domain_disk *a, const struct domain_disk *b)
{
    AUTO_XML_TEXT xmlChar *serial_a = xmlNodeGetContent(xml_child(a->node, "serial", true));
    AUTO_XML_TEXT xmlChar *serial_b = xmlNodeGetContent(xml_child(b->node, "serial", true));

    return strcmp(a->device, b->device) == 0 && xmlStrEqual(serial_a, serial_b);
}

static xmlNode *first_device(const struct domain *d)
{
    return xmlFirstElementChild(xml_child(xmlDocGetRootElement(d->tree), "devices", true));
}

/* Returns 0 if the device is not in the boot order. */
static unsigned long boot_position(const xmlNode *device)
{
    AUTO_XML_TEXT xmlChar *order = xmlGetNoNsProp(xml_child(device, "boot", true), X("order"));

    return order != NULL ? strtoul((const char *)order, NULL, 10) : 0;
}

static void set_boot_position(xmlNode *device, unsigned long position)
{
    xmlNode *boot = xml_child(device, "boot", true);
    char order[24];

    (void)snprintf(order, sizeof order, "%lu", position);
    (void)xmlSetProp(boot != NULL ? boot : xmlNewChild(device, NULL, X("boot"), NULL), X("order"), X(order));
}

static bool has_boot_device_between(const struct domain *d, unsigned long first, unsigned long last)
{
    for (xmlNode *n = first_device(d); n != NULL; n = xmlNextElementSibling(n)) {
        if (boot_position(n) >= first && boot_position(n) <= last) {
            return true;
        }
    }
    return false;
}

/* A definition without an order of devices boots from its first disk. */
static unsigned long boot_position_at_point(const struct domain *point, const struct domain_disk *drive)
{
    const struct domain_disk *first = point->disks;

    if (has_boot_device_between(point, 1, ULONG_MAX)) {
        return boot_position(drive->node);
    }
    while (first < drive && !is_own_disk(first)) {
        first++;
    }
    return first == drive ? 1 : 0;
}

/* With an order of devices, QEMU boots from no other device. libvirt refuses one beside an order of types. */
static void insert_into_boot_order(struct domain *d, xmlNode *drive, unsigned long position)
{
    bool is_taken = has_boot_device_between(d, position, position);

    if (position == 0 || boot_position(drive) != 0 || !has_boot_device_between(d, 1, ULONG_MAX)) {
        return;
    }
    for (xmlNode *n = first_device(d); n != NULL && is_taken; n = xmlNextElementSibling(n)) {
        if (boot_position(n) >= position) {
            set_boot_position(n, boot_position(n) + 1);
        }
    }
    set_boot_position(drive, position);
}

static bool was_added_later(const struct domain_disk *k, const struct domain *point)
{
    return is_own_disk(k) && domain_disk(point, k->target) == NULL;
}

static bool boots_from_later_disk(const struct domain *present, const struct domain *point)
{
    for (const struct domain_disk *k = present->disks; k < present->disks + present->n_disks; k++) {
        if (was_added_later(k, point) && boot_position(k->node) != 0) {
            return true;
        }
    }
    return false;
}

/* Another device may have taken the drive's address or boot position. So it gets those of `successor`, which
 * it replaces, or none. Returns the new element, or NULL. */
static xmlNode *attach_drive_again(struct domain *d, const struct domain_disk *drive,
                                   const struct domain_disk *successor)
{
    static const char *const unique[] = {"address", "boot", "alias"};
    xmlNode *copy = xmlDocCopyNode(drive->node, d->tree, 1);

    if (copy == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof unique / sizeof *unique; i++) {
        xml_remove_first_child_named(copy, unique[i]);
        if (successor != NULL) {
            (void)xmlAddChild(copy, xmlDocCopyNode(xml_child(successor->node, unique[i], true), d->tree, 1));
        }
    }
    if (successor != NULL) {
        xmlFreeNode(xmlReplaceNode(successor->node, copy));
    } else {
        (void)xmlAddChild(xml_child(xmlDocGetRootElement(d->tree), "devices", true), copy);
    }
    return copy;
}

int restore_match_drives(struct domain *present, const struct domain *point, const char *const *restored,
                         struct buf *notes, struct err *e)
{
    bool loses_boot_disk = boots_from_later_disk(present, point);

    if (check_firmware(present, point, e) != RC_OK) {
        return RC_REFUSED;
    }
    for (; *restored != NULL; restored++) {
        const struct domain_disk *was = domain_disk(point, *restored), *is = domain_disk(present, *restored);
        xmlNode *attached;

        if (was != NULL && is != NULL && is->shareable) {
            (void)err_set(e, RC_REFUSED, "disk %s is shared with other VMs, which would keep the old one",
                          is->target);
            err_hint(e, "restore the backup as another VM, with --name NAME instead of --replace");
            return RC_REFUSED;
        }
        if (was == NULL) {
            continue;
        }
        if (is != NULL && is_same_drive(was, is)) {
            if (loses_boot_disk) {
                insert_into_boot_order(present, is->node, boot_position_at_point(point, was));
            }
            continue;
        }
        attached = attach_drive_again(present, was, is);
        if (attached == NULL) {
            return err_set(e, RC_NO_MEMORY, "out of memory");
        }
        insert_into_boot_order(present, attached, boot_position_at_point(point, was));
        adapt_report_change(notes, "disk %s was removed after the recovery point, and is attached again",
                            was->target);
    }
    for (const struct domain_disk *k = present->disks; k < present->disks + present->n_disks; k++) {
        if (was_added_later(k, point)) {
            adapt_report_change(notes, "disk %s was added after the recovery point, and is detached",
                                k->target);
            xml_remove_element(k->node);
        }
    }
    return RC_OK;
}
