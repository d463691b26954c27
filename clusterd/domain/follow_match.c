/*
 * follow_match.c - decides whether a part of a definition means the same as a part of the running VM's XML.
 * libvirt reorders elements, converts units and fills in defaults.
 */
#include "domain/follow_impl.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "domain/number_set.h"
#include "domain/size.h"
#include "domain/xml_read.h"

#define X(text)      ((const xmlChar *)(text))
#define BLANKS       " \t\r\n"
#define HEX_DIGITS   "0123456789abcdefABCDEF"
#define KIB          1024
#define MODULE_ALIGN 2048 /* KiB; libvirt rounds memory modules up */

/* ---- values ---- */

/* Trims the text in place. NULL counts as empty. */
static const char *trimmed(xmlChar *text)
{
    char *begin;
    size_t len;

    if (text == NULL) {
        return "";
    }
    begin = (char *)text + strspn((const char *)text, BLANKS);
    len = strlen(begin);
    while (len > 0 && strchr(BLANKS, begin[len - 1]) != NULL) {
        begin[--len] = '\0';
    }
    return begin;
}

static bool are_same_number(const char *a, const char *b, int base)
{
    char *a_end, *b_end;

    return *a != '\0' && *b != '\0' && strtoull(a, &a_end, base) == strtoull(b, &b_end, base) &&
           *a_end == '\0' && *b_end == '\0';
}

static bool are_same_uuid(const char *a, const char *b)
{
    char x[40], y[40];

    return domain_uuid(a, x) && domain_uuid(b, y) && strcmp(x, y) == 0;
}

static bool are_same_number_set(const char *a, const char *b)
{
    struct number_set x, y;

    return number_set_parse(a, &x) && number_set_parse(b, &y) && memcmp(&x, &y, sizeof x) == 0;
}

static bool values_are_equal(const struct follow_context *c, const xmlChar *name, const char *defined,
                             const char *live)
{
    if (strcmp(defined, live) == 0) {
        return true;
    }
    if (xmlStrEqual(name, X("cpuset")) || xmlStrEqual(name, X("nodeset")) ||
        xmlStrEqual(name, X("nodemask"))) {
        return are_same_number_set(defined, live);
    }
    if (defined[0] == '/' && live[0] == '/') { /* an adopted VM uses the volume's source path */
        return c->f->same != NULL && c->f->same(defined, live);
    }
    if (strcasecmp(defined, live) == 0 &&
        (xmlStrEqual(name, X("type")) || live[strspn(live, HEX_DIGITS ":")] == '\0')) {
        return true;
    }
    return are_same_number(defined, live, 10) || are_same_number(defined, live, 0) ||
           are_same_uuid(defined, live);
}

static uint64_t size_kib(const xmlNode *n, const char *number)
{
    AUTO_XML_TEXT xmlChar *unit = follow_get_attribute(n, "unit");
    const uint64_t kib = (strtoull(number, NULL, 10) * size_bytes_per_unit(trimmed(unit)) + KIB - 1) / KIB;

    return xml_is_named(n, "size") ? (kib + MODULE_ALIGN - 1) / MODULE_ALIGN * MODULE_ALIGN : kib;
}

static bool has_child_elements(const xmlNode *n)
{
    return xmlFirstElementChild((xmlNode *)(uintptr_t)n) != NULL;
}

static xmlChar *own_text(const xmlNode *n)
{
    return has_child_elements(n) ? NULL : xmlNodeGetContent(n);
}

bool follow_text_differs(const struct follow_context *c, const xmlNode *defined, const xmlNode *live)
{
    AUTO_XML_TEXT xmlChar *a = own_text(defined);
    AUTO_XML_TEXT xmlChar *b = own_text(live);
    const char *defined_text = trimmed(a), *live_text = trimmed(b);

    if (*defined_text == '\0' && follow_is_marked(live, MARK_FILLED_IN)) {
        return false;
    }
    if (*live_text == '\0') {
        return *defined_text != '\0' && follow_is_marked(defined, MARK_REMOVABLE);
    }
    if (xmlHasProp(live, X("unit")) != NULL) {
        return size_kib(defined, defined_text) != size_kib(live, live_text);
    }
    return !values_are_equal(c, live->name, defined_text, live_text);
}

