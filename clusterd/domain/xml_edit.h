/*
 * xml_edit.h - edits an XML text while preserving every other byte, including its formatting.
 *
 * The text must be well-formed and parsed into a tree, whose elements identify the places to edit. Edits
 * are queued and then applied together by xml_edit_apply(). They must not overlap.
 */
#ifndef CLUSTERD_DOMAIN_XML_EDIT_H
#define CLUSTERD_DOMAIN_XML_EDIT_H

#include <libxml/tree.h>
#include <stddef.h>

#include "common/buf.h"

/* An element's byte offsets: the start tag is at [begin, inner), and the end tag at [close, end). Without
 * an end tag, inner = close = end. */
struct xml_place {
    size_t begin, inner, close, end;
};

struct xml_edit {
    const char *text; /* borrowed */
    size_t len;
    struct xml_place *place; /* owned; one per element, in document order */
    size_t places;
    struct xml_change {
        size_t from, to; /* the byte range to replace */
        struct buf with; /* owned */
    } * change;          /* owned; sorted by position */
    size_t changes;
    bool failed; /* out of memory, or the text does not match the tree */
};

/* Initialises e for this text. On failure, sets e->failed; xml_edit_fini() is needed in any case. */
void xml_edit_init(struct xml_edit *e, const char *text, size_t len);
void xml_edit_fini(struct xml_edit *e);

/* Replaces the element with a copy of `replacement`, which may belong to another document. */
void xml_edit_replace(struct xml_edit *e, const xmlNode *element, const xmlNode *replacement);
/* Removes the element and the white space before it. */
void xml_edit_remove(struct xml_edit *e, const xmlNode *element);
/* Appends a copy of `child` after the parent's last child. */
void xml_edit_append(struct xml_edit *e, const xmlNode *parent, const xmlNode *child);
/* Inserts a copy of `new_element` after the element. */
void xml_edit_insert_after(struct xml_edit *e, const xmlNode *element, const xmlNode *new_element);
/* Sets an attribute, adding it if necessary. A NULL value removes the attribute. */
void xml_edit_set_attribute(struct xml_edit *e, const xmlNode *element, const char *name, const char *value);
/* Sets the text of an element that has no child elements. */
void xml_edit_set_content(struct xml_edit *e, const xmlNode *element, const char *text);

/* Applies the edits and returns the new text, which the caller frees. Returns NULL if an edit failed or
 * memory ran out. */
char *xml_edit_apply(struct xml_edit *e);

/* Returns the root's child <qemu:NAME>, after adding it if necessary. Its children inherit the namespace. */
xmlNode *xml_qemu_element(xmlNode *root, const char *name);
/* Removes an element from its tree, along with its indentation, and frees it. */
void xml_remove_element(xmlNode *n);
/* Like xml_remove_element(), for the first child with this name, if there is one. */
void xml_remove_first_child_named(xmlNode *n, const char *name);
/* Returns the position after the markup (tag, comment, …) that starts at p, or NULL if it is unterminated
 * or a DOCTYPE. Updates *depth, the number of open elements. */
const char *xml_skip_markup(const char *p, const char *end, unsigned *depth);

#endif
