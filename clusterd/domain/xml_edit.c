#include "domain/xml_edit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "domain/xml_read.h"

#define BLANKS  " \t\r\n"
#define X(text) ((const xmlChar *)(text))

/* ---- locating the elements in the text ---- */

static bool starts_with_markup(const char *p, const char *end, const char *prefix)
{
    return (size_t)(end - p) >= strlen(prefix) && memcmp(p, prefix, strlen(prefix)) == 0;
}

/* Returns the position after the next occurrence of `terminator`, or NULL. */
static const char *skip_past(const char *p, const char *end, const char *terminator)
{
    const char *found = memmem(p, (size_t)(end - p), terminator, strlen(terminator));

    return found ? found + strlen(terminator) : NULL;
}

/* Returns the position after a tag, whose attribute values may contain '>'. Returns NULL if the tag is
 * unterminated. */
static const char *skip_tag(const char *p, const char *end)
{
    char quote = '\0';

    for (; p < end; p++) {
        if (quote != '\0') {
            quote = *p == quote ? '\0' : quote;
        } else if (*p == '\'' || *p == '"') {
            quote = *p;
        } else if (*p == '>') {
            return p + 1;
        }
    }
    return NULL;
}

const char *xml_skip_markup(const char *p, const char *end, unsigned *depth)
{
    if (starts_with_markup(p, end, "<!--")) {
        return skip_past(p + 4, end, "-->");
    }
    if (starts_with_markup(p, end, "<![CDATA[")) {
        return skip_past(p, end, "]]>");
    }
    if (starts_with_markup(p, end, "<?")) {
        return skip_past(p, end, "?>");
    }
    if (starts_with_markup(p, end, "<!")) {
        return NULL;
    }
    if (starts_with_markup(p, end, "</")) {
        *depth -= *depth > 0;
        return skip_past(p, end, ">");
    }
    p = skip_tag(p, end);
    *depth += p != NULL && p[-2] != '/';
    return p;
}

/* Grows an array of n items to hold one more. Returns the array, or NULL if out of memory. */
static void *grow_array(struct xml_edit *e, void *items, size_t n, size_t size)
{
    void *more = (n & (n - 1)) != 0 ? items : realloc(items, (n > 0 ? 2 * n : 1) * size);

    e->failed |= more == NULL;
    return more;
}

static void record_start_tag_position(struct xml_edit *e, size_t tag_begin, size_t tag_end)
{
    struct xml_place *all = grow_array(e, e->place, e->places, sizeof *all);

    if (all != NULL) {
        e->place = all;
        all[e->places++] = (struct xml_place){tag_begin, tag_end, 0, 0};
    }
}

/* Records the end tag at [close, end) for the innermost open element. */
static void record_end_tag_position(struct xml_edit *e, size_t tag_begin, size_t tag_end)
{
    for (size_t i = e->places; i-- > 0;) {
        if (e->place[i].end == 0) {
            e->place[i].close = tag_begin;
            e->place[i].end = tag_end;
            return;
        }
    }
    e->failed = true;
}

void xml_edit_init(struct xml_edit *e, const char *text, size_t len)
{
    const char *end = text + len, *p = memchr(text, '<', len), *next;
    unsigned depth = 0, was;

    *e = (struct xml_edit){.text = text, .len = len};
    for (; p != NULL && !e->failed; p = memchr(next, '<', (size_t)(end - next))) {
        was = depth;
        next = xml_skip_markup(p, end, &depth);
        if (next == NULL) {
            e->failed = true;
            return;
        }
        if (starts_with_markup(p, end, "</")) {
            record_end_tag_position(e, (size_t)(p - text), (size_t)(next - text));
        } else if (p[1] != '!' && p[1] != '?') {
            record_start_tag_position(e, (size_t)(p - text), (size_t)(next - text));
            if (depth == was && !e->failed) {
                record_end_tag_position(e, (size_t)(next - text), (size_t)(next - text));
            }
        }
    }
}

