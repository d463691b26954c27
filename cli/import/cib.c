/*
 * cib.c - reads a Pacemaker configuration (CIB) from standard input, and prints it as the JSON described
 * in cib.h.
 */
#include "cib.h"

#include <bzlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/err.h"
#include "common/file_io.h"
#include "common/rc.h"
#include "domain/xml_read.h"

#define TEXT_MAX   (256u << 20) /* limit after decompression */
#define DEADLINE_S 120
#define SCHEMAS    "/usr/share/pacemaker"

void cib_put_text_if_set(struct json_object *o, const char *key, const char *text)
{
    if (text != NULL) {
        put_text(o, key, text);
    }
}

const char *cib_attribute(const xmlNode *n, const char *name)
{
    return n != NULL ? crm_element_value(n, name) : NULL;
}

xmlNode *cib_child(const xmlNode *parent, const char *name)
{
    return xml_child(parent, name, false);
}

xmlNode *cib_next_sibling_of_same_name(const xmlNode *n)
{
    xmlNode *next = n->next;

    while (next != NULL && (next->type != XML_ELEMENT_NODE || !xmlStrEqual(next->name, n->name))) {
        next = next->next;
    }
    return next;
}

GHashTable *cib_table(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, free, free);
}

void cib_read_attribute_sets(struct cib *c, const xmlNode *parent, const char *set_tag,
                             const pe_rule_eval_data_t *rule_context, GHashTable *table)
{
    pe_rule_eval_data_t data = rule_context != NULL ? *rule_context : (pe_rule_eval_data_t){.now = NULL};

    data.now = c->now;
    if (parent != NULL) {
        pe_eval_nvpairs(c->root, parent, set_tag, &data, table, "cib-bootstrap-options", FALSE, NULL);
    }
}

/* Pacemaker 2.1.8 added this header, with new functions for evaluating rules and parsing intervals.
 * Pacemaker 3 removed the old functions, which the #else branch uses. */
#if __has_include(<crm/common/rules.h>)
#include <crm/common/rules.h>

bool cib_rule_passes(struct cib *c, xmlNode *rule, GHashTable *attributes, struct cib_match *match)
{
    pcmk_rule_input_t input = {.now = c->now, .node_attrs = attributes};

    if (match != NULL) {
        input.rsc_id = match->id;
        input.rsc_id_submatches = match->part;
        input.rsc_id_nmatches = CIB_MATCH_PARTS;
    }
    return pcmk_evaluate_rule(rule, &input, NULL) == pcmk_rc_ok;
}

unsigned cib_interval_ms(const char *text)
{
    guint ms = 0;

    (void)pcmk_parse_interval_spec(text, &ms);
    return ms;
}
#else
bool cib_rule_passes(struct cib *c, xmlNode *rule, GHashTable *attributes, struct cib_match *match)
{
    pe_re_match_data_t re = {.nregs = CIB_MATCH_PARTS};
    pe_match_data_t data = {.re = match != NULL ? &re : NULL};

    if (match != NULL) {
        re.string = match->id;
        re.pmatch = match->part;
    }
    return pe_test_rule(rule, attributes, RSC_ROLE_UNKNOWN, c->now, NULL, &data);
}

unsigned cib_interval_ms(const char *text)
{
    return crm_parse_interval_spec(text);
}
#endif

struct json_object *cib_hash_table_to_json(GHashTable *table)
{
    struct json_object *o = json_object_new_object();
    GList *keys = g_list_sort(g_hash_table_get_keys(table), (GCompareFunc)strcmp);

    for (GList *i = keys; i != NULL; i = i->next) {
        cib_put_text_if_set(o, i->data, g_hash_table_lookup(table, i->data));
    }
    g_list_free(keys);
    return o;
}

/* ---- reading the input ---- */

