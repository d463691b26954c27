/* cib.c - reads a CIB from standard input, and prints what it says. */
#include "cib.h"

#include <bzlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/err.h"
#include "common/rc.h"
#include "domain/xml_read.h"

#define TEXT_MAX   (256u << 20) /* unpacked */
#define DEADLINE_S 120
#define SCHEMAS    "/usr/share/pacemaker"

void cib_put(struct json_object *o, const char *key, const char *text)
{
    if (text != NULL) {
        put_text(o, key, text);
    }
}

const char *cib_attribute(const xmlNode *n, const char *name)
{
    return n != NULL ? crm_element_value(n, name) : NULL;
}

struct json_object *cib_pairs(GHashTable *table)
{
    struct json_object *o = json_object_new_object();
    GHashTableIter i;
    gpointer key, value;

    if (table != NULL) {
        g_hash_table_iter_init(&i, table);
        while (g_hash_table_iter_next(&i, &key, &value)) {
            cib_put(o, key, value);
        }
    }
    return o;
}

/* ---- the text ---- */

/* All of standard input with a NUL behind it; NULL: it cannot be read, or is too long. */
static char *read_input(size_t *len)
{
    size_t size = 1u << 16;
    char *text = malloc(size + 1), *more;
    ssize_t n = 1;

    *len = 0;
    while (text != NULL && n > 0 && *len <= TEXT_MAX) {
        if (*len == size) {
            size *= 2;
            more = realloc(text, size + 1);
            if (more == NULL) {
                break;
            }
            text = more;
        }
        n = read(STDIN_FILENO, text + *len, size - *len);
        *len += n > 0 ? (size_t)n : 0;
    }
    if (text == NULL || n != 0) {
        free(text);
        return NULL;
    }
    text[*len] = '\0';
    return text;
}

/* Pacemaker keeps the inputs of its decisions compressed. */
static char *unpack(char *packed, size_t *len, struct err *err)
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

/* ---- the document ---- */

/* `cibadmin --output-as=xml` wraps it; `--scope configuration` has that part alone. */
static xmlNode *find_cib(xmlDoc *doc)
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

/* What resources did once is most of a CIB, and decides nothing here; it would be looked up at length. */
static void drop_history(xmlNode *cib)
{
    xmlNode *status = xml_child(cib, "status", false), *lrm;

    for (xmlNode *n = status != NULL ? status->children : NULL; n != NULL; n = n->next) {
        while ((lrm = xml_child(n, "lrm", false)) != NULL) {
            xmlUnlinkNode(lrm);
            xmlFreeNode(lrm);
        }
    }
}

/* The number before the dot of "pacemaker-3.9"; 0: it is none. */
static int generation(const char *schema)
{
    return schema != NULL && strncmp(schema, "pacemaker-", 10) == 0 ? (int)strtol(schema + 10, NULL, 10) : 0;
}

/*
 * Old ones are rewritten as Pacemaker itself would do it, by its style sheets. One that this library does not
 * know is newer: what was added since is read over. `crm configure show xml` names none.
 */
static int renew(xmlNode **cib, struct err *err)
{
    const char *schema = cib_attribute(*cib, "validate-with");
    char was[64];

    (void)snprintf(was, sizeof was, "%s", schema != NULL ? schema : "none");
    if (generation(was) >= 3 || strcmp(was, "none") == 0) {
        return RC_OK;
    }
    if (access(SCHEMAS "/upgrade-1.3.xsl", R_OK) != 0 && getenv("PCMK_schema_directory") == NULL) {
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

/* ---- the facts ---- */

static void read_properties(struct cib *c)
{
    xmlNode *config = first_named_child(first_named_child(c->set->input, "configuration"), "crm_config");
    GHashTable *set = g_hash_table_new_full(g_str_hash, g_str_equal, free, free);
    pe_rule_eval_data_t with = {.now = c->set->now};

    if (config != NULL) {
        pe_eval_nvpairs(c->set->input, config, "cluster_property_set", &with, set, "cib-bootstrap-options",
                        FALSE, NULL);
    }
    cib_put(c->facts, "name", g_hash_table_lookup(set, "cluster-name"));
    put_json(c->facts, "properties", cib_pairs(set));
    g_hash_table_destroy(set);
}

static struct json_object *read_cib(xmlNode *cib)
{
    struct cib c = {.set = pe_new_working_set(),
                    .by_id = g_hash_table_new(g_str_hash, g_str_equal),
                    .facts = json_object_new_object()};

    if (c.set == NULL) {
        return NULL;
    }
    c.set->flags |= pe_flag_no_counts | pe_flag_no_compat;
    c.set->input = cib;
    c.set->now = crm_time_new(NULL);
    if (!cluster_status(c.set)) {
        return NULL;
    }
    read_properties(&c);
    cib_nodes(&c);
    cib_resources(&c);
    cib_constraints(&c);
    cib_levels(&c);
    cib_alerts(&c);
    return c.facts; /* the rest ends with the process */
}

static struct json_object *read_text(char *text, size_t len, struct err *err)
{
    char *utf8 = xml_to_utf8(text, &len);
    xmlDoc *doc;
    xmlNode *cib;
    struct json_object *facts;

    crm_xml_init(); /* the library keeps notes at each node */
    doc = xml_read(utf8 != NULL ? utf8 : text, len, "file", err);
    free(utf8);
    cib = doc != NULL ? find_cib(doc) : NULL;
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
    drop_history(cib);
    if (renew(&cib, err) != RC_OK) {
        return NULL;
    }
    facts = read_cib(cib);
    if (facts == NULL) {
        (void)err_set(err, RC_FAILED, "Pacemaker's library cannot parse the CIB");
    }
    return facts;
}

int main(void)
{
    struct json_object *answer = json_object_new_object(), *facts = NULL, *error;
    struct err err = ERR_INIT;
    size_t len;
    char *text;

    (void)alarm(DEADLINE_S);
    text = read_input(&len);
    if (text == NULL) {
        (void)err_set(&err, RC_BAD_INPUT, "the file cannot be read, or is larger than 256 MiB");
    } else if (len > 3 && memcmp(text, "BZh", 3) == 0) {
        text = unpack(text, &len, &err);
    }
    facts = text != NULL ? read_text(text, len, &err) : NULL;
    free(text);
    if (facts != NULL) {
        put_json(answer, "result", facts);
    } else {
        error = json_object_new_object();
        cib_put(error, "code", rc_key(err.rc));
        cib_put(error, "message", err.msg);
        cib_put(error, "hint", err.hint);
        put_json(answer, "error", error);
    }
    (void)fputs(json_object_to_json_string_ext(answer, JSON_C_TO_STRING_PLAIN), stdout);
    (void)json_object_put(answer);
    return fflush(stdout) == 0 ? 0 : 1;
}
