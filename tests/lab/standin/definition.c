/* definition.c - domain and CPU XML, completed from what the real libvirt has answered. */
#include <libxml/parser.h>
#include <libxml/tree.h>
#include <string.h>

#include "daemon.h"

#define X(text) ((const xmlChar *)(text))

G_DEFINE_AUTOPTR_CLEANUP_FUNC(xmlDoc, xmlFreeDoc)

static xmlDoc *parse(const char *xml)
{
    return xmlReadDoc(X(xml), NULL, NULL, XML_PARSE_NONET | XML_PARSE_NOBLANKS);
}

static xmlNode *child(xmlNode *parent, const char *name)
{
    xmlNode *n = xmlFirstElementChild(parent);

    while (n != NULL && !xmlStrEqual(n->name, X(name))) {
        n = xmlNextElementSibling(n);
    }
    return n;
}

static const char *text_of(const xmlNode *n)
{
    return n != NULL && n->children != NULL && n->children->content != NULL ? (char *)n->children->content
                                                                            : "";
}

static const char *attribute(const xmlNode *n, const char *name)
{
    const xmlAttr *a = xmlHasProp(n, X(name));

    return a != NULL && a->children != NULL ? (char *)a->children->content : "";
}

/* libvirt quotes attributes with apostrophes, and the agents search its text for some. */
static char *format(xmlNode *n)
{
    xmlBuffer *b = xmlBufferCreate();
    char *text;

    (void)xmlNodeDump(b, n->doc, n, 0, 1);
    text = g_strdelimit(g_strconcat((const char *)xmlBufferContent(b), "\n", NULL), "\"", '\'');
    xmlBufferFree(b);
    return text;
}

/* Copies the kinds of element that `to` lacks. A VM without disks or network cards gets none. */
static void add_missing(xmlNode *to, xmlNode *recorded)
{
    g_autoptr(GPtrArray) missing = g_ptr_array_new();

    for (xmlNode *n = xmlFirstElementChild(recorded); n != NULL; n = xmlNextElementSibling(n)) {
        if (child(to, (const char *)n->name) == NULL && child(n, "source") == NULL) {
            g_ptr_array_add(missing, n);
        }
    }
    for (unsigned i = 0; i < missing->len; i++) {
        (void)xmlAddChild(to, xmlDocCopyNode(missing->pdata[i], to->doc, 1));
    }
}

/* Converts the element to KiB, and returns its value. */
static guint64 convert_memory(xmlNode *n)
{
    static const char prefixes[] = "bkmgt";
    const char *unit = attribute(n, "unit"), *prefix = strchr(prefixes, *unit ? g_ascii_tolower(*unit) : 'k');
    guint64 bytes = g_ascii_strtoull(text_of(n), NULL, 10);
    char text[24];

    for (; prefix != NULL && prefix > prefixes; prefix--) {
        bytes *= strlen(unit) == 2 ? 1000 : 1024; /* "GB", but "G" and "GiB" */
    }
    (void)g_snprintf(text, sizeof text, "%" G_GUINT64_FORMAT, bytes / 1024);
    xmlNodeSetContent(n, X(text));
    (void)xmlSetProp(n, X("unit"), X("KiB"));
    return bytes / 1024;
}

static void complete(struct domain *d, xmlNode *root)
{
    static xmlDoc *recorded;
    xmlNode *memory = child(root, "memory"), *type = child(child(root, "os"), "type"), *model;
    char id[16];

    if (recorded == NULL) {
        recorded = xmlReadFile(RECORDED_DIR "/domain.xml", NULL, XML_PARSE_NOBLANKS);
    }
    model = xmlDocGetRootElement(recorded);
    (void)g_snprintf(id, sizeof id, "%u", d->id);
    (void)xmlSetProp(root, X("id"), X(id));
    d->memory_kib = convert_memory(memory);
    if (child(root, "currentMemory") == NULL) {
        xmlNodeSetName(xmlAddNextSibling(memory, xmlCopyNode(memory, 1)), X("currentMemory"));
    }
    (void)convert_memory(child(root, "currentMemory"));
    if (strcmp(attribute(type, "machine"), "pc") == 0) {
        (void)xmlSetProp(type, X("machine"), X(attribute(child(child(model, "os"), "type"), "machine")));
    }
    add_missing(root, model);
    add_missing(child(root, "devices"), child(model, "devices"));
}

