/* arrival.c - adapts the definition of a VM that arrives from an external host. */
#include "domain/adapt.h"

#include <stdio.h>
#include <string.h>

#include <libxml/tree.h>

#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text)   ((const xmlChar *)(text))
#define PATH_SIZE 256
#define NOTE_URI  "https://clusterd.invalid/xml/import/1" /* an XML namespace, never fetched */

static void report_new_name_in_cluster(struct buf *change_log, const char *object_kind,
                                       const char *external_name, const char *cluster_name)
{
    char line[3 * PATH_SIZE];

    (void)snprintf(line, sizeof line, "%.40s '%.250s' on the source host becomes '%.250s' in this cluster",
                   object_kind, external_name, cluster_name);
    xml_printable(line);
    buf_raw(change_log, line, strlen(line));
    buf_raw(change_log, "\n", 1);
}

/* Sets the disk's format and, unless keep_cache is set, a cache mode that bypasses the page cache. In the
 * cluster, writes must survive the loss of a node (C4). */
static void set_disk_format_and_cache(struct domain *d, const struct domain_disk *k, const char *format,
                                      bool keep_cache)
{
    xmlNode *driver = xml_child(k->node, "driver", true);

    if (driver == NULL && (driver = xmlNewDocNode(d->tree, NULL, X("driver"), NULL)) != NULL) {
        (void)xmlSetProp(driver, X("name"), X("qemu"));
        (void)xmlAddPrevSibling(k->node->children, driver);
    }
    if (driver != NULL) {
        (void)xmlSetProp(driver, X("type"), X(format));
        if (!keep_cache && strcmp(k->cache, "directsync") != 0) {
            (void)xmlSetProp(driver, X("cache"), X("none"));
        }
    }
}

static void assign_disk_path_on_target_volume(struct domain *d, const struct domain_disk *k,
                                              const char *vm_name, const struct domain_arrival *in,
                                              struct buf *change_log)
{
    const char *format = strcmp(k->format, "qcow2") == 0 ? "qcow2" : "raw";
    char path[PATH_SIZE];
    xmlNode *source;

    if (snprintf(path, sizeof path, "%s/%s/%s-%08x.%s", in->folder, vm_name, k->target, in->chance, format) >=
        (int)sizeof path) {
        return; /* the new path is too long; a later check refuses the unchanged one */
    }
    report_new_name_in_cluster(change_log, "the VM's disk", k->source, path);
    source = xmlNewDocNode(d->tree, NULL, X("source"), NULL);
    if (source == NULL) {
        return;
    }
    (void)xmlSetProp(source, X("file"), X(path));
    (void)xmlSetProp(k->node, X("type"), X("file"));
    set_disk_format_and_cache(d, k, format, in->host_cache);
    /* The backing files are merged into the copied image. */
    xml_remove_first_child_named(k->node, "backingStore");
    xml_remove_first_child_named(k->node, "mirror");
    xmlFreeNode(xmlReplaceNode(k->source_node, source));
}

/* ---- disks that are on a cluster volume already ---- */

/* Finds clusterd's <import> element in the definition's <metadata>, or returns NULL. It lists the disks
 * that are already on a cluster volume, which the agent must neither create nor delete. */
static xmlNode *find_import_metadata(const struct domain *d)
{
    xmlNode *n = xml_child(xmlDocGetRootElement(d->tree), "metadata", true);

    for (n = n != NULL ? n->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && n->ns != NULL && xmlStrEqual(n->ns->href, X(NOTE_URI))) {
            return n;
        }
    }
    return NULL;
}