bool follow_attribute_differs(const struct follow_context *c, const xmlNode *defined, const xmlNode *live,
                              const xmlChar *name)
{
    const xmlAttr *a = xmlHasProp(defined, name), *b = xmlHasProp(live, name);
    AUTO_XML_TEXT xmlChar *defined_value = xmlGetProp(defined, name);
    AUTO_XML_TEXT xmlChar *live_value = xmlGetProp(live, name);

    if (follow_is_marked(a, MARK_NOT_COMPARED) || follow_is_marked(b, MARK_NOT_COMPARED)) {
        return false;
    }
    if (b == NULL) {
        return follow_is_marked(a, MARK_REMOVABLE) && !follow_is_marked(a, MARK_DEFAULT);
    }
    if (a == NULL || xmlStrEqual(defined_value, X("default")) || xmlStrEqual(defined_value, X("auto"))) {
        return !follow_is_marked(b, MARK_DEFAULT | MARK_FILLED_IN) && !xmlStrEqual(defined_value, live_value);
    }
    return !values_are_equal(c, name, trimmed(defined_value), trimmed(live_value));
}

/* ---- elements ---- */

/* Whether omitting the element means the same, given that nodes with one of `marks` say nothing. */
static bool says_nothing(const xmlNode *n, enum follow_mark marks)
{
    AUTO_XML_TEXT xmlChar *text = own_text(n);

    if (follow_is_marked(n, marks)) {
        return true;
    }
    if (follow_is_marked(n, MARK_SIGNIFICANT) ||
        (*trimmed(text) != '\0' && strcmp(trimmed(text), "0") != 0)) {
        return false;
    }
    for (const xmlAttr *a = n->properties; a != NULL; a = a->next) {
        if (!follow_is_marked(a, marks)) {
            return false;
        }
    }
    for (const xmlNode *child = n->children; child != NULL; child = child->next) {
        if (child->type == XML_ELEMENT_NODE && !says_nothing(child, marks)) {
            return false;
        }
    }
    return true;
}

static bool have_same_name(const xmlNode *a, const xmlNode *b)
{
    return xmlStrEqual(a->name, b->name) &&
           xmlStrEqual(a->ns != NULL ? a->ns->href : NULL, b->ns != NULL ? b->ns->href : NULL);
}

static bool has_attributes_of(const xmlNode *n, const xmlNode *other)
{
    for (const xmlAttr *a = other->properties; a != NULL; a = a->next) {
        const xmlChar *uri = a->ns != NULL ? a->ns->href : NULL;
        AUTO_XML_TEXT xmlChar *wanted = xmlGetNsProp(other, a->name, uri);
        AUTO_XML_TEXT xmlChar *value = xmlGetNsProp(n, a->name, uri);

        if (!xmlStrEqual(wanted, value)) {
            return false;
        }
    }
    return true;
}

bool follow_are_identical(xmlNode *a, xmlNode *b)
{
    AUTO_XML_TEXT xmlChar *a_text = own_text(a);
    AUTO_XML_TEXT xmlChar *b_text = own_text(b);

    if (!have_same_name(a, b) || !has_attributes_of(a, b) || !has_attributes_of(b, a) ||
        strcmp(trimmed(a_text), trimmed(b_text)) != 0) {
        return false;
    }
    a = xmlFirstElementChild(a);
    b = xmlFirstElementChild(b);
    while (a != NULL && b != NULL && follow_are_identical(a, b)) {
        a = xmlNextElementSibling(a);
        b = xmlNextElementSibling(b);
    }
    return a == NULL && b == NULL;
}

static bool attributes_differ(const struct follow_context *c, const xmlNode *defined, const xmlNode *live,
                              const xmlAttr *names)
{
    while (names != NULL && !follow_attribute_differs(c, defined, live, names->name)) {
        names = names->next;
    }
    return names != NULL;
}

/* NOLINTBEGIN(clang-analyzer-unix.Malloc): the analyzer overlooks that CLEANUP() frees the pairs. */
static bool elements_differ(struct follow_context *c, xmlNode *defined, xmlNode *live)
{
    CLEANUP(follow_pairs_fini) struct follow_pairs children = {.n = 0};

    if (live == NULL) {
        return follow_is_marked(defined, MARK_REMOVABLE) &&
               !says_nothing(defined, MARK_NOT_COMPARED | MARK_DEFAULT);
    }
    if (defined == NULL) {
        return !says_nothing(live, MARK_NOT_COMPARED | MARK_DEFAULT | MARK_FILLED_IN);
    }
    if (follow_is_marked(defined, MARK_NOT_COMPARED) || follow_is_marked(live, MARK_NOT_COMPARED)) {
        return false;
    }
    if (live->ns != NULL) { /* metadata, which libvirt does not interpret */
        return !follow_are_identical(defined, live);
    }
    if (attributes_differ(c, defined, live, defined->properties) ||
        attributes_differ(c, defined, live, live->properties) || follow_text_differs(c, defined, live)) {
        return true;
    }
    follow_pair_children(c, defined, live, &children);
    for (size_t i = 0; i < children.n; i++) {
        if (children.v[i].differs) {
            return true;
        }
    }
    return false;
}
/* NOLINTEND(clang-analyzer-unix.Malloc) */