bool definition_read(struct domain *d, const char *xml, GError **error)
{
    g_autoptr(xmlDoc) doc = parse(xml);
    xmlNode *root = xmlDocGetRootElement(doc), *devices = child(root, "devices");

    d->name = g_strdup(text_of(child(root, "name")));
    d->uuid = g_strdup(text_of(child(root, "uuid")));
    d->images = g_ptr_array_new_with_free_func(g_free);
    if (*d->name == '\0' || *d->uuid == '\0' || child(root, "memory") == NULL || devices == NULL) {
        return FAIL(error, VIR_ERR_XML_ERROR,
                    "XML error: a stand-in VM needs a name, a UUID, memory and devices");
    }
    for (xmlNode *n = xmlFirstElementChild(devices); n != NULL; n = xmlNextElementSibling(n)) {
        const char *file = attribute(child(n, "source"), "file");

        if (xmlStrEqual(n->name, X("disk")) && *file != '\0' && child(n, "readonly") == NULL) {
            g_ptr_array_add(d->images, g_strdup(file));
        }
    }
    complete(d, root);
    d->xml = format(root);
    return true;
}

static xmlNode *find_metadata(xmlDoc *doc, const char *uri)
{
    xmlNode *n = xmlFirstElementChild(child(xmlDocGetRootElement(doc), "metadata"));

    while (n != NULL && (n->ns == NULL || !xmlStrEqual(n->ns->href, X(uri)))) {
        n = xmlNextElementSibling(n);
    }
    return n;
}

char *definition_get_metadata(const struct domain *d, const char *uri)
{
    g_autoptr(xmlDoc) doc = strstr(d->xml, uri) != NULL ? parse(d->xml) : NULL;
    xmlNode *n = find_metadata(doc, uri);

    return n != NULL ? format(n) : NULL;
}

/* An empty `element` removes the entry. */
void definition_set_metadata(struct domain *d, const char *uri, const char *element, const char *prefix)
{
    g_autoptr(xmlDoc) doc = parse(d->xml);
    g_autoptr(xmlDoc) given = *element != '\0' ? parse(element) : NULL;
    xmlNode *root = xmlDocGetRootElement(doc), *metadata = child(root, "metadata"),
            *n = find_metadata(doc, uri);

    xmlUnlinkNode(n);
    xmlFreeNode(n);
    if (given != NULL) {
        if (metadata == NULL) {
            metadata = xmlAddNextSibling(child(root, "uuid"), xmlNewDocNode(doc, NULL, X("metadata"), NULL));
        }
        n = xmlAddChild(metadata, xmlDocCopyNode(xmlDocGetRootElement(given), doc, 1));
        xmlSetNs(n, xmlNewNs(n, X(uri), X(prefix)));
    }
    g_free(d->xml);
    d->xml = format(root);
}

/* The recorded features of the CPU's model, with the changes that its XML lists. NULL: an unknown model. */
char *definition_cpu_features(const char *cpu_xml)
{
    static GKeyFile *models;
    g_autoptr(xmlDoc) doc = parse(cpu_xml);
    g_autoptr(GHashTable) listed = g_hash_table_new(g_str_hash, g_str_equal);
    g_auto(GStrv) features = NULL;
    xmlNode *cpu = xmlDocGetRootElement(doc);
    GString *out;

    if (models == NULL) {
        models = g_key_file_new();
        (void)g_key_file_load_from_file(models, RECORDED_DIR "/cpu-models.ini", G_KEY_FILE_NONE, NULL);
    }
    features = g_key_file_get_string_list(models, "features", text_of(child(cpu, "model")), NULL, NULL);
    if (features == NULL) {
        return NULL;
    }
    out = g_string_new("<cpu mode='custom' match='exact'>\n");
    for (xmlNode *n = xmlFirstElementChild(cpu); n != NULL; n = xmlNextElementSibling(n)) {
        if (xmlStrEqual(n->name, X("feature"))) {
            g_autofree char *line = format(n);

            g_string_append(out, line);
            (void)g_hash_table_add(listed, (void *)(guintptr)attribute(n, "name"));
        }
    }
    for (char **name = features; *name != NULL; name++) {
        if (!g_hash_table_contains(listed, *name)) {
            g_string_append_printf(out, "<feature policy='require' name='%s'/>\n", *name);
        }
    }
    return g_string_free(g_string_append(out, "</cpu>\n"), false);
}