void xml_edit_fini(struct xml_edit *e)
{
    for (size_t i = 0; i < e->changes; i++) {
        buf_fini(&e->change[i].with);
    }
    free(e->change);
    free(e->place);
    *e = (struct xml_edit){.text = NULL};
}

/* Returns the next element in document order, or NULL. */
static const xmlNode *next_element(const xmlNode *n)
{
    const xmlNode *next = n->type == XML_ELEMENT_NODE ? n->children : NULL;

    while (next == NULL && n != NULL) {
        next = n->next;
        n = n->parent;
        n = n != NULL && n->type == XML_ELEMENT_NODE ? n : NULL;
    }
    return next == NULL || next->type == XML_ELEMENT_NODE ? next : next_element(next);
}

/* Returns the element's position in the text. If the tree does not match the text, returns NULL and sets
 * e->failed. */
static const struct xml_place *find_element_text_position(struct xml_edit *e, const xmlNode *element)
{
    size_t i = 0;

    for (const xmlNode *n = xmlDocGetRootElement(element->doc); n != NULL; n = next_element(n), i++) {
        if (n == element && i < e->places) {
            return &e->place[i];
        }
    }
    e->failed = true;
    return NULL;
}

/* ---- writing elements in libvirt's style ---- */

static void append_string(struct buf *b, const char *text)
{
    buf_raw(b, text, strlen(text));
}

/* Writes escaped text. Non-ASCII characters become numeric references, so that the document's encoding
 * does not matter. */
static void append_escaped_text(struct buf *b, const char *text)
{
    while (*text != '\0') {
        int len = 4, c = xmlGetUTF8Char(X(text), &len);
        char number[16];

        if (c < 0) {
            return; /* invalid UTF-8, which libxml2 never produces */
        }
        if (strchr("<>&'\"", c) != NULL || c > '~' || (c < ' ' && c != '\n')) {
            (void)snprintf(number, sizeof number, "&#%d;", c);
            append_string(b, c == '<' ? "&lt;" : c == '>' ? "&gt;" : c == '&' ? "&amp;" : number);
        } else {
            buf_raw(b, text, 1);
        }
        text += len;
    }
}

static void put_name(struct buf *b, const xmlChar *prefix, const xmlChar *name)
{
    if (prefix != NULL) {
        append_string(b, (const char *)prefix);
        append_string(b, ":");
    }
    append_string(b, (const char *)name);
}

static void put_attribute(struct buf *b, const xmlChar *prefix, const xmlChar *name, const xmlChar *value)
{
    append_string(b, " ");
    put_name(b, prefix, name);
    append_string(b, "='");
    append_escaped_text(b, value != NULL ? (const char *)value : "");
    append_string(b, "'");
}

static const xmlChar *prefix_of(const xmlNs *ns)
{
    return ns != NULL ? ns->prefix : NULL;
}

static void put_element(struct buf *b, const xmlNode *n, unsigned max_depth)
{
    append_string(b, "<");
    put_name(b, prefix_of(n->ns), n->name);
    for (const xmlNs *ns = n->nsDef; ns != NULL; ns = ns->next) {
        put_attribute(b, ns->prefix != NULL ? X("xmlns") : NULL, ns->prefix != NULL ? ns->prefix : X("xmlns"),
                      ns->href);
    }
    for (const xmlAttr *a = n->properties; a != NULL; a = a->next) {
        AUTO_XML_TEXT xmlChar *value = xmlNodeListGetString(n->doc, a->children, 1);

        put_attribute(b, prefix_of(a->ns), a->name, value);
    }
    if (n->children == NULL || max_depth == 0) {
        append_string(b, "/>");
        return;
    }
    append_string(b, ">");
    for (const xmlNode *c = n->children; c != NULL; c = c->next) {
        if (c->type == XML_ELEMENT_NODE) {
            put_element(b, c, max_depth - 1);
        } else if (c->type == XML_TEXT_NODE || c->type == XML_CDATA_SECTION_NODE) {
            append_escaped_text(b, c->content ? (const char *)c->content : "");
        }
    }
    append_string(b, "</");
    put_name(b, prefix_of(n->ns), n->name);
    append_string(b, ">");
}

