/* adapt_values.c - adaptations that apply to single values anywhere in a domain XML. See adapt.h. */
#include "domain/adapt.h"

#include <stdio.h>
#include <string.h>

#include "domain/admit.h"
#include "domain/xml_read.h"

#define BLANKS " \t\r\n"

/* Returns the next element in document order. Skips the contents of <metadata> and of other namespaces,
 * which libvirt does not read. */
static xmlNode *next_element(xmlNode *n)
{
    xmlNode *next =
        xmlStrEqual(n->name, (const xmlChar *)"metadata") || n->ns != NULL ? NULL : xmlFirstElementChild(n);

    for (; next == NULL && n != NULL && n->type == XML_ELEMENT_NODE; n = n->parent) {
        next = xmlNextElementSibling(n);
    }
    return next;
}

/* Returns true if name is in `names`, a list with a space before and after each name. */
static bool name_is_in_word_list(const xmlChar *name, const char *names)
{
    char padded[32];

    return snprintf(padded, sizeof padded, " %s ", (const char *)name) < (int)sizeof padded &&
           strstr(names, padded) != NULL;
}

/* Returns a copy of an attribute's value, or of the element's text if attribute is NULL. Returns NULL if
 * there is no such value. */
static xmlChar *copy_attribute_or_text(xmlNode *n, const xmlChar *attribute)
{
    if (n->ns != NULL) {
        return NULL;
    }
    if (attribute != NULL) {
        return xmlGetNoNsProp(n, attribute);
    }
    return xmlFirstElementChild(n) == NULL ? xmlNodeGetContent(n) : NULL;
}

static void set_attribute_or_text(xmlNode *n, const xmlChar *attribute, const char *value)
{
    if (attribute != NULL) {
        (void)xmlSetProp(n, attribute, (const xmlChar *)value);
    } else {
        xmlNodeSetContent(n, NULL);
        xmlNodeAddContent(n, (const xmlChar *)value);
    }
}

static void trim_attribute_or_text(xmlNode *n, const xmlChar *attribute, struct buf *change_log)
{
    AUTO_XML_TEXT xmlChar *value = copy_attribute_or_text(n, attribute);
    char *text = value != NULL ? (char *)value + strspn((char *)value, BLANKS) : NULL;
    size_t len = text != NULL ? strlen(text) : 0;

    while (len > 0 && strchr(BLANKS, text[len - 1]) != NULL) {
        len--;
    }
    if (len > 0 && len < strlen((char *)value)) {
        text[len] = '\0';
        set_attribute_or_text(n, attribute, text);
        adapt_report_change(change_log,
                            "removed the white space around '%.255s' in <%s>, because libvirt would keep it",
                            text, (const char *)n->name);
    }
}

/* Trims only the elements and attributes listed below. Values that the guest sees, such as serial numbers
 * and passwords, are deliberately left out. */
void adapt_trim_whitespace(struct domain *d, struct buf *change_log)
{
    static const char elements[] =
        " name uuid genid title memory currentMemory maxMemory vcpu iothreads type "
        "loader nvram kernel initrd dtb table emulator model backend partition "
        "on_poweroff on_reboot on_crash ";
    static const char attributes[] = " type device file dev dir path template cache bus unit bridge network "
                                     "address arch machine ";

    for (xmlNode *n = xmlDocGetRootElement(d->tree); n != NULL; n = next_element(n)) {
        if (name_is_in_word_list(n->name, elements)) {
            trim_attribute_or_text(n, NULL, change_log);
        }
        for (const xmlAttr *a = n->properties; a != NULL; a = a->next) {
            if (name_is_in_word_list(a->name, attributes)) {
                trim_attribute_or_text(n, a->name, change_log);
            }
        }
    }
}

void adapt_map_non_disk_paths_to_volumes(struct domain *d, const char *volume_dir,
                                         const struct domain_volume *volume, unsigned volume_count,
                                         struct buf *change_log)
{
    static const struct {
        const char *parent, *element, *attribute, *what;
    } places[] = {
        {"os", "loader", NULL, "the firmware"},
        {"os", "nvram", "template", "the UEFI variables template"},
        {"os", "kernel", NULL, "the kernel"},
        {"os", "initrd", NULL, "the initrd"},
        {"os", "dtb", NULL, "the device tree"},
        {"acpi", "table", NULL, "an ACPI table"},
        {"sysinfo", "entry", "file", "a firmware configuration file"},
        {"interface", "rom", "file", "a device ROM"},
        {"hostdev", "rom", "file", "a device ROM"},
        {"filesystem", "source", "dir", "a shared directory"},
    };

    for (xmlNode *n = xmlDocGetRootElement(d->tree); (n = next_element(n)) != NULL;) {
        for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
            const xmlChar *attribute = (const xmlChar *)places[i].attribute;
            bool here = xmlStrEqual(n->name, (const xmlChar *)places[i].element) &&
                        xmlStrEqual(n->parent->name, (const xmlChar *)places[i].parent);
            AUTO_XML_TEXT xmlChar *path = here ? copy_attribute_or_text(n, attribute) : NULL;
            char to[ADMIT_PATH_SIZE];

            if (path != NULL &&
                adapt_map_path_to_volume((const char *)path, volume_dir, volume, volume_count, to)) {
                set_attribute_or_text(n, attribute, to);
                adapt_report_change(change_log, ADAPT_NEW_PATH, places[i].what, to, (const char *)path);
            }
        }
    }
}
