/*
 * xml_read.h - an untrusted XML text as a tree: without network, entities, DTDs; bounded by the caller.
 */
#ifndef CLUSTERD_DOMAIN_XML_READ_H
#define CLUSTERD_DOMAIN_XML_READ_H

#include "common/cleanup.h"
#include "common/err.h"

#include <libxml/tree.h>
#include <stddef.h>

DEFINE_CLEANUP(cleanup_xml_text, xmlChar *, xmlFree)
DEFINE_CLEANUP(cleanup_xml_doc, xmlDoc *, xmlFreeDoc)
#define AUTO_XML_TEXT CLEANUP(cleanup_xml_text)
#define AUTO_XML_DOC  CLEANUP(cleanup_xml_doc)

/* Why a text is no tree. */
struct xml_fault {
    int rc;        /* RC_BAD_INPUT or RC_NO_MEMORY */
    bool doctype;  /* it has a DOCTYPE; else it is malformed */
    int line;      /* 0: not known */
    char msg[201]; /* libxml2's words, which may end with a line's end; "": it has none */
};

/* The document (owned by the caller), or NULL and *fault. encoding: that of the text, whatever it declares
 * itself; NULL: the one that it declares. */
xmlDoc *xml_tree(const char *text, size_t len, const char *encoding, struct xml_fault *fault);

/* The same of a text in UTF-8, with the fault in words: RC_BAD_INPUT, RC_NO_MEMORY. `what` names the text:
 * "domain XML". */
xmlDoc *xml_read(const char *text, size_t len, const char *what, struct err *err);

/* The same text in UTF-8 (owned by the caller, with a NUL behind it) where it is in another encoding, which a
 * byte order mark or its XML declaration says; the declaration then names none. NULL: it is in UTF-8 and
 * declares nothing else, or nothing says what it is in. */
char *xml_to_utf8(const char *text, size_t *len);
/* Returns "UTF-16LE" or "UTF-16BE" if libxml2 finds that byte order mark or XML declaration, or NULL. */
const char *xml_utf16_name(const char *text, size_t len);

/* The first child element of that name; NULL: there is none, or no parent. plain: only one that is in no
 * namespace. */
xmlNode *xml_child(const xmlNode *parent, const char *name, bool plain);
bool xml_is_named(const xmlNode *n, const char *name);

/* Returns the value at a path below n, such as "source/address@bus", "@type" or "serial", or NULL. The caller
 * owns it. n may be NULL. */
xmlChar *xml_value_at_path(const xmlNode *n, const char *path);
bool xml_value_is(const xmlNode *n, const char *path, const char *value);

/* Replaces control characters, which would garble a terminal or a log line. */
void xml_printable(char *text);

#endif
