/*
 * rename_disks.c - updates a definition after its disks have moved, including moves to another type of
 * storage.
 */
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/domain.h"
#include "domain/rename.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* If the disk was converted to a raw copy when it moved, returns the <disk> element in `raw_copy_elements`
 * that describes the copy. Returns NULL if only its path has changed, or if it has not moved. */
static const xmlNode *find_raw_copy_disk_element(const struct domain_disk *k,
                                                 const char *const *from_to_pairs, size_t path_count,
                                                 xmlNode *const *raw_copy_elements)
{
    for (size_t i = 0; i + 1 < path_count; i += 2) {
        if (raw_copy_elements[i / 2] != NULL &&
            (strcmp(k->source, from_to_pairs[i]) == 0 || strcmp(k->source, from_to_pairs[i + 1]) == 0)) {
            return raw_copy_elements[i / 2];
        }
    }
    return NULL;
}

static void point_disk_at_raw_copy(struct xml_edit *edit, const struct domain_disk *k,
                                   const xmlNode *raw_copy_element)
{
    const xmlNode *driver = xml_child(k->node, "driver", false);
    const xmlNode *below = xml_child(k->node, "backingStore", false),
                  *auth = xml_child(k->node, "auth", false);
    AUTO_XML_TEXT xmlChar *type = xmlGetNoNsProp(raw_copy_element, X("type"));
    xmlNode *source = xmlCopyNode(xml_child(raw_copy_element, "source", false), 1);

    /* A raw LUKS image is copied with its header. */
    (void)xmlAddChild(source, xmlCopyNode(xml_child(k->source_node, "encryption", false), 1));
    edit->failed |= type == NULL || source == NULL;
    if (edit->failed) {
        xmlFreeNode(source);
        return;
    }
    xml_edit_set_attribute(edit, k->node, "type", (const char *)type);
    xml_edit_replace(edit, k->source_node, source);
    xmlFreeNode(source);
    if (driver != NULL) {
        xml_edit_set_attribute(edit, driver, "type", "raw");
    }
    if (below != NULL) {
        xml_edit_remove(edit, below);
    }
    if (auth != NULL) {
        xml_edit_remove(edit, auth);
    }
}

char *rename_moved_disks_in_xml(const char *text, const char *const *from_to_pairs, size_t path_count,
                                xmlNode *const *raw_copy_elements, struct err *e)
{
    char *renamed = rename_paths_in_xml(text, from_to_pairs, path_count, e), *out = NULL;
    struct domain d = {.n_disks = 0};
    struct xml_edit edit;

    if (renamed == NULL || domain_load(renamed, strlen(renamed), "the VM's definition", &d, e) != RC_OK) {
        free(renamed);
        return NULL;
    }
    free(renamed);
    xml_edit_init(&edit, d.xml, strlen(d.xml));
    for (size_t i = 0; i < d.n_disks; i++) {
        const struct domain_disk *k = &d.disks[i];
        const xmlNode *copy = find_raw_copy_disk_element(k, from_to_pairs, path_count, raw_copy_elements);

        if (k->below == 0 && k->source_node != NULL && copy != NULL) {
            point_disk_at_raw_copy(&edit, k, copy);
        }
    }
    out = xml_edit_apply(&edit);
    if (out == NULL) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
    }
    xml_edit_fini(&edit);
    domain_fini(&d);
    return out;
}