/* ---- queuing and applying edits ---- */

/* Queues a replacement of the text at [from, to), and returns the buffer for the new text. If out of
 * memory, returns NULL and sets e->failed. */
static struct buf *queue_replacement(struct xml_edit *e, size_t from, size_t to)
{
    struct xml_change *all = grow_array(e, e->change, e->changes, sizeof *all);
    size_t i = e->changes;

    if (all == NULL) {
        return NULL;
    }
    e->change = all;
    for (; i > 0 && all[i - 1].from > from; i--) {
        all[i] = all[i - 1];
    }
    e->changes++;
    all[i] = (struct xml_change){from, to, BUF_INIT};
    return &all[i].with;
}

#define DEPTH_MAX 64 /* deepest nesting that is copied */

void xml_edit_replace(struct xml_edit *e, const xmlNode *element, const xmlNode *replacement)
{
    const struct xml_place *at = find_element_text_position(e, element);
    struct buf *b = at ? queue_replacement(e, at->begin, at->end) : NULL;

    if (b != NULL) {
        put_element(b, replacement, DEPTH_MAX);
    }
}

/* Returns the offset at which the white space before `offset` begins. */
static size_t whitespace_start(const struct xml_edit *e, size_t offset)
{
    while (offset > 0 && strchr(BLANKS, e->text[offset - 1]) != NULL) {
        offset--;
    }
    return offset;
}

void xml_edit_remove(struct xml_edit *e, const xmlNode *element)
{
    const struct xml_place *at = find_element_text_position(e, element);

    if (at != NULL) {
        (void)queue_replacement(e, whitespace_start(e, at->begin), at->end);
    }
}

/* Returns the text that replaces the "/>" at `from`, ready for another child and then the end tag. */
static struct buf *expand_empty_element(struct xml_edit *e, const xmlNode *element, size_t from)
{
    struct buf *b;

    for (size_t i = 0; i < e->changes; i++) {
        b = &e->change[i].with;
        if (e->change[i].from == from && e->change[i].to == from + 2 && !b->failed) {
            b->len -= strlen("</>") + strlen((const char *)element->name);
            return b;
        }
    }
    b = queue_replacement(e, from, from + 2);
    if (b != NULL) {
        append_string(b, ">");
    }
    return b;
}

void xml_edit_append(struct xml_edit *e, const xmlNode *parent, const xmlNode *child)
{
    const struct xml_place *at = find_element_text_position(e, parent), *first;
    bool open = at != NULL && at->close != at->end; /* the parent has an end tag */
    size_t from = at == NULL ? 0 : open ? whitespace_start(e, at->close) : at->end - 2, blanks;
    struct buf *b;

    if (at == NULL) {
        return;
    }
    b = open ? queue_replacement(e, from, from) : expand_empty_element(e, parent, from);
    if (b == NULL) {
        return;
    }
    first = at + 1; /* the parent's first child, if it has one; its indentation is copied */
    if (first < e->place + e->places && first->begin < at->close) {
        blanks = whitespace_start(e, first->begin);
        buf_raw(b, e->text + blanks, first->begin - blanks);
    }
    put_element(b, child, DEPTH_MAX);
    if (!open) {
        append_string(b, "</");
        append_string(b, (const char *)parent->name);
        append_string(b, ">");
    }
}

void xml_edit_insert_after(struct xml_edit *e, const xmlNode *element, const xmlNode *new_element)
{
    const struct xml_place *at = find_element_text_position(e, element);
    size_t blanks = at ? whitespace_start(e, at->begin) : 0;
    struct buf *b = at ? queue_replacement(e, at->end, at->end) : NULL;

    if (b != NULL) {
        buf_raw(b, e->text + blanks, at->begin - blanks);
        put_element(b, new_element, DEPTH_MAX);
    }
}

