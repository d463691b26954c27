/* ovf_xml.c - reads the XML of an OVF descriptor. */
#include "import/ovf_impl.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/rc.h"

#define ATTRIBUTES_MAX 128
#define NAMESPACES_MAX 2048
#define LIST_MAX       220

/* `tag` is the text after a '<'. No value can contain that character. */
static unsigned count_attributes(const char *tag)
{
    unsigned count = 0;
    char quote = '\0';

    for (; *tag != '\0' && *tag != '<' && (*tag != '>' || quote != '\0'); tag++) {
        if (*tag == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*tag == '"' || *tag == '\'')) {
            quote = *tag;
            count++;
        }
    }
    return count;
}

/* libxml2 searches the attributes and the namespaces linearly, so its time would grow quadratically. */
static int check_limits(const char *text, struct err *e)
{
    unsigned namespaces = 0;

    for (const char *p = text; *p != '\0'; p++) {
        if (*p == '<' && p[1] != '!' && count_attributes(p + 1) > ATTRIBUTES_MAX) {
            return err_set(e, RC_BAD_INPUT, "an element has more than %d attributes", ATTRIBUTES_MAX);
        }
        if (*p == 'x' && strncmp(p, "xmlns", strlen("xmlns")) == 0 && ++namespaces > NAMESPACES_MAX) {
            return err_set(e, RC_BAD_INPUT, "the file declares more than %d namespaces", NAMESPACES_MAX);
        }
    }
    return RC_OK;
}

xmlDoc *ovf_read_document(const char *text, size_t len, struct err *e)
{
    AUTO_FREE char *converted = xml_to_utf8(text, &len);
    const char *utf8 = converted != NULL ? converted : text;

    return check_limits(utf8, e) == RC_OK ? xml_read(utf8, len, "OVF descriptor", e) : NULL;
}

bool ovf_equals(const char *a, const char *b)
{
    return strcasecmp(a, b) == 0;
}

/* The text in a list of nodes, without white space around it. */
static struct ovf_text text_of(const xmlNode *first)
{
    struct ovf_text out = {""};
    size_t len = 0;

    for (const xmlNode *n = first; n != NULL; n = n->next) {
        if ((n->type == XML_TEXT_NODE || n->type == XML_CDATA_SECTION_NODE) && n->content != NULL) {
            const char *part = (const char *)n->content;

            (void)snprintf(out.text + len, sizeof out.text - len, "%s",
                           part + (len == 0 ? strspn(part, " \t\r\n") : 0));
            len += strlen(out.text + len);
        }
    }
    while (len > 0 && strchr(" \t\r\n", out.text[len - 1]) != NULL) {
        out.text[--len] = '\0';
    }
    return out;
}

struct ovf_text ovf_attribute(const xmlNode *element, const char *name)
{
    for (const xmlAttr *a = element != NULL ? element->properties : NULL; a != NULL; a = a->next) {
        if (ovf_equals((const char *)a->name, name)) {
            return text_of(a->children);
        }
    }
    return text_of(NULL);
}

/* OVF 0.9 writes <Section xsi:type="ovf:DiskSection_Type"> for <DiskSection>, and <Content> likewise. */
bool ovf_is_element(const xmlNode *n, const char *name)
{
    char type[64];

    if (n->type != XML_ELEMENT_NODE) {
        return false;
    }
    if (!ovf_equals((const char *)n->name, "Section") && !ovf_equals((const char *)n->name, "Content")) {
        return ovf_equals((const char *)n->name, name);
    }
    (void)snprintf(type, sizeof type, "%s_Type", name);
    return strcasestr(ovf_attribute(n, "type").text, type) != NULL;
}

const xmlNode *ovf_seek(const xmlNode *n, const char *name)
{
    while (n != NULL && !ovf_is_element(n, name)) {
        n = n->next;
    }
    return n;
}

const xmlNode *ovf_child(const xmlNode *parent, const char *name)
{
    return parent != NULL ? ovf_seek(parent->children, name) : NULL;
}

const xmlNode *ovf_child_with(const xmlNode *parent, const char *name, const char *key, const char *value)
{
    const xmlNode *n = ovf_child(parent, name);

    while (n != NULL && strcmp(ovf_attribute(n, key).text, value) != 0) {
        n = ovf_seek(n->next, name);
    }
    return n;
}

struct ovf_text ovf_field(const xmlNode *parent, const char *name)
{
    const xmlNode *n = ovf_child(parent, name);

    return text_of(n != NULL ? n->children : NULL);
}

unsigned ovf_number(struct ovf_text text)
{
    uint64_t number = 0;

    (void)foreign_parse_number(text.text, UINT16_MAX, &number);
    return (unsigned)number;
}

struct ovf_text ovf_setting(const xmlNode *parent, const char *key)
{
    const xmlNode *n = ovf_child_with(parent, "Config", "key", key);

    return ovf_attribute(n != NULL ? n : ovf_child_with(parent, "ExtraConfig", "key", key), "value");
}

bool ovf_is_true(struct ovf_text text)
{
    return ovf_equals(text.text, "true") || ovf_equals(text.text, "1");
}

void ovf_list_add(struct ovf_text *list, const char *name)
{
    const struct printable shown = printable(name);
    size_t len = strlen(list->text);

    if (len > 0 && list->text[len - 1] == '.') {
        return;
    }
    if (len + strlen(shown.text) > LIST_MAX) {
        (void)snprintf(list->text + len, sizeof list->text - len, ", ...");
    } else {
        (void)snprintf(list->text + len, sizeof list->text - len, "%s'%s'", len > 0 ? ", " : "", shown.text);
    }
}