static bool mark_disk_as_already_on_volume(struct domain *d, const char *target_dev)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *metadata = xml_child(root, "metadata", true),
            *note = find_import_metadata(d);

    if (note == NULL) {
        metadata = metadata != NULL ? metadata : xmlNewChild(root, NULL, X("metadata"), NULL);
        note = xmlNewChild(metadata, NULL, X("import"), NULL);
        if (note == NULL) {
            return false;
        }
        xmlSetNs(note, xmlNewNs(note, X(NOTE_URI), X("clusterd-import")));
    }
    return xmlNewTextChild(note, NULL, X("shared"), X(target_dev)) != NULL;
}

bool adapt_import_disk_is_shared(const struct domain *d, const char *target_dev)
{
    const xmlNode *note = find_import_metadata(d);

    for (const xmlNode *n = note != NULL ? note->children : NULL; n != NULL; n = n->next) {
        AUTO_XML_TEXT xmlChar *disk = xmlNodeGetContent(n);

        if (xmlStrEqual(disk, X(target_dev))) {
            return true;
        }
    }
    return false;
}

/* If a disk and all its backing files are already on cluster volumes, rewrites their paths to the
 * cluster's paths. Otherwise returns false, and the disk must be copied. */
static bool point_disk_at_shared_files(struct domain *d, const struct domain_disk *top_image,
                                       const struct domain_arrival *in, struct buf *change_log)
{
    const struct domain_disk *end = top_image + 1;

    while (end < d->disks + d->n_disks && end->below > 0) {
        end++;
    }
    for (const struct domain_disk *k = top_image; k < end; k++) {
        if (in->shared == NULL || k->file[0] == '\0' || in->shared(in->context, k) == NULL) {
            return false;
        }
    }
    if (!mark_disk_as_already_on_volume(d, top_image->target)) {
        return false;
    }
    for (const struct domain_disk *k = top_image; k < end; k++) {
        (void)xmlSetProp(k->source_node, X("file"), X(in->shared(in->context, k)));
    }
    set_disk_format_and_cache(d, top_image, top_image->format[0] != '\0' ? top_image->format : "raw",
                              in->host_cache);
    adapt_report_change(
        change_log,
        "the VM's disk '%.250s' is not copied, because it is the same file as '%.250s' in this cluster",
        top_image->source, in->shared(in->context, top_image));
    return true;
}

/* Returns the cluster network that the operator has mapped this network to, or NULL if the name stays. */
static const char *mapped_network(const struct domain_arrival *in, const char *name)
{
    for (unsigned i = 0; i < in->networks; i++) {
        if (strcmp(in->network[i].from, name) == 0) {
            return in->network[i].to;
        }
    }
    return NULL;
}

static void map_interface_network(const struct domain_device *card, const struct domain_arrival *in,
                                  struct buf *change_log)
{
    const char *to = mapped_network(in, card->source);
    xmlNode *source = xml_child(card->node, "source", true);

    if (to != NULL && source != NULL) {
        report_new_name_in_cluster(change_log, "the VM's network", card->source, to);
        (void)xmlSetProp(source, X(strcmp(card->type, "bridge") == 0 ? "bridge" : "network"), X(to));
    }
}

void adapt_imported_vm_definition(struct domain *d, const char *vm_name, const struct domain_arrival *in,
                                  struct buf *change_log)
{
    xmlNode *earlier = find_import_metadata(d);

    if (earlier != NULL) {
        xml_remove_element(earlier);
    }
    for (size_t i = d->n_disks;
         i-- > 0;) { /* backwards: editing a disk frees the XML of its backing files, which follow it */
        const struct domain_disk *k = &d->disks[i];
        bool arrives = k->writable || (in->is_copied != NULL && in->is_copied(in->context, k));

        if (k->below == 0 && arrives && k->source_node != NULL &&
            !point_disk_at_shared_files(d, k, in, change_log)) {
            assign_disk_path_on_target_volume(d, k, vm_name, in, change_log);
        }
    }
    for (size_t i = 0; i < d->n_devices; i++) {
        if (strcmp(d->devices[i].kind, "interface") == 0) {
            map_interface_network(&d->devices[i], in, change_log);
        }
    }
}
