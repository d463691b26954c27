#include "host/report/definition.h"

#include <glib.h>
#include <string.h>

#include "common/secret.h"
#include "domain/xml_read.h"

/* Shorter free text, such as a vendor's name or "-device", would match ordinary words in the logs. */
#define FREE_TEXT_SECRET_MIN 12

/* The children of <domain> that are shown. The others, such as <description>, <metadata>, <sysinfo> and
 * <qemu:commandline>, can hold anything. */
static const char *const shown_sections[] = {
    "blkiotune", "clock",       "cpu",       "cputune",        "currentMemory", "devices",       "features",
    "genid",     "iothreadids", "iothreads", "maxMemory",      "memory",        "memoryBacking", "memtune",
    "name",      "numatune",    "on_crash",  "on_lockfailure", "on_poweroff",   "on_reboot",     "os",
    "pm",        "resource",    "seclabel",  "uuid",           "vcpu",          "vcpus",         NULL};
/* What is hidden within those sections. */
static const char *const hidden_elements[] = {"cmdline", "cookies", "initarg", "initenv", NULL};
static const char *const hidden_attributes[] = {"passwd", "query", NULL};
/* Hidden, but not masked elsewhere: no log quotes them, and they may repeat harmless names and paths. */
static const char *const unquoted_sections[] = {"description", "metadata", "title", NULL};

enum treatment { SHOW, HIDE, HIDE_AS_FREE_TEXT, HIDE_AS_SECRET };

static void treat_text(xmlNode *text, enum treatment treatment, struct mask *mask)
{
    g_autofree char *value = g_strstrip(g_strdup(text->content != NULL ? (const char *)text->content : ""));

    if (treatment == HIDE_AS_SECRET ||
        (treatment == HIDE_AS_FREE_TEXT && strlen(value) >= FREE_TEXT_SECRET_MIN &&
         !g_uuid_string_is_valid(value))) {
        mask_add_secret(mask, value, strlen(value));
    }
    if (treatment != SHOW && value[0] != '\0') {
        xmlNodeSetContent(text, (const xmlChar *)SECRET_MASK);
    }
}

static enum treatment treatment_of_element(const xmlNode *element, unsigned depth)
{
    const char *name = (const char *)element->name;
    bool is_shown =
        depth == 1 ? g_strv_contains(shown_sections, name) : !g_strv_contains(hidden_elements, name);

    if (is_shown && element->ns == NULL) {
        return SHOW;
    }
    return g_strv_contains(unquoted_sections, name) ? HIDE : HIDE_AS_FREE_TEXT;
}

/* NOLINTNEXTLINE(misc-no-recursion): libxml2 limits the depth */
static void hide_secrets(xmlNode *node, unsigned depth, enum treatment treatment, struct mask *mask)
{
    if (node->type != XML_ELEMENT_NODE) {
        treat_text(node, node->type == XML_COMMENT_NODE || node->type == XML_PI_NODE ? HIDE : treatment,
                   mask);
        return;
    }
    treatment = treatment == SHOW ? treatment_of_element(node, depth) : treatment;
    for (xmlAttr *a = node->properties; a != NULL; a = a->next) {
        bool is_secret = g_strv_contains(hidden_attributes, (const char *)a->name);

        for (xmlNode *text = a->children; text != NULL; text = text->next) {
            treat_text(text, is_secret ? HIDE_AS_SECRET : treatment, mask);
        }
    }
    for (xmlNode *child = node->children; child != NULL; child = child->next) {
        hide_secrets(child, depth + 1, treatment, mask);
    }
}

char *definition_remove_secrets(const char *xml, struct mask *mask)
{
    xmlDoc *doc = xml_read(xml, strlen(xml), "the definition", NULL);
    xmlNode *root = doc != NULL ? xmlDocGetRootElement(doc) : NULL;
    xmlBuffer *out = xmlBufferCreate();
    char *text = NULL;

    if (root != NULL && out != NULL) {
        hide_secrets(root, 0, SHOW, mask);
        (void)xmlNodeDump(out, doc, root, 0, 0);
        text = g_strconcat((const char *)xmlBufferContent(out), "\n", NULL);
    }
    xmlBufferFree(out);
    xmlFreeDoc(doc);
    return text;
}
