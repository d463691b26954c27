/*
 * schema.c - validates a configuration file against configuration.rng.
 *
 * libxml2 decides whether the file is valid, but its messages name neither the attribute nor the allowed
 * values. So after a failure this code reads the schema itself, to describe each mistake.
 */
#include "config/model.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/relaxng.h>
#include <libxml/xmlregexp.h>
#include <libxml/xmlschemastypes.h>

#include "domain/xml_read.h"
#include "output/output.h"

static const unsigned char configuration_rng[] = {
#embed "../../xml/configuration.rng"
};

#define X(text) ((const xmlChar *)(text))
/* NOLINTBEGIN(bugprone-macro-parentheses): n is a declarator */
#define EACH_CHILD(parent, n)                                                                                \
    for (xmlNode *n = xmlFirstElementChild(parent); n != NULL; n = xmlNextElementSibling(n))
/* NOLINTEND(bugprone-macro-parentheses) */

#define HINT      "the schema is configuration.rng; to see a valid example: clusterctl config export"
#define PARTS_MAX 32

/* What the schema allows in one element of the file. */
struct shape {
    struct config_file *file;
    xmlNode *element;
    struct part {
        xmlNode *pattern; /* <attribute> or <element> */
        unsigned min, max;
    } part[PARTS_MAX];
    unsigned n;
};

static bool has_name(const xmlNode *n, const char *name)
{
    return xmlStrEqual(n->name, X(name));
}

/* Returns the text of an element or attribute (borrowed), given its `first_child` pointer. Returns "" if it
 * has none. */
static const char *text_of(const xmlNode *first_child)
{
    return first_child != NULL && first_child->content != NULL ? (const char *)first_child->content : "";
}

static const char *attribute_value(const xmlNode *n, const char *name)
{
    const xmlAttr *a = xmlHasProp(n, X(name));

    return a != NULL ? text_of(a->children) : NULL;
}

static const char *name_of_schema_pattern(const xmlNode *pattern)
{
    const char *name = attribute_value(pattern, "name");

    return name != NULL ? name : "";
}

/* Follows a <ref> to its <define>. */
static xmlNode *resolve_ref(xmlNode *pattern)
{
    if (has_name(pattern, "ref")) {
        EACH_CHILD(xmlDocGetRootElement(pattern->doc), n)
        {
            if (has_name(n, "define") &&
                xmlStrEqual(X(name_of_schema_pattern(n)), X(name_of_schema_pattern(pattern)))) {
                return n;
            }
        }
    }
    return pattern;
}

/* ---- values ---- */

static bool data_pattern_allows_value(xmlNode *relaxng_data_element, const char *value)
{
    xmlSchemaType *type = xmlSchemaGetPredefinedType(X(attribute_value(relaxng_data_element, "type")),
                                                     X("http://www.w3.org/2001/XMLSchema"));
    bool fits = xmlSchemaValidatePredefinedType(type, X(value), NULL) == 0;

    EACH_CHILD(relaxng_data_element, param)
    {
        const char *bound = text_of(param->children);

        if (xmlStrEqual(X(name_of_schema_pattern(param)), X("pattern"))) {
            xmlRegexp *regexp = xmlRegexpCompile(X(bound));

            fits = fits && xmlRegexpExec(regexp, X(value)) == 1;
            xmlRegFreeRegexp(regexp);
        } else if (xmlStrEqual(X(name_of_schema_pattern(param)), X("minInclusive"))) {
            fits = fits && strtoll(value, NULL, 10) >= strtoll(bound, NULL, 10);
        } else {
            fits = fits && strtoll(value, NULL, 10) <= strtoll(bound, NULL, 10);
        }
    }
    return fits;
}

/* Whether the RELAX NG pattern allows the attribute value. Also appends the allowed values to `allowed`,
 * unless that is NULL. */