/* Finds an attribute in the start tag at [*from, *to), and narrows that range to the attribute and the
 * white space before it. */
static bool narrow_range_to_attribute(const char *text, size_t *from, size_t *to, const char *name)
{
    size_t at = *from + strcspn(text + *from, BLANKS "/>"), end = *to;

    while (at < end) {
        size_t word = at + strspn(text + at, BLANKS), len = strcspn(text + word, BLANKS "=/>");
        size_t value = word + len + strcspn(text + word + len, "'\">");

        if (value >= end || text[value] == '>') {
            return false;
        }
        *from = at;
        at = value + 1 + strcspn(text + value + 1, text[value] == '"' ? "\"" : "'") + 1;
        if (len == strlen(name) && memcmp(text + word, name, len) == 0) {
            *to = at;
            return true;
        }
    }
    return false;
}

void xml_edit_set_attribute(struct xml_edit *e, const xmlNode *element, const char *name, const char *value)
{
    const struct xml_place *at = find_element_text_position(e, element);
    size_t from, to;
    struct buf *b;
    bool found;

    if (at == NULL) {
        return;
    }
    from = at->begin;
    to = at->inner;
    found = narrow_range_to_attribute(e->text, &from, &to, name);
    if (!found) {
        from = to = whitespace_start(e, at->inner - (e->text[at->inner - 2] == '/' ? 2 : 1));
    }
    b = found || value != NULL ? queue_replacement(e, from, to) : NULL;
    if (b != NULL && value != NULL) {
        put_attribute(b, NULL, X(name), X(value));
    }
}

void xml_edit_set_content(struct xml_edit *e, const xmlNode *element, const char *text)
{
    const struct xml_place *at = find_element_text_position(e, element);
    struct buf *b = at && at->close != at->end ? queue_replacement(e, at->inner, at->close) : NULL;

    if (b != NULL) {
        append_escaped_text(b, text);
    }
}

char *xml_edit_apply(struct xml_edit *e)
{
    struct buf b = BUF_INIT;
    size_t at = 0;

    for (size_t i = 0; i < e->changes; i++) {
        const struct xml_change *c = &e->change[i];

        if (c->from < at) {
            continue; /* skip an edit inside a range that an earlier edit replaced */
        }
        buf_raw(&b, e->text + at, c->from - at);
        buf_raw(&b, c->with.data, c->with.len);
        e->failed |= c->with.failed;
        at = c->to;
    }
    buf_raw(&b, e->text + at, e->len - at);
    buf_u8(&b, 0);
    if (b.failed || e->failed) {
        buf_fini(&b);
        return NULL;
    }
    return (char *)b.data;
}

void xml_remove_element(xmlNode *n)
{
    xmlNode *before = n->prev;

    if (before != NULL && n->next != NULL && xmlIsBlankNode(before) && xmlIsBlankNode(n->next)) {
        xmlUnlinkNode(before);
        xmlFreeNode(before);
    }
    xmlUnlinkNode(n);
    xmlFreeNode(n);
}

void xml_remove_first_child_named(xmlNode *n, const char *name)
{
    xmlNode *child = xml_child(n, name, true);

    if (child != NULL) {
        xml_remove_element(child);
    }
}

xmlNode *xml_qemu_element(xmlNode *root, const char *name)
{
    static const char uri[] = "http://libvirt.org/schemas/domain/qemu/1.0";
    xmlNode *existing = xml_child(root, name, false);
    xmlNs *qemu = xmlSearchNsByHref(root->doc, root, X(uri));

    if (existing != NULL) {
        return existing;
    }
    return xmlNewChild(root, qemu != NULL ? qemu : xmlNewNs(root, X(uri), X("qemu")), X(name), NULL);
}