/* ---- pairing the children of two elements ---- */

/* Returns the value that tells an element from its siblings of the same name, or NULL. */
static xmlChar *get_key(const xmlNode *n)
{
    static const char *const keys[][2] = {
        {"disk", "target@dev"},
        {"interface", "mac@address"},
        {"graphics", "@type"},
        {"controller", "@index"},
        {"vcpupin", "@vcpu"},
        {"iothread", "@id"},
        {"iothreadpin", "@iothread"},
        {"memnode", "@cellid"},
        {"event", "@name"},
        {"device", "path"},
        {"throttlegroup", "group_name"},
    };

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (n->ns == NULL && xml_is_named(n, keys[i][0])) {
            return xml_value_at_path(n, keys[i][1]);
        }
    }
    return NULL;
}

/* The passes of the pairing, from the best kind of match to the worst. */
enum match { MATCH_KEY, MATCH_MEANING, MATCH_NAME, MATCHES };

static bool is_match(struct follow_context *c, xmlNode *defined, xmlNode *other, enum match match)
{
    /* A fixed device must not be taken for a hot-plugged one of the same kind. */
    if (!have_same_name(defined, other) ||
        (follow_is_marked(defined, MARK_ATOMIC) &&
         follow_is_marked(defined, MARK_NOT_COMPARED) != follow_is_marked(other, MARK_NOT_COMPARED))) {
        return false;
    }
    AUTO_XML_TEXT xmlChar *a = get_key(defined);
    AUTO_XML_TEXT xmlChar *b = get_key(other);

    if (a != NULL && b != NULL) {
        return match == MATCH_KEY && values_are_equal(c, defined->name, trimmed(a), trimmed(b));
    }
    return match == MATCH_NAME || (match == MATCH_MEANING && !elements_differ(c, defined, other));
}

/* `pairs` has one entry for each child of the other element. Gives `defined` to the first that matches. */
static bool join_pair(struct follow_context *c, xmlNode *defined, struct follow_pairs *pairs,
                      enum match match)
{
    for (struct follow_pair *p = pairs->v; p < pairs->v + pairs->n; p++) {
        if (p->defined == NULL && is_match(c, defined, p->other, match)) {
            p->defined = defined;
            p->differs = match == MATCH_NAME || (match == MATCH_KEY && elements_differ(c, defined, p->other));
            return true;
        }
    }
    return false;
}

const struct follow_pair *follow_find_pair(const struct follow_pairs *pairs, const xmlNode *defined)
{
    for (size_t i = 0; i < pairs->n; i++) {
        if (pairs->v[i].defined == defined) {
            return &pairs->v[i];
        }
    }
    return NULL;
}

void follow_pair_children(struct follow_context *c, xmlNode *defined, xmlNode *other,
                          struct follow_pairs *pairs)
{
    pairs->n = 0;
    pairs->v = calloc(xmlChildElementCount(defined) + xmlChildElementCount(other) + 1, sizeof *pairs->v);
    if (pairs->v == NULL) {
        c->edit.failed = true;
        return;
    }
    for (xmlNode *n = xmlFirstElementChild(other); n != NULL; n = xmlNextElementSibling(n)) {
        pairs->v[pairs->n++] = (struct follow_pair){.other = n, .differs = elements_differ(c, NULL, n)};
    }
    for (enum match match = MATCH_KEY; match < MATCHES; match++) {
        for (xmlNode *n = xmlFirstElementChild(defined); n != NULL; n = xmlNextElementSibling(n)) {
            if (follow_find_pair(pairs, n) == NULL) {
                (void)join_pair(c, n, pairs, match);
            }
        }
    }
    for (xmlNode *n = xmlFirstElementChild(defined); n != NULL; n = xmlNextElementSibling(n)) {
        if (follow_find_pair(pairs, n) == NULL) {
            pairs->v[pairs->n++] = (struct follow_pair){.defined = n, .differs = elements_differ(c, n, NULL)};
        }
    }
}

void follow_pairs_fini(struct follow_pairs *pairs)
{
    free(pairs->v);
}

bool follow_is_same_setting(struct follow_context *c, xmlNode *defined, xmlNode *live)
{
    const bool can_repeat = follow_is_marked(live, MARK_ATOMIC) && live->ns == NULL;

    return is_match(c, defined, live, MATCH_KEY) ||
           is_match(c, defined, live, can_repeat ? MATCH_MEANING : MATCH_NAME);
}