/* NOLINTNEXTLINE(misc-no-recursion): the depth is that of the built-in schema */
static bool pattern_allows(xmlNode *pattern, const char *value, struct json_object *allowed)
{
    bool found = has_name(pattern, "text");

    if (has_name(pattern, "value") || has_name(pattern, "data")) {
        const char *text =
            has_name(pattern, "value") ? text_of(pattern->children) : attribute_value(pattern, "expected");

        if (allowed != NULL && text != NULL && !list_has(allowed, text)) {
            append_text(allowed, text);
        }
        return has_name(pattern, "value") ? xmlStrEqual(X(value), X(text))
                                          : data_pattern_allows_value(pattern, value);
    }
    EACH_CHILD(resolve_ref(pattern), n)
    {
        found = pattern_allows(n, value, allowed) || found;
    }
    return found;
}

/* Joins the words as "a, b or c". */
static struct cli_text join_with_or(struct json_object *words)
{
    struct cli_text list = {""};

    for (size_t i = 0, n = out_length(words); i < n; i++) {
        list = cli_format("%s%s%s", list.text, i == 0 ? "" : i + 1 < n ? ", " : " or ", text_at(words, i));
    }
    return list;
}

/* ---- what the schema allows in an element ---- */

static struct part *find_allowed_attribute_or_element(struct shape *s, const char *kind, const xmlChar *name)
{
    for (unsigned i = 0; i < s->n; i++) {
        if (has_name(s->part[i].pattern, kind) &&
            xmlStrEqual(X(name_of_schema_pattern(s->part[i].pattern)), name)) {
            return &s->part[i];
        }
    }
    return NULL;
}

/* Returns the alternative of the schema's <choice> that applies to s->element, or NULL. An alternative
 * applies if the element has a valid value for the alternative's first attribute. */
