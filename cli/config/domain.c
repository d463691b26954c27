/* domain.c - compares a file's domain XML with the cluster's, and completes it from there. */
#include "config/model.h"

#include <stdlib.h>
#include <string.h>

#include <libxml/c14n.h>
#include <libxml/tree.h>
#include <libxml/uri.h>

#include "domain/adapt.h"
#include "domain/addresses.h"
#include "domain/domain.h"
#include "domain/firmware.h"
#include "domain/generation_id.h"
#include "domain/restore.h"
#include "domain/machine.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* Turns each namespace name into a "urn:" URI. The comparison uses Canonical XML, which refuses a name
 * that is not an absolute URI, whereas libvirt accepts any name. */
static void make_namespace_uris_absolute(xmlNs *ns)
{
    for (; ns != NULL; ns = ns->next) {
        if (xmlStrlen(ns->href) > 0) {
            xmlChar *escaped = xmlURIEscapeStr(ns->href, X(""));

            xmlFree((void *)(uintptr_t)ns->href);
            ns->href = xmlStrncatNew(X("urn:"), escaped, -1);
            xmlFree(escaped);
        }
    }
}

/* Removes whitespace-only text between nodes. LEGACY: `config export` of 0.1.0 dropped such text, so it
 * must not count as a difference. */
