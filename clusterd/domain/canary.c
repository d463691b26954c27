#include "domain/canary.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "common/canary_xml.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "common/start_profile.h"
#include "domain/firmware.h"
#include "domain/needs.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text)    ((const xmlChar *)(text))
#define MEMORY_MIB 32

int canary_new(struct domain *d, const char *type, const char *name, const char *uuid)
{
    g_autofree char *xml = g_strdup_printf(CANARY_XML("%s", "%s", "<os><type>hvm</type></os>", ""), type,
                                           name, uuid, MEMORY_MIB);

    return domain_load(xml, strlen(xml), "the canary's definition", d, NULL);
}

static void keep_only_profile(xmlNode *element, const char *parent_path)
{
    char path[256], item[320];

    (void)snprintf(path, sizeof path, "%.120s/%.120s", parent_path, (const char *)element->name);
    if (parent_path[0] != '\0' && (element->ns != NULL || !start_profile_includes(path))) {
        xml_remove_element(element);
        return;
    }
    for (xmlAttr *a = element->properties, *next; a != NULL; a = next) {
        next = a->next;
        (void)snprintf(item, sizeof item, "%s@%.60s", path, (const char *)a->name);
        if (!start_profile_includes(item)) {
            (void)xmlRemoveProp(a);
        }
    }
    for (xmlNode *n = element->children, *next; n != NULL; n = next) {
        next = n->next;
        if (n->type == XML_ELEMENT_NODE) {
            keep_only_profile(n, path);
        } else if (n->type == XML_COMMENT_NODE || xmlIsBlankNode(n)) {
            xml_remove_element(n);
        }
    }
}

static bool is_custom_file(const xmlNode *os, const char *item)
{
    AUTO_XML_TEXT xmlChar *path = xml_value_at_path(os, item);

    return path != NULL && path[0] != '\0' && !need_path_is_provided_by_distribution((const char *)path);
}

/* libvirt would change the owner of such files, and they might be on a volume. */
static void remove_custom_firmware(xmlNode *os)
{
    if (is_custom_file(os, "loader") || is_custom_file(os, "nvram@template") ||
        xml_value_is(os, "loader@readonly", "no")) {
        xml_remove_first_child_named(os, "loader");
        xml_remove_first_child_named(os, "nvram");
    }
}

/* Appends <name attribute='value'>text</name>. `attribute` and `text` may be NULL. */
static bool add_element(xmlNode *parent, const char *name, const char *attribute, const char *value,
                        const char *text)
{
    xmlNode *n = xmlNewTextChild(parent, NULL, X(name), X(text));

    return n != NULL && (attribute == NULL || xmlSetProp(n, X(attribute), X(value)) != NULL);
}

static bool adapt_devices(xmlNode *devices)
{
    for (xmlNode *n = devices->children, *next; n != NULL; n = next) {
        bool listens = xml_value_is(n, "@type", "vnc") || xml_value_is(n, "@type", "spice");

        next = n->next;
        if (xml_is_named(n, "tpm") && !xml_value_is(n, "backend@type", "emulator")) {
            xml_remove_element(n);
        } else if (listens && !add_element(n, "listen", "type", "none", NULL)) {
            return false;
        }
    }
    return true;
}

static bool copy_children(xmlNode *to, const xmlNode *from)
{
    return xmlAddChildList(to, xmlDocCopyNodeList(to->doc, from->children)) != NULL;
}

/* Adds what all canaries have, apart from <os>. */
static bool add_common_parts(xmlNode *root, const char *name, const char *uuid)
{
    CLEANUP(domain_fini) struct domain plain = {.tree = NULL};
    xmlNode *from;

    if (canary_new(&plain, "qemu", name, uuid) != RC_OK) {
        return false;
    }
    from = xmlDocGetRootElement(plain.tree);
    if (!copy_children(xml_child(root, "devices", true), xml_child(from, "devices", true))) {
        return false;
    }
    xml_remove_first_child_named(from, "devices");
    xml_remove_first_child_named(from, "os");
    return copy_children(root, from);
}

static bool set_variables(struct domain *d, const char *path)
{
    xmlNode *nvram = xml_child(d->os, "nvram", true);

    if (nvram != NULL) {
        xmlNodeSetContent(nvram, NULL);
        return xmlAddChild(nvram, xmlNewDocText(d->tree, X(path))) != NULL;
    }
    return !firmware_has_uefi_variables(d) || add_element(d->os, "nvram", NULL, NULL, path);
}

int canary_from_domain(struct domain *d, const char *name, const char *uuid, const char *variables)
{
    xmlNode *root = xmlDocGetRootElement(d->tree);

    keep_only_profile(root, "");
    remove_custom_firmware(xml_child(root, "os", true));
    if (xml_child(root, "devices", true) == NULL && !add_element(root, "devices", NULL, NULL, NULL)) {
        return RC_NO_MEMORY;
    }
    if (!adapt_devices(xml_child(root, "devices", true)) || !add_common_parts(root, name, uuid)) {
        return RC_NO_MEMORY;
    }
    if (domain_renew(d) != RC_OK) {
        return RC_NO_MEMORY;
    }
    /* On other architectures, KVM cannot run QEMU's default CPU model. */
    if (strcmp(d->type, "kvm") == 0 && d->arch[0] != '\0' && strcmp(d->arch, "x86_64") != 0 &&
        !add_element(root, "cpu", "mode", "host-passthrough", NULL)) {
        return RC_NO_MEMORY;
    }
    return set_variables(d, variables) ? domain_renew(d) : RC_NO_MEMORY;
}