static xmlNode *select_alternative(struct shape *s, xmlNode *choice)
{
    AUTO_JSON struct json_object *names = json_object_new_array();
    bool present = false;

    EACH_CHILD(choice, alternative)
    {
        xmlNode *first = has_name(alternative, "group") ? xmlFirstElementChild(alternative) : alternative;
        const char *value = attribute_value(s->element, name_of_schema_pattern(first));
        struct cli_text name = cli_format("'%s'", name_of_schema_pattern(first));

        if (value != NULL && pattern_allows(first, value, NULL)) {
            return alternative;
        }
        present = present || value != NULL;
        if (!list_has(names, name.text)) {
            append_text(names, name.text);
        }
    }
    if (!present) {
        config_fault(s->file, xmlGetLineNo(s->element), "", "<%s> needs the attribute %s", s->element->name,
                     join_with_or(names).text);
    }
    return NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth is that of the built-in schema */
static void collect_allowed_content(struct shape *s, xmlNode *pattern, unsigned min_occurrences,
                                    unsigned max_occurrences)
{
    xmlNode *chosen = has_name(pattern, "choice") ? select_alternative(s, pattern) : NULL;

    if (has_name(pattern, "attribute") || has_name(pattern, "element")) {
        struct part *same =
            has_name(pattern, "element")
                ? find_allowed_attribute_or_element(s, "element", X(name_of_schema_pattern(pattern)))
                : NULL;

        if (same != NULL) {
            *same = (struct part){same->pattern, same->min + min_occurrences, UINT_MAX};
        } else if (s->n < PARTS_MAX) {
            s->part[s->n++] = (struct part){pattern, min_occurrences, max_occurrences};
        }
    } else if (chosen != NULL) {
        collect_allowed_content(s, chosen, min_occurrences, max_occurrences);
    } else {
        min_occurrences =
            has_name(pattern, "optional") || has_name(pattern, "zeroOrMore") || has_name(pattern, "choice")
                ? 0
                : min_occurrences;
        max_occurrences =
            has_name(pattern, "zeroOrMore") || has_name(pattern, "oneOrMore") ? UINT_MAX : max_occurrences;
        EACH_CHILD(resolve_ref(pattern), n)
        {
            collect_allowed_content(s, n, min_occurrences, max_occurrences);
        }
    }
}

static void report_unknown_attribute_or_element(struct shape *s, const xmlNode *node_for_line_number,
                                                const char *kind, const xmlChar *name)
{
    AUTO_JSON struct json_object *names = json_object_new_array();

    for (unsigned i = 0; i < s->n; i++) {
        if (has_name(s->part[i].pattern, kind) &&
            !list_has(names, name_of_schema_pattern(s->part[i].pattern))) {
            append_text(names, name_of_schema_pattern(s->part[i].pattern));
        }
    }
    config_fault(s->file, xmlGetLineNo(node_for_line_number), "", "%s '%s' is not allowed in this <%s>%s%s",
                 kind, name, s->element->name, out_length(names) > 0 ? ": expected " : "",
                 join_with_or(names).text);
}

/* ---- explaining errors ---- */

static bool is_secret_attribute(const xmlNode *element, const xmlAttr *a)
{
    return xmlStrEqual(a->name, X("webhook")) || xmlStrEqual(a->name, X("recipient")) ||
           (xmlStrEqual(element->name, X("parameter")) && xmlStrEqual(a->name, X("value")));
}

static void report_attribute_violations(struct shape *s, const xmlAttr *a)
{
    AUTO_JSON struct json_object *allowed = json_object_new_array();
    const char *value = text_of(a->children);
    bool good = false, secret = is_secret_attribute(s->element, a);

    if (a->ns != NULL || find_allowed_attribute_or_element(s, "attribute", a->name) == NULL) {
        report_unknown_attribute_or_element(s, s->element, "attribute", a->name);
        return;
    }
    for (unsigned i = 0; i < s->n; i++) {
        xmlNode *pattern = s->part[i].pattern;

        if (has_name(pattern, "attribute") && xmlStrEqual(X(name_of_schema_pattern(pattern)), a->name)) {
            good = pattern_allows(pattern, value, allowed) || good;
        }
    }
    if (!good) {
        config_fault(s->file, xmlGetLineNo(s->element), "",
                     "invalid value%s for attribute '%s' of <%s>: expected %s",
                     secret ? "" : cli_format(" '%.100s'", out_clean(value)).text, a->name, s->element->name,
                     join_with_or(allowed).text);
    }
}

static void report_missing_or_repeated_part(struct shape *s, const struct part *p)
{
    const char *name = name_of_schema_pattern(p->pattern);
    long line = xmlGetLineNo(s->element);
    unsigned count = 0;

    if (has_name(p->pattern, "attribute")) {
        if (p->min > 0 && attribute_value(s->element, name) == NULL) {
            AUTO_JSON struct json_object *allowed = json_object_new_array();

            (void)pattern_allows(p->pattern, "", allowed);
            config_fault(s->file, line, "", "<%s> needs the attribute '%s'%s%s", s->element->name, name,
                         out_length(allowed) > 0 ? ": " : "", join_with_or(allowed).text);
        }
        return;
    }
    EACH_CHILD(s->element, n)
    {
        if (has_name(n, name) && count++ == p->max) {
            config_fault(s->file, xmlGetLineNo(n), "", "<%s> may contain only one <%s>", s->element->name,
                         name);
        }
    }
    if (count < p->min) {
        config_fault(s->file, line, "", "this <%s> needs %s%u <%s> element%s", s->element->name,
                     p->max > p->min ? "at least " : "", p->min, name, p->min == 1 ? "" : "s");
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth is that of the built-in schema */
static void report_element_violations(struct config_file *f, xmlNode *element, xmlNode *pattern)
{
    struct shape s = {.file = f, .element = element};
    const struct part *last = NULL;

    EACH_CHILD(pattern, n)
    {
        collect_allowed_content(&s, n, 1, 1);
    }
    for (const xmlAttr *a = element->properties; a != NULL; a = a->next) {
        report_attribute_violations(&s, a);
    }
    for (unsigned i = 0; i < s.n; i++) {
        report_missing_or_repeated_part(&s, &s.part[i]);
    }
    for (xmlNode *n = element->children; n != NULL; n = n->next) {
        const struct part *p =
            n->type == XML_ELEMENT_NODE ? find_allowed_attribute_or_element(&s, "element", n->name) : NULL;

        if (n->type == XML_TEXT_NODE && !xmlIsBlankNode(n)) {
            config_fault(f, xmlGetLineNo(element), "", "<%s> must not contain text", element->name);
        } else if (n->type == XML_ELEMENT_NODE && p == NULL) {
            report_unknown_attribute_or_element(&s, n, "element", n->name);
        } else if (p != NULL && last != NULL && p < last) {
            config_fault(f, xmlGetLineNo(n), "", "<%s> must come before <%s>", n->name,
                         name_of_schema_pattern(last->pattern));
        }
        if (p != NULL && !has_name(n, "domain")) { /* the schema does not restrict the content of <domain> */
            report_element_violations(f, n, p->pattern);
        }
        last = p != NULL ? p : last;
    }
}

static void report_document_violations(struct config_file *f, xmlNode *root)
{
    xmlDoc *grammar = xml_read((const char *)configuration_rng, sizeof configuration_rng, "schema", NULL);

    if (!has_name(root, "configuration")) {
        config_fault(f, xmlGetLineNo(root), HINT, "the root element is <%s>, but must be <configuration>",
                     root->name);
    } else if (root->ns != NULL) {
        config_fault(f, xmlGetLineNo(root), "remove its xmlns attribute",
                     "<configuration> must not be in an XML namespace");
    } else if (grammar != NULL) {
        report_element_violations(
            f, root, xmlFirstElementChild(xml_child(xmlDocGetRootElement(grammar), "start", false)));
    }
    xmlFreeDoc(grammar);
}

/* ---- validation by libxml2 ---- */

struct first_error {
    long line;
    char text[300];
};

static void keep_first_error(void *ctx, xmlErrorPtr e)
{
    struct first_error *first = ctx;
    const xmlNode *n = e->node;

    if (first->text[0] == '\0' && e->message != NULL) {
        first->line = n != NULL ? xmlGetLineNo(n->type == XML_ATTRIBUTE_NODE ? n->parent : n) : e->line;
        (void)snprintf(first->text, sizeof first->text, "%.*s", (int)strcspn(e->message, "\n"), e->message);
    }
}

/* Returns the schema, which is compiled on first use and cached. */
static xmlRelaxNG *compiled_schema(void)
{
    static xmlRelaxNG *compiled;
    xmlRelaxNGParserCtxt *parser;

    if (compiled == NULL) {
        parser = xmlRelaxNGNewMemParserCtxt((const char *)configuration_rng, sizeof configuration_rng);
        compiled = parser ? xmlRelaxNGParse(parser) : NULL;
        xmlRelaxNGFreeParserCtxt(parser);
    }
    return compiled;
}

bool config_fits_schema(struct config_file *f, xmlDoc *doc)
{
    xmlRelaxNGValidCtxt *valid = compiled_schema() != NULL ? xmlRelaxNGNewValidCtxt(compiled_schema()) : NULL;
    struct first_error first = {0, ""};
    bool good;

    if (valid == NULL) {
        abort();
    }
    xmlRelaxNGSetValidStructuredErrors(valid, keep_first_error, &first);
    good = xmlRelaxNGValidateDoc(valid, doc) == 0;
    xmlRelaxNGFreeValidCtxt(valid);
    if (!good) {
        report_document_violations(f, xmlDocGetRootElement(doc));
    }
    if (!good && out_length(f->faults) == 0) {
        config_fault(f, first.line, HINT, "%s",
                     first.text[0] != '\0' ? first.text : "the file does not match the schema");
    }
    return good;
}
