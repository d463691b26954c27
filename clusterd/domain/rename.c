#include "domain/rename.h"

#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define NAME_MAX_SIZE 4096

const char *rename_map_path_to_new_name(const char *path, const char *const *from_to_pairs, size_t path_count,
                                        char *out, size_t size)
{
    for (size_t i = 0; i + 1 < path_count; i += 2) {
        size_t len = strlen(from_to_pairs[i]);

        if (strncmp(path, from_to_pairs[i], len) == 0 && (path[len] == '\0' || path[len] == '/') &&
            snprintf(out, size, "%s%s", from_to_pairs[i + 1], path + len) < (int)size) {
            return out;
        }
    }
    return path;
}

static void rename_paths_in_attributes(struct xml_edit *edit, const xmlNode *element,
                                       const char *const *from_to_pairs, size_t path_count)
{
    char to[NAME_MAX_SIZE];

    for (const xmlAttr *a = element->properties; a != NULL; a = a->next) {
        xmlChar *value = a->ns == NULL ? xmlNodeListGetString(element->doc, a->children, 1) : NULL;

        if (value != NULL && rename_map_path_to_new_name((const char *)value, from_to_pairs, path_count, to,
                                                         sizeof to) == to) {
            xml_edit_set_attribute(edit, element, (const char *)a->name, to);
        }
        xmlFree(value);
    }
}

static void rename_path_in_element_text(struct xml_edit *edit, const xmlNode *element,
                                        const char *const *from_to_pairs, size_t path_count)
{
    xmlChar *text = element->children != NULL && xmlFirstElementChild((xmlNode *)(uintptr_t)element) == NULL
                        ? xmlNodeGetContent(element)
                        : NULL;
    char to[NAME_MAX_SIZE];

    if (text != NULL &&
        rename_map_path_to_new_name((const char *)text, from_to_pairs, path_count, to, sizeof to) == to) {
        xml_edit_set_content(edit, element, to);
    }
    xmlFree(text);
}

/* Returns the next element in document order, or NULL. */
static const xmlNode *next_element(const xmlNode *n)
{
    const xmlNode *child = xmlFirstElementChild((xmlNode *)(uintptr_t)n);

    while (child == NULL && n != NULL && n->type == XML_ELEMENT_NODE) {
        child = xmlNextElementSibling((xmlNode *)(uintptr_t)n);
        n = n->parent;
    }
    return child;
}

char *rename_paths_in_xml(const char *text, const char *const *from_to_pairs, size_t path_count,
                          struct err *e)
{
    xmlDoc *tree = xml_read(text, strlen(text), "XML that lists the VM's files", e);
    struct xml_edit edit;
    char *out;

    if (tree == NULL) {
        return NULL;
    }
    xml_edit_init(&edit, text, strlen(text));
    for (const xmlNode *at = xmlDocGetRootElement(tree); at != NULL; at = next_element(at)) {
        rename_paths_in_attributes(&edit, at, from_to_pairs, path_count);
        rename_path_in_element_text(&edit, at, from_to_pairs, path_count);
    }
    out = xml_edit_apply(&edit);
    if (out == NULL) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
    }
    xml_edit_fini(&edit);
    xmlFreeDoc(tree);
    return out;
}