/* Decompresses bzip2 data, which Pacemaker uses for its saved scheduler inputs. Frees `packed`. */
static char *decompress_bzip2(char *packed, size_t *len, struct err *err)
{
    unsigned size = (unsigned)*len, got;
    char *text = NULL;
    int rc = BZ_OUTBUFF_FULL;

    while (rc == BZ_OUTBUFF_FULL && size < TEXT_MAX) {
        size = size < TEXT_MAX / 8 ? 8 * size : TEXT_MAX;
        free(text);
        text = malloc((size_t)size + 1);
        got = size;
        rc = text != NULL ? BZ2_bzBuffToBuffDecompress(text, &got, packed, (unsigned)*len, 0, 0)
                          : BZ_MEM_ERROR;
    }
    free(packed);
    if (rc != BZ_OK) {
        (void)err_set(err, RC_BAD_INPUT,
                      rc == BZ_OUTBUFF_FULL ? "the file is too large when decompressed"
                                            : "the file's bzip2 data is corrupt");
        free(text);
        return NULL;
    }
    text[got] = '\0';
    *len = got;
    return text;
}

/* ---- preparing the XML document ---- */

/* Makes the <cib> element the document's root and returns it, or NULL. `cibadmin --output-as=xml` wraps
 * <cib> in another element, and `cibadmin --scope configuration` prints <configuration> without <cib>. */
static xmlNode *make_cib_element_root(xmlDoc *doc)
{
    xmlNode *root = xmlDocGetRootElement(doc), *cib = root;

    if (xmlStrEqual(root->name, (const xmlChar *)"pacemaker-result")) {
        cib = xml_child(root, "cib", false);
    } else if (xmlStrEqual(root->name, (const xmlChar *)"configuration")) {
        cib = xmlNewDocNode(doc, NULL, (const xmlChar *)"cib", NULL);
        (void)xmlDocSetRootElement(doc, cib);
        (void)xmlAddChild(cib, root);
    }
    if (cib == NULL || !xmlStrEqual(cib->name, (const xmlChar *)"cib") ||
        xml_child(cib, "configuration", false) == NULL) {
        return NULL;
    }
    if (cib != xmlDocGetRootElement(doc)) {
        xmlUnlinkNode(cib);
        root = xmlDocSetRootElement(doc, cib);
        xmlFreeNode(root);
    }
    return cib;
}

/* Removes the resource operation history. It makes up most of a CIB, is irrelevant here, and would slow
 * down searches. */
static void remove_operation_history(xmlNode *cib)
{
    xmlNode *status = xml_child(cib, "status", false), *lrm;

    for (xmlNode *n = status != NULL ? status->children : NULL; n != NULL; n = n->next) {
        while ((lrm = xml_child(n, "lrm", false)) != NULL) {
            xmlUnlinkNode(lrm);
            xmlFreeNode(lrm);
        }
    }
}

/* Returns the major version of a schema name such as "pacemaker-3.9", or 0 for any other text. */
static int schema_major_version(const char *schema)
{
    return schema != NULL && strncmp(schema, "pacemaker-", 10) == 0 ? (int)strtol(schema + 10, NULL, 10) : 0;
}

/*
 * Upgrades a CIB with an old schema, using Pacemaker's own style sheets. A CIB is left as it is if it
 * names no schema (as from `crm configure show xml`), or one that is newer than the Pacemaker library; the
 * newer additions are then ignored.
 */
static int upgrade_schema(xmlNode **cib, struct err *err)
{
    const char *schema = cib_attribute(*cib, "validate-with");
    char was[64];

    (void)snprintf(was, sizeof was, "%s", schema != NULL ? schema : "none");
    if (schema_major_version(was) >= 3 || strcmp(was, "none") == 0) {
        return RC_OK;
    }
    if (access(SCHEMAS "/pacemaker-3.0.rng", R_OK) != 0 && getenv("PCMK_schema_directory") == NULL) {
        (void)err_set(err, RC_FAILED,
                      "the CIB uses the old schema '%s', and the files needed to upgrade it are not "
                      "installed on this host",
                      was);
        err_hint(err, "install the package pacemaker-common, or run the import on a host that has Pacemaker");
        return err->rc;
    }
    if (!cli_config_update(cib, NULL, FALSE)) {
        (void)err_set(err, RC_BAD_INPUT, "the CIB does not validate against its schema, '%s'", was);
        err_hint(err, "list the errors with Pacemaker: crm_verify --verbose --xml-file FILE");
    }
    return err->rc;
}

