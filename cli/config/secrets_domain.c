/* secrets_domain.c - masks and restores the secrets in a domain XML. */
#include "config/secrets.h"

#include <glib.h>
#include <string.h>

#include "common/secret.h"
#include "domain/xml_read.h"
#include "output/output.h"

#define X(text) ((const xmlChar *)(text))

/* In any attribute or text, such as a kernel's or QEMU's command line: a URL with a password or a query, and
 * assignments such as password=x. */
#define CREDENTIALS "://[^/\\s]*:[^/\\s]*@|://\\S*\\?|(passw|secret|token)[^\\s=]*="

/* An attribute or a text node with a secret, or with the mask. */
struct secret {
    xmlNode *node;
    char *place; /* such as "devices/graphics[vnc]/@passwd"; owned. Several secrets can share it. */
};

static void clear_secret(void *secret)
{
    g_free(((struct secret *)secret)->place);
}

/* ---- finding them ---- */

static bool has_value(const xmlNode *n, const char *value)
{
    AUTO_XML_TEXT xmlChar *content = xmlNodeGetContent(n);

    return xmlStrEqual(content, X(value));
}

static bool is_secret(const xmlNode *n)
{
    static GRegex *credentials;
    const bool is_attribute = n->type == XML_ATTRIBUTE_NODE;
    AUTO_XML_TEXT xmlChar *value = xmlNodeGetContent(n);

    if (value == NULL || value[0] == '\0') {
        return false;
    }
    if (is_attribute ? xmlStrEqual(n->name, X("passwd")) || xmlStrEqual(n->name, X("query"))
                     : xmlStrEqual(n->parent->name, X("cookie"))) {
        return true;
    }
    if (credentials == NULL) {
        credentials = g_regex_new(CREDENTIALS, G_REGEX_CASELESS | G_REGEX_RAW, 0, NULL);
    }
    return xmlStrEqual(value, X(SECRET_MASK)) || g_regex_match(credentials, (const char *)value, 0, NULL);
}

/* Devices are told apart by their names, so that a secret stays with its device if others come or go. */
static void append_step(GString *path, const xmlNode *element)
{
    const char *key = xmlStrEqual(element->name, X("disk"))       ? "target@dev"
                      : xmlStrEqual(element->name, X("graphics")) ? "@type"
                      : xmlStrEqual(element->name, X("cookie")) || xmlStrEqual(element->name, X("entry"))
                          ? "@name"
                          : NULL;
    AUTO_XML_TEXT xmlChar *name = key != NULL ? xml_value_at_path(element, key) : NULL;

    g_string_append(path, (const char *)element->name);
    if (name != NULL) {
        g_string_append_printf(path, "[%s]", (const char *)name);
    }
    g_string_append_c(path, '/');
}

static void add_if_secret(GArray *secrets, xmlNode *n, const GString *path)
{
    if (is_secret(n)) {
        const struct secret s = {n, n->type == XML_ATTRIBUTE_NODE
                                        ? g_strdup_printf("%s@%s", path->str, (const char *)n->name)
                                        : g_strdup_printf("%stext()", path->str)};

        g_array_append_val(secrets, s);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): libxml2 limits the depth of a document */
static void collect_secrets(GArray *secrets, xmlNode *element, GString *path)
{
    const size_t len = path->len;

    for (xmlAttr *a = element->properties; a != NULL; a = a->next) {
        add_if_secret(secrets, (xmlNode *)a, path);
    }
    for (xmlNode *n = element->children; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE) {
            append_step(path, n);
            collect_secrets(secrets, n, path);
            g_string_truncate(path, len);
        } else if (n->type == XML_TEXT_NODE || n->type == XML_CDATA_SECTION_NODE ||
                   n->type == XML_COMMENT_NODE) {
            add_if_secret(secrets, n, path);
        }
    }
}

/* Returns an array of struct secret, in document order. `doc` may be NULL. */
static GArray *find_secrets(xmlDoc *doc)
{
    GArray *secrets = g_array_new(FALSE, FALSE, sizeof(struct secret));
    g_autoptr(GString) path = g_string_new("");

    g_array_set_clear_func(secrets, clear_secret);
    if (doc != NULL) {
        collect_secrets(secrets, xmlDocGetRootElement(doc), path);
    }
    return secrets;
}

