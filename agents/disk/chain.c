#include "disk/chain.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/rc.h"
#include "domain/xml_read.h"
#include "disk/image.h"

#define DEPTH_MAX 64
#define X(text)   ((const xmlChar *)(text))

/* <backingStore type='file'><format type='qcow2'/><source file='…'/></backingStore>; NULL: it is no such
 * file, or there is no memory. */
static xmlNode *name_image(xmlNode *above, const char *path, const char *format)
{
    bool device, file;
    struct stat st;
    xmlNode *n;

    if (stat(path, &st) != 0) {
        return NULL;
    }
    device = S_ISBLK(st.st_mode);
    file = S_ISREG(st.st_mode);
    n = device || file ? xmlNewChild(above, NULL, X("backingStore"), NULL) : NULL;
    if (n != NULL) {
        (void)xmlSetProp(n, X("type"), X(device ? "block" : "file"));
        (void)xmlSetProp(xmlNewChild(n, NULL, X("format"), NULL), X("type"), X(format));
        (void)xmlSetProp(xmlNewChild(n, NULL, X("source"), NULL), X(device ? "dev" : "file"), X(path));
    }
    return n;
}

/* Follows the images down from this one, each named inside the one above it, to the empty <backingStore/>
 * that says that nothing lies below. False: not all of them are known, and what has been added is to go. */
static bool name_all(xmlNode *disk, const char *path, const char *format)
{
    struct image_below b;
    char image[PATH_MAX], kind[32];

    (void)snprintf(image, sizeof image, "%s", path);
    (void)snprintf(kind, sizeof kind, "%s", format);
    for (unsigned depth = 0; depth < DEPTH_MAX && disk != NULL; depth++) {
        if (strcmp(kind, "raw") == 0) {
            return xmlNewChild(disk, NULL, X("backingStore"), NULL) != NULL;
        }
        if (strcmp(kind, "qcow2") != 0 || image_read(image, kind, &b) != RC_OK || b.data[0] != '\0') {
            return false;
        }
        if (b.whole) {
            return depth == 0 || xmlNewChild(disk, NULL, X("backingStore"), NULL) != NULL;
        }
        if (!b.by_path || b.backing[0] == '\0' || b.format[0] == '\0') {
            return false;
        }
        (void)snprintf(image, sizeof image, "%s", b.backing);
        (void)snprintf(kind, sizeof kind, "%s", b.format);
        disk = name_image(disk, image, kind);
    }
    return false;
}

int chain_name(struct domain *d)
{
    bool changed = false;

    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];
        xmlNode *added;

        if (k->below > 0 || strcmp(k->format, "qcow2") != 0 || k->source[0] != '/' ||
            xml_child(k->node, "backingStore", false) != NULL) {
            continue;
        }
        if (!name_all(k->node, k->source, k->format)) {
            added = xml_child(k->node, "backingStore", false);
            xmlUnlinkNode(added);
            xmlFreeNode(added);
        }
        changed = changed || xml_child(k->node, "backingStore", false) != NULL;
    }
    return changed ? domain_renew(d) : RC_OK;
}