/* ---- extracting the facts ---- */

static void read_cluster_properties(struct cib *c)
{
    GHashTable *set = cib_table();

    cib_read_attribute_sets(c, cib_child(c->configuration, "crm_config"), "cluster_property_set", NULL, set);
    cib_put_text_if_set(c->facts, "name", g_hash_table_lookup(set, "cluster-name"));
    put_json(c->facts, "properties", cib_hash_table_to_json(set));
    g_hash_table_destroy(set);
}

static void free_node(gpointer data)
{
    struct cib_node *node = data;

    g_hash_table_destroy(node->attributes);
    g_free(node);
}

static struct json_object *convert_cib_to_json(xmlNode *cib)
{
    struct cib c = {.root = cib,
                    .configuration = cib_child(cib, "configuration"),
                    .now = crm_time_new(NULL),
                    .by_id = g_hash_table_new(g_str_hash, g_str_equal),
                    .facts = json_object_new_object()};

    read_cluster_properties(&c);
    cib_read_resources(&c);
    cib_read_nodes(&c);
    cib_read_constraints(&c);
    cib_read_fencing_levels(&c);
    cib_read_alerts(&c);
    g_list_free_full(c.nodes, free_node);
    g_hash_table_destroy(c.by_id);
    crm_time_free(c.now);
    return c.facts;
}

static struct json_object *convert_cib_text_to_json(char *text, size_t len, struct err *err)
{
    char *utf8 = xml_to_utf8(text, &len);
    xmlDoc *doc;
    xmlNode *cib;
    struct json_object *facts;

    crm_xml_init(); /* call before parsing: Pacemaker's library keeps private data in each XML node */
    doc = xml_read(utf8 != NULL ? utf8 : text, len, "file", err);
    free(utf8);
    cib = doc != NULL ? make_cib_element_root(doc) : NULL;
    if (cib == NULL) {
        if (doc != NULL) {
            (void)err_set(
                err, RC_BAD_INPUT,
                "the file is not a Pacemaker configuration: it has no <cib> element with a <configuration>");
            err_hint(err, "use the output of 'cibadmin --query', or the file /var/lib/pacemaker/cib/cib.xml");
            xmlFreeDoc(doc);
        }
        return NULL;
    }
    remove_operation_history(cib);
    cib = copy_xml(cib); /* Pacemaker 3 can upgrade only a document that it has created */
    xmlFreeDoc(doc);
    facts = upgrade_schema(&cib, err) == RC_OK ? convert_cib_to_json(cib) : NULL;
    free_xml(cib);
    return facts;
}

int main(void)
{
    struct json_object *answer = json_object_new_object(), *facts = NULL, *error;
    struct err err = ERR_INIT;
    struct buf input = BUF_INIT;
    size_t len;
    char *text;

    (void)alarm(DEADLINE_S);
    if (!file_read_bounded(STDIN_FILENO, TEXT_MAX, &input) || input.len > TEXT_MAX) {
        buf_fini(&input);
    }
    text = (char *)input.data;
    len = input.len;
    if (text == NULL) {
        (void)err_set(&err, RC_BAD_INPUT, "the file cannot be read, or is larger than 256 MiB");
    } else if (len > 3 && memcmp(text, "BZh", 3) == 0) {
        text = decompress_bzip2(text, &len, &err);
    }
    facts = text != NULL ? convert_cib_text_to_json(text, len, &err) : NULL;
    free(text);
    if (facts != NULL) {
        put_json(answer, "result", facts);
    } else {
        error = json_object_new_object();
        cib_put_text_if_set(error, "code", rc_key(err.rc));
        cib_put_text_if_set(error, "message", err.msg);
        cib_put_text_if_set(error, "hint", err.hint);
        put_json(answer, "error", error);
    }
    (void)fputs(json_object_to_json_string_ext(answer, JSON_C_TO_STRING_PLAIN), stdout);
    (void)json_object_put(answer);
    return fflush(stdout) == 0 ? 0 : 1;
}
