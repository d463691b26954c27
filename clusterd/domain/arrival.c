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

static void report_source_to_cluster_mapping(struct buf *said, const char *what, const char *from,
                                             const char *to)
{
    char line[3 * PATH_SIZE];

    (void)snprintf(line, sizeof line, "%.40s '%.250s' on the source host becomes '%.250s' in this cluster",
                   what, from, to);
    xml_printable(line);
    buf_raw(said, line, strlen(line));
    buf_raw(said, "\n", 1);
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

static void assign_disk_path(struct domain *d, const struct domain_disk *k, const char *name,
                             const struct domain_arrival *in, struct buf *said)
{
    const char *format = strcmp(k->format, "qcow2") == 0 ? "qcow2" : "raw";
    char path[PATH_SIZE];
    xmlNode *source;

    if (snprintf(path, sizeof path, "%s/%s/%s-%08x.%s", in->folder, name, k->target, in->chance, format) >=
        (int)sizeof path) {
        return; /* the new path is too long; a later check refuses the unchanged one */
    }
    report_source_to_cluster_mapping(said, "the VM's disk", k->source, path);
    source = xmlNewDocNode(d->tree, NULL, X("source"), NULL);
    if (source == NULL) {
        return;
    }
    (void)xmlSetProp(source, X("file"), X(path));
    (void)xmlSetProp(k->node, X("type"), X("file"));
    set_disk_format_and_cache(d, k, format, in->host_cache);
    xml_drop_child(k->node, "backingStore"); /* the backing files are merged into the copied image */
    xml_drop_child(k->node, "mirror");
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

static bool record_shared_disk(struct domain *d, const char *target)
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
    return xmlNewTextChild(note, NULL, X("shared"), X(target)) != NULL;
}

bool adapt_import_disk_is_shared(const struct domain *d, const char *target)
{
    const xmlNode *note = find_import_metadata(d);

    for (const xmlNode *n = note != NULL ? note->children : NULL; n != NULL; n = n->next) {
        AUTO_XML_TEXT xmlChar *disk = xmlNodeGetContent(n);

        if (xmlStrEqual(disk, X(target))) {
            return true;
        }
    }
    return false;
}

/* If a disk and all its backing files are already on cluster volumes, rewrites their paths to the
 * cluster's paths. Otherwise returns false, and the disk must be copied. */
static bool point_disk_at_shared_files(struct domain *d, const struct domain_disk *top,
                                       const struct domain_arrival *in, struct buf *said)
{
    const struct domain_disk *end = top + 1;

    while (end < d->disks + d->n_disks && end->below > 0) {
        end++;
    }
    for (const struct domain_disk *k = top; k < end; k++) {
        if (in->shared == NULL || k->file[0] == '\0' || in->shared(in->context, k) == NULL) {
            return false;
        }
    }
    if (!record_shared_disk(d, top->target)) {
        return false;
    }
    for (const struct domain_disk *k = top; k < end; k++) {
        (void)xmlSetProp(k->source_node, X("file"), X(in->shared(in->context, k)));
    }
    set_disk_format_and_cache(d, top, top->format[0] != '\0' ? top->format : "raw", in->host_cache);
    adapt_report_change(
        said, "the VM's disk '%.250s' is not copied, because it is the same file as '%.250s' in this cluster",
        top->source, in->shared(in->context, top));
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
                                  struct buf *said)
{
    const char *to = mapped_network(in, card->source);
    xmlNode *source = xml_child(card->node, "source", true);

    if (to != NULL && source != NULL) {
        report_source_to_cluster_mapping(said, "the VM's network", card->source, to);
        (void)xmlSetProp(source, X(strcmp(card->type, "bridge") == 0 ? "bridge" : "network"), X(to));
    }
}

void adapt_imported_vm_definition(struct domain *d, const char *name, const struct domain_arrival *in,
                                  struct buf *said)
{
    xmlNode *earlier = find_import_metadata(d);

    if (earlier != NULL) {
        xml_remove_element(earlier);
    }
    for (size_t i = d->n_disks;
         i-- > 0;) { /* backwards: editing a disk frees the XML of its backing files, which follow it */
        const struct domain_disk *k = &d->disks[i];

        if (k->below == 0 && k->writable && k->source_node != NULL &&
            !point_disk_at_shared_files(d, k, in, said)) {
            assign_disk_path(d, k, name, in, said);
        }
    }
    for (size_t i = 0; i < d->n_devices; i++) {
        if (strcmp(d->devices[i].kind, "interface") == 0) {
            map_interface_network(&d->devices[i], in, said);
        }
    }
}