/* ---- changing them ---- */

/* xmlNodeSetContent() would expand entities in an attribute's value. */
static void set_value(xmlNode *n, const xmlChar *value)
{
    if (n->type == XML_ATTRIBUTE_NODE) {
        (void)xmlSetNsProp(n->parent, n->ns, n->name, value);
    } else {
        xmlNodeSetContent(n, value);
    }
}

char *config_mask_domain_secrets(const char *xml)
{
    AUTO_XML_DOC xmlDoc *doc = xml_read(xml, strlen(xml), "domain XML", NULL);
    g_autoptr(GArray) secrets = find_secrets(doc);

    for (guint i = 0; i < secrets->len; i++) {
        set_value(g_array_index(secrets, struct secret, i).node, X(SECRET_MASK));
    }
    return secrets->len > 0 ? config_domain_text(xmlDocGetRootElement(doc)) : NULL;
}

/* Removes the first secret of that place, and returns its value, or NULL. The caller frees it. */
static xmlChar *take_secret(GArray *secrets, const char *place)
{
    for (guint i = 0; i < secrets->len; i++) {
        const xmlNode *n = g_array_index(secrets, struct secret, i).node;

        if (strcmp(g_array_index(secrets, struct secret, i).place, place) == 0) {
            g_array_remove_index(secrets, i);
            return xmlNodeGetContent(n);
        }
    }
    return NULL;
}

static bool restore_masked_values(xmlDoc *doc, GArray *stored, struct json_object *missing)
{
    g_autoptr(GArray) secrets = find_secrets(doc);

    for (guint i = 0; i < secrets->len; i++) {
        const struct secret *s = &g_array_index(secrets, struct secret, i);
        AUTO_XML_TEXT xmlChar *value = take_secret(stored, s->place);

        if (has_value(s->node, SECRET_MASK) && value != NULL) {
            set_value(s->node, value);
        } else if (has_value(s->node, SECRET_MASK)) {
            append_text(missing, s->place);
        }
    }
    return secrets->len > 0;
}

static bool restore_console_passwords(xmlDoc *doc, GArray *stored)
{
    xmlNode *devices = xml_child(xmlDocGetRootElement(doc), "devices", true);
    bool changed = false;

    for (xmlNode *n = xmlFirstElementChild(devices); n != NULL; n = xmlNextElementSibling(n)) {
        g_autoptr(GString) place = g_string_new("devices/");
        AUTO_XML_TEXT xmlChar *value = NULL;

        append_step(place, n);
        value = xmlHasProp(n, X("passwd")) == NULL
                    ? take_secret(stored, g_string_append(place, "@passwd")->str)
                    : NULL;
        if (value != NULL) {
            (void)xmlSetProp(n, X("passwd"), value);
            changed = true;
        }
    }
    return changed;
}

char *config_restore_domain_secrets(const char *xml, const char *stored, struct json_object *missing)
{
    AUTO_XML_DOC xmlDoc *doc = NULL;
    AUTO_XML_DOC xmlDoc *stored_doc = NULL;
    g_autoptr(GArray) stored_secrets = NULL;
    bool changed;

    if (strstr(xml, SECRET_MASK) == NULL && (stored == NULL || strstr(stored, "passwd") == NULL)) {
        return NULL; /* most VMs have no secrets, and parsing thousands of them takes time */
    }
    doc = xml_read(xml, strlen(xml), "domain XML", NULL);
    if (doc == NULL) {
        return NULL;
    }
    if (stored != NULL &&
        config_same_uuid(stored, xml)) { /* otherwise the file replaces the VM by a new one */
        stored_doc = xml_read(stored, strlen(stored), "domain XML", NULL);
    }
    stored_secrets = find_secrets(stored_doc);
    changed = restore_masked_values(doc, stored_secrets, missing);
    changed = restore_console_passwords(doc, stored_secrets) || changed;
    return changed ? config_domain_text(xmlDocGetRootElement(doc)) : NULL;
}