/* NOLINTNEXTLINE(misc-no-recursion): libxml2 limits the depth of a document */
static void remove_blank_text_nodes(xmlNode *n)
{
    xmlNode *child = n->children, *next;

    for (; child != NULL; child = next) {
        next = child->next;
        if (xmlIsBlankNode(child) && (child->prev != NULL || child->next != NULL)) {
            xmlUnlinkNode(child);
            xmlFreeNode(child);
        } else if (child->type == XML_ELEMENT_NODE) {
            remove_blank_text_nodes(child);
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): libxml2 limits the depth of a document */
static void make_tree_namespaces_absolute(xmlNode *element)
{
    make_namespace_uris_absolute(element->nsDef);
    for (xmlNode *n = xmlFirstElementChild(element); n != NULL; n = xmlNextElementSibling(n)) {
        make_tree_namespaces_absolute(n);
    }
}

/* Parses the XML and keeps only the root element, because libvirt begins each file in /etc/libvirt/qemu
 * with a comment. */
static xmlDoc *parse_xml_keeping_only_root(const char *text)
{
    xmlDoc *doc = xml_read(text, strlen(text), "domain XML", NULL);

    for (xmlNode *n = doc != NULL ? doc->children : NULL, *next; n != NULL; n = next) {
        next = n->next;
        if (n->type == XML_ELEMENT_NODE) {
            xmlSetNs(n, NULL); /* `config export` also drops the root's namespace, so ignore it */
            remove_blank_text_nodes(n);
        } else {
            xmlUnlinkNode(n);
            xmlFreeNode(n);
        }
    }
    return doc;
}

static xmlNode *find_uuid(xmlDoc *doc)
{
    for (xmlNode *n = xmlDocGetRootElement(doc)->children; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && xmlStrEqual(n->name, X("uuid"))) {
            return n;
        }
    }
    return NULL;
}

static void drop_uuid(xmlDoc *doc)
{
    xmlNode *n = find_uuid(doc);

    if (n != NULL) {
        xmlUnlinkNode(n);
        xmlFreeNode(n);
    }
}

/* Normalizes the UUID with domain_uuid(), as the cluster does. Removes an empty or invalid UUID. */
static void normalize_uuid(xmlDoc *doc)
{
    xmlNode *n = find_uuid(doc);
    xmlChar *text = n ? xmlNodeGetContent(n) : NULL;
    char uuid[40];

    if (text != NULL && domain_uuid((const char *)text, uuid)) {
        xmlNodeSetContent(n, X(uuid));
    } else {
        drop_uuid(doc);
    }
    xmlFree(text);
}

static xmlNode *next_interface(xmlNode *n)
{
    while (n != NULL && (n->type != XML_ELEMENT_NODE || !xmlStrEqual(n->name, X("interface")))) {
        n = n->next;
    }
    return n;
}

static xmlNode *first_interface(xmlDoc *doc)
{
    xmlNode *devices = xml_child(xmlDocGetRootElement(doc), "devices", true);

    return next_interface(devices != NULL ? devices->children : NULL);
}

/* Pairs the network interfaces of the two domains by position. If only one of a pair has a MAC address,
 * the cluster generated it, so the <mac> is removed from both. */
static void drop_generated_macs(xmlDoc *domain_a, xmlDoc *domain_b)
{
    xmlNode *a = first_interface(domain_a), *b = first_interface(domain_b);

    for (; a != NULL && b != NULL; a = next_interface(a->next), b = next_interface(b->next)) {
        xmlNode *mac_a = xml_child(a, "mac", true), *mac_b = xml_child(b, "mac", true);
        bool named_a = mac_a != NULL && xmlHasProp(mac_a, X("address")) != NULL,
             named_b = mac_b != NULL && xmlHasProp(mac_b, X("address")) != NULL;

        if (named_a != named_b) {
            xmlUnlinkNode(mac_a);
            xmlFreeNode(mac_a);
            xmlUnlinkNode(mac_b);
            xmlFreeNode(mac_b);
        }
    }
}

static bool are_same_domain(const char *a, const char *b)
{
    xmlDoc *x = parse_xml_keeping_only_root(a), *y = parse_xml_keeping_only_root(b);
    xmlChar *text_x = NULL, *text_y = NULL;
    bool same = false;

    if (x != NULL && y != NULL) {
        normalize_uuid(x);
        normalize_uuid(y);
        if (find_uuid(x) == NULL || find_uuid(y) == NULL) {
            drop_uuid(x);
            drop_uuid(y);
        }
        drop_generated_macs(x, y);
        xmlNodeSetContent(generation_id_find(x), NULL); /* the cluster renews it */
        xmlNodeSetContent(generation_id_find(y), NULL);
        restore_set_id(x, ""); /* an edit cannot change it */
        restore_set_id(y, "");
        machine_resolve_alias_as_in_stored_xml(y, x);
        firmware_strip_assigned_paths(x);
        firmware_strip_assigned_paths(y);
        make_tree_namespaces_absolute(xmlDocGetRootElement(x));
        make_tree_namespaces_absolute(xmlDocGetRootElement(y));
        same = xmlC14NDocDumpMemory(x, NULL, XML_C14N_1_0, NULL, 1, &text_x) >= 0 &&
               xmlC14NDocDumpMemory(y, NULL, XML_C14N_1_0, NULL, 1, &text_y) >= 0 &&
               xmlStrEqual(text_x, text_y);
    }
    xmlFree(text_x);
    xmlFree(text_y);
    xmlFreeDoc(x);
    xmlFreeDoc(y);
    return same;
}

bool config_same_domain(const char *a, const char *b)
{
    AUTO_FREE char *with_addresses = NULL;

    if (are_same_domain(a, b)) {
        return true;
    }
    return addresses_inherit(b, a, &with_addresses) == 0 && with_addresses != NULL &&
           are_same_domain(a, with_addresses);
}

bool config_same_uuid(const char *a, const char *b)
{
    CLEANUP(domain_fini) struct domain x = {.tree = NULL};
    CLEANUP(domain_fini) struct domain y = {.tree = NULL};

    return domain_load(a, strlen(a), "domain XML", &x, NULL) == 0 &&
           domain_load(b, strlen(b), "domain XML", &y, NULL) == 0 &&
           (x.uuid[0] == '\0' || y.uuid[0] == '\0' || strcmp(x.uuid, y.uuid) == 0);
}

/* ---- completing a file's domain XML ---- */

static bool have_same_value(const xmlNode *a, const xmlNode *b, const char *path)
{
    AUTO_XML_TEXT xmlChar *x = xml_value_at_path(a, path);
    AUTO_XML_TEXT xmlChar *y = xml_value_at_path(b, path);

    return xmlStrcasecmp(x, y) == 0;
}

static bool has_mac_of(xmlDoc *doc, const xmlNode *interface)
{
    for (xmlNode *n = first_interface(doc); n != NULL; n = next_interface(n->next)) {
        if (have_same_value(n, interface, "mac@address")) {
            return true;
        }
    }
    return false;
}

/* Gives the interface the first stored MAC address that its document does not use yet. */
static void inherit_mac(xmlNode *interface, xmlDoc *stored, bool needs_same_source)
{
    AUTO_XML_TEXT xmlChar *address = xml_value_at_path(interface, "mac@address");

    for (xmlNode *n = first_interface(stored); n != NULL && address == NULL; n = next_interface(n->next)) {
        bool same_source =
            have_same_value(n, interface, "source@bridge") && have_same_value(n, interface, "source@network");

        if ((same_source || !needs_same_source) && !has_mac_of(interface->doc, n)) {
            address = xml_value_at_path(n, "mac@address");
        }
    }
    if (address != NULL) {
        adapt_set_interface_mac(interface, (const char *)address);
    }
}

static void inherit_macs(xmlDoc *doc, xmlDoc *stored, bool needs_same_source)
{
    for (xmlNode *n = first_interface(doc); n != NULL; n = next_interface(n->next)) {
        inherit_mac(n, stored, needs_same_source);
    }
}

char *config_complete_domain(const char *xml, const char *stored)
{
    AUTO_XML_DOC xmlDoc *doc = xml_read(xml, strlen(xml), "domain XML", NULL);
    AUTO_XML_DOC xmlDoc *old = xml_read(stored, strlen(stored), "domain XML", NULL);

    if (doc == NULL || old == NULL) {
        abort(); /* both were parsed before */
    }
    normalize_uuid(doc);
    if (find_uuid(doc) == NULL && find_uuid(old) != NULL) {
        (void)xmlAddChild(xmlDocGetRootElement(doc), xmlDocCopyNode(find_uuid(old), doc, 1));
    }
    inherit_macs(doc, old, true);
    inherit_macs(doc, old, false); /* an interface that moves to another network keeps its address */
    machine_resolve_alias_as_in_stored_xml(doc, old);
    return config_domain_text(xmlDocGetRootElement(doc));
}
