#include "domain/consoles.h"

#include <string.h>

#include "domain/xml_read.h"

static bool has_type(const xmlNode *device, const char *wanted, const char *default_type)
{
    AUTO_XML_TEXT xmlChar *type = device != NULL ? xmlGetNoNsProp(device, (const xmlChar *)"type") : NULL;

    return device != NULL && strcmp(type != NULL ? (const char *)type : default_type, wanted) == 0;
}

static int find_vnc_display(const xmlNode *devices)
{
    int index = 0;

    for (const xmlNode *n = xml_child(devices, "graphics", true); n != NULL; n = n->next) {
        if (n->type != XML_ELEMENT_NODE || !xmlStrEqual(n->name, (const xmlChar *)"graphics")) {
            continue;
        }
        if (has_type(n, "vnc", "")) {
            return index;
        }
        index++;
    }
    return -1;
}

struct domain_consoles domain_find_consoles(const char *xml)
{
    AUTO_XML_DOC xmlDoc *doc = xml_read(xml, strlen(xml), "domain XML", NULL);
    const xmlNode *devices = doc != NULL ? xml_child(xmlDocGetRootElement(doc), "devices", true) : NULL;

    return (struct domain_consoles){.vnc_display = find_vnc_display(devices),
                                    .has_serial =
                                        has_type(xml_child(devices, "console", true), "pty", "pty") ||
                                        has_type(xml_child(devices, "serial", true), "pty", "pty")};
}
