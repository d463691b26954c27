#include "domain/snapshot.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* ---- reading ---- */

static char *copy_content(const xmlNode *element)
{
    AUTO_XML_TEXT xmlChar *text = element != NULL ? xmlNodeGetContent(element) : NULL;

    return strdup(text != NULL ? (const char *)text : "");
}

static int64_t read_time_ms(const xmlNode *element)
{
    AUTO_XML_TEXT xmlChar *text = element != NULL ? xmlNodeGetContent(element) : NULL;
    long long seconds = text != NULL ? strtoll((const char *)text, NULL, 10) : 0;

    return seconds > 0 && seconds < INT64_C(1) << 36 ? seconds * 1000 : 0;
}

static bool attribute_is(const xmlNode *element, const char *name, const char *value)
{
    AUTO_XML_TEXT xmlChar *text = element != NULL ? xmlGetNoNsProp(element, X(name)) : NULL;

    return text != NULL && strcmp((const char *)text, value) == 0;
}

static xmlNode *first_disk(const struct snapshot *s)
{
    return xmlFirstElementChild(xml_child(xmlDocGetRootElement(s->tree), "disks", true));
}

int snapshot_parse(const char *xml, struct snapshot *out, struct err *e)
{
    const xmlNode *root, *memory;

    *out = (struct snapshot){.tree = xml_read(xml, strlen(xml), "snapshot XML", e)};
    if (out->tree == NULL) {
        return RC_BAD_INPUT;
    }
    root = xmlDocGetRootElement(out->tree);
    out->name = copy_content(xml_child(root, "name", true));
    out->description = copy_content(xml_child(root, "description", true));
    out->parent = copy_content(xml_child(xml_child(root, "parent", true), "name", true));
    out->time_ms = read_time_ms(xml_child(root, "creationTime", true));
    if (out->name == NULL || out->description == NULL || out->parent == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    memory = xml_child(root, "memory", true);
    out->is_external = attribute_is(memory, "snapshot", "external");
    out->has_memory = out->is_external || attribute_is(memory, "snapshot", "internal");
    for (xmlNode *disk = first_disk(out); disk != NULL; disk = xmlNextElementSibling(disk)) {
        out->is_external = out->is_external || attribute_is(disk, "snapshot", "external");
    }
    return RC_OK;
}

void snapshot_fini(struct snapshot *s)
{
    xmlFreeDoc(s->tree);
    free(s->name);
    free(s->description);
    free(s->parent);
    *s = (struct snapshot){.tree = NULL};
}

bool snapshot_has_same_serial(const struct snapshot *s, const struct domain_disk *disk)
{
    xmlNode *devices = xml_child(xml_child(xmlDocGetRootElement(s->tree), "domain", true), "devices", true);
    AUTO_XML_TEXT xmlChar *serial = xml_value_at_path(disk->node, "serial");

    for (xmlNode *n = xmlFirstElementChild(devices); n != NULL; n = xmlNextElementSibling(n)) {
        if (xml_value_is(n, "target@dev", disk->target)) {
            return xml_value_is(n, "serial", (const char *)serial);
        }
    }
    return true;
}

bool snapshot_has_disk(const struct snapshot *s, const char *target)
{
    for (xmlNode *disk = first_disk(s); disk != NULL; disk = xmlNextElementSibling(disk)) {
        if (attribute_is(disk, "name", target)) {
            return attribute_is(disk, "snapshot", "internal");
        }
    }
    return false;
}

size_t snapshot_count_disks(const struct snapshot *s)
{
    size_t count = 0;

    for (xmlNode *disk = first_disk(s); disk != NULL; disk = xmlNextElementSibling(disk)) {
        count += attribute_is(disk, "snapshot", "internal");
    }
    return count;
}

/* ---- writing ---- */

static char *format_tree(xmlDoc *tree)
{
    AUTO_XML_TEXT xmlChar *text = NULL;
    int len = 0;

    xmlDocDumpFormatMemoryEnc(tree, &text, &len, "UTF-8", 1);
    return text != NULL ? strdup((const char *)text) : NULL;
}

static void add_parent(xmlNode *root, const char *parent)
{
    if (parent[0] != '\0') {
        (void)xmlNewTextChild(xmlNewChild(root, NULL, X("parent"), NULL), NULL, X("name"), X(parent));
    }
}

/* Adds as much of the definition as snapshot_has_same_serial() reads. */
static void add_serial_numbers(xmlNode *root, const struct domain *d)
{
    xmlNode *devices = xmlNewChild(xmlNewChild(root, NULL, X("domain"), NULL), NULL, X("devices"), NULL);

    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].below == 0) {
            AUTO_XML_TEXT xmlChar *serial = xml_value_at_path(d->disks[i].node, "serial");
            xmlNode *disk = xmlNewChild(devices, NULL, X("disk"), NULL);

            (void)xmlNewProp(xmlNewChild(disk, NULL, X("target"), NULL), X("dev"), X(d->disks[i].target));
            if (serial != NULL) {
                (void)xmlNewTextChild(disk, NULL, X("serial"), serial);
            }
        }
    }
}

