#include "domain/per_host.h"

#include <glib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/needs.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text)      ((const xmlChar *)(text))
#define PER_HOST_URI "https://clusterd.invalid/xml/per-host/1" /* an XML namespace, never fetched */

static xmlNode *find_list(const struct domain *d)
{
    xmlNode *n = xmlFirstElementChild(xml_child(xmlDocGetRootElement(d->tree), "metadata", true));

    while (n != NULL && (n->ns == NULL || !xmlStrEqual(n->ns->href, X(PER_HOST_URI)))) {
        n = xmlNextElementSibling(n);
    }
    return n;
}

bool per_host_lists_file(const struct domain *d, const char *path)
{
    for (xmlNode *n = xmlFirstElementChild(find_list(d)); n != NULL; n = xmlNextElementSibling(n)) {
        if (xml_value_is(n, "@path", path)) {
            return true;
        }
    }
    return false;
}

char *per_host_get_files(const struct domain *d)
{
    GString *paths = g_string_new("");

    for (xmlNode *n = xmlFirstElementChild(find_list(d)); n != NULL; n = xmlNextElementSibling(n)) {
        AUTO_XML_TEXT xmlChar *path = xml_value_at_path(n, "@path");

        if (path != NULL) {
            g_string_append_printf(paths, "%s%s", paths->len > 0 ? "," : "", (const char *)path);
        }
    }
    return g_string_free(paths, false);
}

static int check_file_may_differ(const struct domain_needs *needs, const char *path, struct err *e)
{
    bool is_used = false;

    for (size_t i = 0; i < needs->n; i++) {
        if (strcmp(needs->v[i].name, path) != 0) {
            continue;
        }
        if (!need_may_differ(&needs->v[i])) {
            return err_set(e, RC_REFUSED,
                           "%s '%.200s' must be the same on all hosts; only a read-only disk or a file that "
                           "QEMU loads at the start can differ",
                           needs->v[i].what, path);
        }
        is_used = true;
    }
    if (!is_used) {
        (void)err_set(e, RC_REFUSED, "the VM's domain XML names no file '%.200s'", path);
        err_hint(e, "write the path as in the domain XML, and separate several paths with commas");
        return RC_REFUSED;
    }
    return RC_OK;
}

static bool add_list(struct domain *d, char **paths)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *metadata = xml_child(root, "metadata", true), *list;

    metadata = metadata != NULL ? metadata : xmlNewChild(root, NULL, X("metadata"), NULL);
    list = metadata != NULL ? xmlNewChild(metadata, NULL, X("per-host"), NULL) : NULL;
    if (list == NULL) {
        return false;
    }
    xmlSetNs(list, xmlNewNs(list, X(PER_HOST_URI), X("clusterd-host")));
    for (; *paths != NULL; paths++) {
        xmlNode *file = xmlNewChild(list, NULL, X("file"), NULL);

        if (file == NULL || xmlSetProp(file, X("path"), X(*paths)) == NULL) {
            return false;
        }
    }
    return list->ns != NULL;
}

int per_host_set_files(struct domain *d, const char *paths, struct err *e)
{
    CLEANUP(domain_needs_fini) struct domain_needs needs = {.n = 0};
    g_auto(GStrv) list = g_strsplit(paths, ",", -1);
    xmlNode *old = find_list(d);

    if (domain_needs(d, &needs) != RC_OK) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (char **path = list; *path != NULL; path++) {
        if (check_file_may_differ(&needs, *path, e) != RC_OK) {
            return RC_REFUSED;
        }
    }
    if (old != NULL) {
        xml_remove_element(old);
    }
    return list[0] == NULL || add_list(d, list) ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}
