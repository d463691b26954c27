/*
 * xml_scan.h - reads the elements, attributes and texts of XML that libxml2 has already accepted.
 *
 * The core needs a few facts from stored definitions, on which all nodes must agree whatever their version of
 * libxml2 (S5). Comments and processing instructions are skipped. Entities are not expanded. Malformed text
 * is safe to scan, but its items are meaningless.
 */
#ifndef CLUSTERD_COMMON_XML_SCAN_H
#define CLUSTERD_COMMON_XML_SCAN_H

#include <stddef.h>

/* Initialize `at` with the document, and the rest with zeros. */
struct xml_scan {
    const char *at;
    /* The current item: "/domain/cpu" for an element or its text, "/domain/cpu@mode" for an attribute. */
    char path[256];
    const char *value; /* not terminated; empty for an element */
    size_t length;
    bool in_tag;
    unsigned skipped; /* open elements that do not fit into `path`, and yield no items */
};

/* Advances to the next item. Returns false at the end. */
bool xml_scan_next(struct xml_scan *scan);
/* Whether the document has an item with this path and, unless it is NULL, this value. */
bool xml_scan_has(const char *xml, const char *path, const char *value);

#endif
