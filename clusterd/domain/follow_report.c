/* follow_report.c - describes the changes to a running VM for events and problems. */
#include "domain/follow_impl.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "domain/xml_read.h"

#define TEXT_MAX 600

static void append_text(struct buf *b, const char *separator, const char *fmt, va_list ap)
    __attribute__((format(printf, 3, 0)));
static void append_text(struct buf *b, const char *separator, const char *fmt, va_list ap)
{
    char text[TEXT_MAX];

    (void)vsnprintf(text, sizeof text, fmt, ap);
    xml_printable(text);
    buf_raw(b, separator, b->len > 0 ? strlen(separator) : 0);
    buf_raw(b, text, strlen(text));
}

void follow_append_text(struct buf *b, const char *separator, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    append_text(b, separator, fmt, ap);
    va_end(ap);
}

void follow_report_change(struct follow_context *c, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    append_text(c->said, "; ", fmt, ap);
    va_end(ap);
}

static void append_values(struct buf *b, const xmlNode *n, const char *const *paths)
{
    for (; *paths != NULL; paths++) {
        AUTO_XML_TEXT xmlChar *value = xml_value_at_path(n, *paths);

        if (value != NULL) {
            follow_append_text(b, " ", "%s", (const char *)value);
        }
    }
}

void follow_describe_device(struct buf *b, const char *separator, const xmlNode *device)
{
    static const struct {
        const char *element, *name;
        const char *values[7];
    } kinds[] = {
        {"disk", "disk", {"target@dev"}},
        {"interface", "network card", {"mac@address"}},
        {"memory", "memory module", {"@model"}},
        {"hostdev",
         "host device",
         {"@type", "source/vendor@id", "source/product@id", "source/address@bus", "source/address@slot",
          "source/address@device"}},
    };
    static const char *const of_others[] = {"@type", "@model", "@name", "target@name", "target@dir", NULL};

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (xml_is_named(device, kinds[i].element)) {
            follow_append_text(b, separator, "%s", kinds[i].name);
            append_values(b, device, kinds[i].values);
            return;
        }
    }
    follow_append_text(b, separator, "<%s>", (const char *)device->name);
    append_values(b, device, of_others);
}

static void describe_device_change(struct buf *b, const xmlNode *device, enum follow_change change)
{
    static const char *const verbs[] = {
        [CHANGE_ADDED] = "attached", [CHANGE_REMOVED] = "detached", [CHANGE_MODIFIED] = "changed"};
    static const char *const sources[] = {"source@file", "source@dev", "source@name", "source@network",
                                          "source@bridge"};

    follow_describe_device(b, "", device);
    follow_append_text(b, " ", "%s", verbs[change]);
    for (size_t i = 0; i < sizeof sources / sizeof *sources && change != CHANGE_MODIFIED; i++) {
        AUTO_XML_TEXT xmlChar *source = xml_value_at_path(device, sources[i]);

        if (source != NULL) {
            follow_append_text(b, ": ", "%s", (const char *)source);
            return;
        }
    }
}

/* Shows at most the first attribute, which says most and is never a password. */
static void describe_setting_change(struct buf *b, const xmlNode *setting, enum follow_change change)
{
    static const char *const verbs[] = {
        [CHANGE_ADDED] = "added", [CHANGE_REMOVED] = "removed", [CHANGE_MODIFIED] = "changed"};
    const xmlAttr *first = setting->properties;
    AUTO_XML_TEXT xmlChar *value = first != NULL ? xmlGetProp(setting, first->name) : NULL;

    follow_append_text(b, ": ", "<%s", (const char *)setting->name);
    if (value != NULL) {
        follow_append_text(b, " ", "%s='%s'", (const char *)first->name, (const char *)value);
    }
    follow_append_text(b, "", "> %s", verbs[change]);
}

static bool is_child_of(const xmlNode *n, const char *parent)
{
    return n->parent != NULL && xml_is_named(n->parent, parent);
}

void follow_report_element(struct follow_context *c, const xmlNode *n, enum follow_change change)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;

    /* Details are reported as a change of the device's or the domain's setting that contains them. */
    while (!is_child_of(n, "domain") && !is_child_of(n, "devices") && n->parent->type == XML_ELEMENT_NODE &&
           !is_child_of(n->parent, "devices")) {
        n = n->parent;
        change = CHANGE_MODIFIED;
    }
    if (is_child_of(n, "devices")) {
        describe_device_change(&text, n, change);
    } else {
        if (is_child_of(n->parent, "devices")) {
            follow_describe_device(&text, "", n->parent);
        }
        describe_setting_change(&text, n, change);
    }
    c->edit.failed |= text.failed;
    if (!text.failed &&
        (c->said->len == 0 || memmem(c->said->data, c->said->len, text.data, text.len) == NULL)) {
        follow_report_change(c, "%.*s", (int)text.len, (const char *)text.data);
    }
}
