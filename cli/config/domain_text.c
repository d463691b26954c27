/*
 * domain_text.c - embeds a domain XML in a configuration file, and extracts it again, without changing its
 * meaning.
 */
#include "config/model.h"

#include <stdlib.h>
#include <string.h>

#include <libxml/tree.h>

#include "domain/admit.h"

#define X(text) ((const xmlChar *)(text))

#define ADDED_MAX 4096 /* bytes reserved for what `vm add` inserts, such as a UUID and MAC addresses */

/* Whether the element's text is only indentation between child elements. `in_foreign_namespace` means that
 * the element is in a non-libvirt XML namespace. There, whitespace without a line break might be significant,
 * so it does not count as indentation. */
static bool text_is_only_indentation(const xmlNode *element, bool in_foreign_namespace)
{
    bool elements = false;

    for (const xmlNode *n = element->children; n != NULL; n = n->next) {
        if (n->type == XML_CDATA_SECTION_NODE ||
            (n->type == XML_TEXT_NODE &&
             (!xmlIsBlankNode(n) || (in_foreign_namespace && xmlStrchr(n->content, '\n') == NULL)))) {
            return false;
        }
        elements = elements || n->type == XML_ELEMENT_NODE;
    }
    return elements && xmlNodeGetSpacePreserve(element) != 1;
}

/* NOLINTNEXTLINE(misc-no-recursion): libxml2 limits the depth of a document */
static void strip_indentation(xmlNode *element, bool in_foreign_namespace)
{
    in_foreign_namespace = in_foreign_namespace || element->ns != NULL;
    if (!text_is_only_indentation(element, in_foreign_namespace)) {
        if (element->children != NULL) { /* an empty text node stops libxml2 from indenting this element */
            (void)xmlAddChild(element, xmlNewDocText(element->doc, X("")));
        }
        return;
    }
    for (xmlNode *n = element->children, *next; n != NULL; n = next) {
        next = n->next;
        if (n->type == XML_TEXT_NODE) {
            xmlUnlinkNode(n);
            xmlFreeNode(n);
        } else if (n->type == XML_ELEMENT_NODE) {
            strip_indentation(n, in_foreign_namespace);
        }
    }
}

xmlNode *config_copy_domain(xmlNode *domain, xmlDoc *to)
{
    xmlNode *copy = xmlDocCopyNode(domain, to, 1);

    if (copy == NULL) {
        abort();
    }
    xmlSetNs(copy, NULL); /* `vm add` accepts <x:domain>, but the configuration schema does not */
    strip_indentation(copy, false);
    return copy;
}

/* ---- writing XML compactly, because libxml2's extra escaping can push a domain over the size limit ---- */

static void append_string(struct buf *b, const void *text)
{
    if (text != NULL) {
        buf_raw(b, text, strlen(text));
    }
}

/* `quote` is the quote character around an attribute value, or 0 for an element's text. */
static void append_xml_escaped_text(struct buf *b, const xmlChar *text, char quote)
{
    for (const xmlChar *at = text; at != NULL && *at != '\0'; at++) {
        bool ends_cdata = *at == '>' && b->len >= 2 && memcmp(b->data + b->len - 2, "]]", 2) == 0;

        if (*at == '&' || *at == '<') {
            append_string(b, *at == '&' ? "&amp;" : "&lt;");
        } else if (quote == 0 && ends_cdata) {
            append_string(b, "&gt;");
        } else if (*at == '\r' || (quote != 0 && (*at == (xmlChar)quote || *at == '\n' || *at == '\t'))) {
            append_string(b, cli_format("&#%d;", *at).text);
        } else {
            buf_u8(b, *at);
        }
    }
}

static void append_qualified_xml_name(struct buf *b, const char *leading_text, const xmlChar *prefix,
                                      const xmlChar *name)
{
    append_string(b, leading_text);
    append_string(b, prefix);
    append_string(b, prefix != NULL && name != NULL ? ":" : "");
    append_string(b, name);
}

static void append_quoted_attribute_value(struct buf *b, const xmlChar *value)
{
    int surplus = 0; /* how many more double quotes than single quotes the value contains */
    char quote;

    for (const xmlChar *at = value; at != NULL && *at != '\0'; at++) {
        surplus += (*at == '"') - (*at == '\'');
    }
    quote = surplus > 0 ? '\'' : '"';
    buf_u8(b, '=');
    buf_u8(b, (uint8_t)quote);
    append_xml_escaped_text(b, value, quote);
    buf_u8(b, (uint8_t)quote);
}

/* NOLINTNEXTLINE(misc-no-recursion): libxml2 limits the depth of a document */
static void append_serialized_xml_node(struct buf *b, const xmlNode *n)
{
    if (n->type == XML_TEXT_NODE) {
        append_xml_escaped_text(b, n->content, 0);
    } else if (n->type == XML_PI_NODE) {
        append_qualified_xml_name(b, "<?", NULL, n->name);
        append_qualified_xml_name(b, n->content != NULL ? " " : "", NULL, n->content);
        append_string(b, "?>");
    } else if (n->type != XML_ELEMENT_NODE) {
        append_qualified_xml_name(b, n->type == XML_COMMENT_NODE ? "<!--" : "<![CDATA[", NULL, n->content);
        append_string(b, n->type == XML_COMMENT_NODE ? "-->" : "]]>");
    } else {
        append_qualified_xml_name(b, "<", n->ns != NULL ? n->ns->prefix : NULL, n->name);
        for (const xmlNs *ns = n->nsDef; ns != NULL; ns = ns->next) {
            append_qualified_xml_name(b, " ", X("xmlns"), ns->prefix);
            append_quoted_attribute_value(b, ns->href);
        }
        for (const xmlAttr *a = n->properties; a != NULL; a = a->next) {
            append_qualified_xml_name(b, " ", a->ns != NULL ? a->ns->prefix : NULL, a->name);
            append_quoted_attribute_value(b, a->children != NULL ? a->children->content : NULL);
        }
        append_string(b, n->children != NULL ? ">" : "/");
        for (const xmlNode *child = n->children; child != NULL; child = child->next) {
            append_serialized_xml_node(b, child);
        }
        if (n->children != NULL) {
            append_qualified_xml_name(b, "</", n->ns != NULL ? n->ns->prefix : NULL, n->name);
        }
        append_string(b, ">");
    }
}

char *config_domain_text(xmlNode *domain)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    xmlDoc *doc = xmlNewDoc(X("1.0"));
    xmlChar *laid_out = NULL;
    char *text;
    int size = 0;

    if (doc == NULL) {
        abort();
    }
    (void)xmlDocSetRootElement(doc, xmlDocCopyNode(domain, doc, 1));
    xmlDocDumpMemoryEnc(doc, &laid_out, &size, "UTF-8");
    if (size > ADMIT_XML_MAX - ADDED_MAX) {
        strip_indentation(xmlDocGetRootElement(doc), false);
        append_serialized_xml_node(&b, xmlDocGetRootElement(doc));
    } else {
        append_string(&b, laid_out);
    }
    text = b.len > 0 && !b.failed ? strndup((const char *)b.data, b.len) : NULL;
    xmlFree(laid_out);
    xmlFreeDoc(doc);
    if (text == NULL) {
        abort();
    }
    return text;
}
