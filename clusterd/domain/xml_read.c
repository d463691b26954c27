#include "domain/xml_read.h"

#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <libxml/parser.h>
#include <libxml/parserInternals.h>

#include "common/rc.h"

xmlChar *xml_value_at_path(const xmlNode *n, const char *path)
{
    char name[32];

    while (*path != '\0' && *path != '@' && n != NULL) {
        size_t len = strcspn(path, "/@");

        (void)snprintf(name, sizeof name, "%.*s", (int)len, path);
        n = xml_child(n, name, false);
        path += len + (path[len] == '/');
    }
    if (n == NULL) {
        return NULL;
    }
    return *path == '@' ? xmlGetNoNsProp(n, (const xmlChar *)path + 1) : xmlNodeGetContent(n);
}

bool xml_is_named(const xmlNode *n, const char *name)
{
    return n->type == XML_ELEMENT_NODE && xmlStrEqual(n->name, (const xmlChar *)name);
}

bool xml_value_is(const xmlNode *n, const char *path, const char *value)
{
    AUTO_XML_TEXT xmlChar *found = xml_value_at_path(n, path);

    return xmlStrEqual(found, (const xmlChar *)value);
}

void xml_printable(char *text)
{
    for (; *text != '\0'; text++) {
        if ((unsigned char)*text < 0x20 || *text == 0x7f) {
            *text = '?';
        }
    }
}

xmlNode *xml_child(const xmlNode *parent, const char *name, bool plain)
{
    for (xmlNode *n = parent ? parent->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && (n->ns == NULL || !plain) &&
            xmlStrEqual(n->name, (const xmlChar *)name)) {
            return n;
        }
    }
    return NULL;
}

/* A DTD can only be an attack or a mistake: the parser is stopped where one begins. */
static void stop_at_dtd(void *ctx, const xmlChar *name, const xmlChar *external, const xmlChar *system)
{
    xmlParserCtxt *ctxt = ctx;

    (void)name;
    (void)external;
    (void)system;
    ((struct xml_fault *)ctxt->_private)->doctype = true;
    xmlStopParser(ctxt);
}

/* XML_PARSE_NOERROR does not cover validity errors, such as a duplicate xml:id. */
static void ignore_error(void *ctx, const xmlError *e)
{
    (void)ctx, (void)e;
}

struct unread {
    const char *text;
    size_t len;
};

static int read_piece(void *ctx, char *buffer, int size)
{
    struct unread *u = ctx;
    size_t n = u->len < (size_t)size ? u->len : (size_t)size;

    memcpy(buffer, u->text, n);
    u->text += n;
    u->len -= n;
    return (int)n;
}

xmlDoc *xml_tree(const char *text, size_t len, const char *encoding, struct xml_fault *fault)
{
    const int options = XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_BIG_LINES;
    xmlParserCtxt *ctxt = xmlNewParserCtxt();
    const xmlError *e;
    xmlDoc *doc;

    *fault = (struct xml_fault){.rc = RC_NO_MEMORY};
    if (ctxt == NULL) {
        return NULL;
    }
    ctxt->_private = fault;
    ctxt->sax->internalSubset = stop_at_dtd;
    ctxt->sax->serror = (xmlStructuredErrorFunc)ignore_error; /* const only since libxml2 2.12 */
    /* libxml2 2.9 may refuse a buffer above 10 MB, and XML_PARSE_HUGE would also lift the limit on depth. */
    doc = len < XML_MAX_LOOKUP_LIMIT / 2
              ? xmlCtxtReadMemory(ctxt, text, (int)len, NULL, encoding, options)
              : xmlCtxtReadIO(ctxt, read_piece, NULL, &(struct unread){text, len}, NULL, encoding, options);
    if (doc == NULL || fault->doctype || xmlDocGetRootElement(doc) == NULL) {
        e = xmlCtxtGetLastError(ctxt);
        fault->rc = RC_BAD_INPUT;
        fault->line = e ? e->line : 0;
        (void)snprintf(fault->msg, sizeof fault->msg, "%s", e && e->message ? e->message : "");
        xmlFreeDoc(doc);
        doc = NULL;
    }
    xmlFreeParserCtxt(ctxt);
    return doc;
}