char *snapshot_build_xml(const struct domain *d, const struct domain *definition, const char *name,
                         const char *description, const char *parent, int64_t time_ms)
{
    AUTO_XML_DOC xmlDoc *tree = xmlNewDoc(X("1.0"));
    xmlNode *root = xmlNewNode(NULL, X("domainsnapshot")), *disks;
    char seconds[24];

    if (tree == NULL || root == NULL) {
        xmlFreeNode(root);
        return NULL;
    }
    (void)xmlDocSetRootElement(tree, root);
    (void)snprintf(seconds, sizeof seconds, "%" PRId64, time_ms / 1000);
    (void)xmlNewTextChild(root, NULL, X("name"), X(name));
    if (description[0] != '\0') {
        (void)xmlNewTextChild(root, NULL, X("description"), X(description));
    }
    (void)xmlNewTextChild(root, NULL, X("state"), X("shutoff"));
    add_parent(root, parent);
    (void)xmlNewTextChild(root, NULL, X("creationTime"), X(seconds));
    (void)xmlNewProp(xmlNewChild(root, NULL, X("memory"), NULL), X("snapshot"), X("no"));
    disks = xmlNewChild(root, NULL, X("disks"), NULL);
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].below == 0) {
            xmlNode *disk = xmlNewChild(disks, NULL, X("disk"), NULL);

            (void)xmlNewProp(disk, X("name"), X(d->disks[i].target));
            (void)xmlNewProp(disk, X("snapshot"),
                             X(disk_is_writable_image(&d->disks[i]) ? "internal" : "no"));
        }
    }
    if (definition != NULL) {
        (void)xmlAddChild(root, xmlDocCopyNode(xmlDocGetRootElement(definition->tree), tree, 1));
    } else {
        add_serial_numbers(root, d);
    }
    return format_tree(tree);
}

char *snapshot_change_parent(struct snapshot *s, const char *parent)
{
    xmlNode *root = xmlDocGetRootElement(s->tree);
    xmlNode *old;

    while ((old = xml_child(root, "parent", true)) != NULL) {
        xml_remove_element(old);
    }
    add_parent(root, parent);
    return format_tree(s->tree);
}

/* ---- the disks ---- */

bool disk_is_writable_image(const struct domain_disk *disk)
{
    return disk->below == 0 && disk->writable && !disk->transient && !domain_disk_is_removable(disk) &&
           disk->source[0] != '\0';
}

static bool disk_is_raw(const struct domain_disk *disk)
{
    return disk->format[0] == '\0' || strcmp(disk->format, "raw") == 0;
}

bool disk_takes_qcow2_snapshots(const struct domain_disk *disk)
{
    return disk_is_writable_image(disk) && strcmp(disk->type, "file") == 0 &&
           strcmp(disk->format, "qcow2") == 0;
}

bool disk_takes_rbd_snapshots(const struct domain_disk *disk)
{
    return disk_is_writable_image(disk) && strncmp(disk->source, "rbd:", strlen("rbd:")) == 0 &&
           disk_is_raw(disk) && !disk->shareable;
}

static const char *describe_disk_without_snapshots(const struct domain_disk *disk)
{
    if (disk->shareable) {
        return "shareable";
    }
    if (strcmp(disk->type, "file") == 0) {
        return "not in qcow2 format";
    }
    return strcmp(disk->type, "block") == 0 ? "a block device" : "a network disk";
}

static int check_disk_takes_snapshots(const struct domain *d, const struct domain_disk *disk, struct err *e)
{
    if ((disk_takes_qcow2_snapshots(disk) && !disk->shareable) || disk_takes_rbd_snapshots(disk)) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED,
                  "disk %s is %s, but only qcow2 files and raw Ceph images of one VM can hold snapshots",
                  disk->target, describe_disk_without_snapshots(disk));
    err_hint(e, "make a backup instead: clusterctl vm backup %s --to DIR", d->name);
    return RC_REFUSED;
}

int snapshot_check_domain(const struct domain *d, struct err *e)
{
    unsigned disks = 0;

    for (size_t i = 0; i < d->n_disks; i++) {
        if (disk_is_writable_image(&d->disks[i]) && check_disk_takes_snapshots(d, &d->disks[i], e) != RC_OK) {
            return RC_REFUSED;
        }
        disks += disk_is_writable_image(&d->disks[i]);
    }
    return disks > 0 ? RC_OK : err_set(e, RC_REFUSED, "the VM has no writable disk");
}

const struct domain_disk *disk_find_resizable(const struct domain *d, const char *target, struct err *e)
{
    const struct domain_disk *disk = domain_disk(d, target);

    if (disk == NULL) {
        (void)err_set(e, RC_NOT_FOUND, "the VM has no disk %s", target);
        err_hint(e, "disks are named by their <target dev>: clusterctl vm show --domain %s", d->name);
    } else if (!disk_is_writable_image(disk)) {
        (void)err_set(e, RC_REFUSED, "%s is not a writable hard disk", target);
    } else if (domain_why_disk_is_untracked(disk) != NULL) {
        (void)err_set(e, RC_REFUSED, "disk %s is %s", target, domain_why_disk_is_untracked(disk));
        err_hint(e, "enlarge it on its storage, then restart the VMs that use it");
    } else if (xml_child(disk->source_node, "slices", true) != NULL) {
        (void)err_set(e, RC_REFUSED, "disk %s uses only a slice of its device", target);
        err_hint(e, "enlarge or remove the <slice>, then restart the VM: clusterctl vm edit %s", d->name);
    } else if (!disk_is_raw(disk) && !disk_takes_qcow2_snapshots(disk)) {
        (void)err_set(e, RC_REFUSED, "disk %s is neither a raw disk nor a qcow2 file", target);
    } else {
        return disk;
    }
    return NULL;
}