static void say(const struct xml_fault *fault, const char *what, struct err *err)
{
    char msg[160];

    if (fault->rc == RC_NO_MEMORY) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
    } else if (fault->doctype) {
        (void)err_set(err, RC_BAD_INPUT, "the %s contains a DOCTYPE declaration, which is not allowed", what);
        err_hint(err, "remove the DOCTYPE declaration");
    } else {
        (void)snprintf(msg, sizeof msg, "%.159s", fault->msg[0] ? fault->msg : "unknown parse error");
        msg[strcspn(msg, "\r\n")] = '\0';
        xml_printable(msg);
        (void)err_set(err, RC_BAD_INPUT, "the %s is malformed: line %d: %s", what, fault->line, msg);
        err_hint(err, "to locate the error, run: xmllint --noout FILE");
    }
}

xmlDoc *xml_read(const char *text, size_t len, const char *what, struct err *err)
{
    struct xml_fault fault;
    xmlDoc *doc;

    if (len == 0 || len > INT_MAX || memchr(text, '\0', len) != NULL) {
        (void)err_set(err, RC_BAD_INPUT, len == 0 ? "the %s is empty" : "the %s contains a NUL byte", what);
        err_hint(err, "%s", len == 0 ? "" : "save the file as UTF-8");
        return NULL;
    }
    doc = xml_tree(text, len, "UTF-8", &fault);
    if (doc == NULL) {
        say(&fault, what, err);
    }
    return doc;
}

/* ---- other encodings ---- */

/* The value of encoding="…" in the XML declaration, with its quotes, the word and the blanks before; NULL:
 * there is none.
 */
static char *declared(const char *text, size_t *len, char name[32])
{
    char *end = g_str_has_prefix(text, "<?xml") ? strstr(text, "?>") : NULL;
    char *at = end ? strstr(text, "encoding") : NULL, *value, *behind;

    if (at == NULL || at > end || (value = strpbrk(at, "'\"")) == NULL || value > end ||
        (behind = strchr(value + 1, *value)) == NULL || behind > end || behind - value > 31) {
        return NULL;
    }
    (void)snprintf(name, 32, "%.*s", (int)(behind - value - 1), value + 1);
    while (strchr(" \t\r\n", at[-1]) != NULL) {
        at--;
    }
    *len = (size_t)(behind + 1 - at);
    return at;
}

static size_t mark_length(const char *utf8)
{
    return g_str_has_prefix(utf8, "\ufeff") ? strlen("\ufeff") : 0;
}

const char *xml_utf16_name(const char *text, size_t len)
{
    xmlCharEncoding found = xmlDetectCharEncoding((const unsigned char *)text, (int)MIN(len, 4));

    return found == XML_CHAR_ENCODING_UTF16LE   ? "UTF-16LE"
           : found == XML_CHAR_ENCODING_UTF16BE ? "UTF-16BE"
                                                : NULL;
}

char *xml_to_utf8(const char *text, size_t *len)
{
    char name[32] = "", *out, *at;
    const char *from = xml_utf16_name(text, *len);
    size_t n;

    if (from == NULL) {
        if (memchr(text, '\0', *len) != NULL || declared(text + mark_length(text), &n, name) == NULL ||
            strcasecmp(name, "UTF-8") == 0) {
            return NULL;
        }
        /* Editors save a file as UTF-8 without updating its declaration, which libvirt would believe. */
        from = mark_length(text) > 0 || g_utf8_validate(text, -1, NULL) ? "UTF-8" : name;
    }
    out = g_convert(text, (gssize)*len, "UTF-8", from, NULL, &n, NULL);
    if (out == NULL) {
        return NULL;
    }
    *len = n - mark_length(out);
    memmove(out, out + mark_length(out), *len + 1);
    at = declared(out, &n, name);
    if (at != NULL) {
        memmove(at, at + n, *len - (size_t)(at + n - out) + 1);
        *len -= n;
    }
    return out;
}
