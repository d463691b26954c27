/*
 * cib.h - the program `cib`, which converts a Pacemaker configuration (CIB) to JSON, called the facts.
 *
 *   cib <CIB >FACTS
 *
 * Pacemaker's library upgrades old schemas and evaluates rules and sets of attributes. Resources and nodes
 * are read from the XML, because Pacemaker 3 keeps its structures private. This is a separate program so
 * that clusterctl does not load that library, which exits on unexpected input. The facts are one JSON
 * object:
 *
 *   {"name": TEXT, "properties": {KEY: VALUE},
 *    "nodes": [{"name", "standby", "remote", "guest"}…],
 *    "resources": [{"id", "class", "provider", "type", "group", "clone", "managed", "parameters": {…},
 *                   "meta": {…}, "timeouts": {ACTION: MS}}…],
 *    "locations": [{"id", "resources": [ID…], "scores": {NODE: SCORE}, "role", "discovery"}…],
 *    "colocations": [{"id", "score", "attribute", "sets": [[ID…]…]}…],
 *    "orders": [{"id", "optional", "special", "sets": [[ID…]…]}…],
 *    "tickets": [{"id", "ticket", "resources": [ID…]}…],
 *    "levels": [{"node", "level", "devices": [ID…]}…],
 *    "ambiguous_levels": [NODE…],
 *    "alerts": [{"id", "path", "recipient", "kinds": [TEXT…], "parameters": {…}}…],
 *    "acls": BOOL}
 *
 * - A node's "guest" is the resource that the node runs in.
 * - A colocation links each of its sets with the next set.
 * - An order is "special" unless it means "start all of one set, then start the next".
 * - "ambiguous_levels" lists the nodes that match several patterns or attributes of fencing levels.
 * - "alerts" has one entry per recipient.
 * - Members without a value are omitted.
 * - Only primitives and bundles are listed. A reference to a group, clone, template or tag is replaced by
 *   its members.
 */
#ifndef CLI_IMPORT_CIB_H
#define CLI_IMPORT_CIB_H

#include "common/json_access.h"

#include <regex.h>

#include <crm/common/xml.h>
#include <crm/crm.h>
#include <crm/pengine/rules.h>
#if __has_include(<crm/common/xml_element.h>) /* Pacemaker 3 */
#include <crm/common/xml_element.h>
#endif

struct cib_node {
    const char *name;
    GHashTable *attributes;
};

struct cib {
    xmlNode *root, *configuration;
    crm_time_t *now;
    GList *nodes;      /* list of struct cib_node, sorted by name */
    GHashTable *by_id; /* maps the ID of each resource, group, clone, template and tag to its element */
    struct json_object *facts;
};

/* A resource ID that matched an rsc-pattern. Rules refer to the parts of the match as %0 to %9. */
#define CIB_MATCH_PARTS 10
struct cib_match {
    char *id;
    regmatch_t part[CIB_MATCH_PARTS];
};

/* Adds the member to `o` only if `text` is not NULL. */
void cib_put_text_if_set(struct json_object *o, const char *key, const char *text);
/* Returns an element's attribute (borrowed), or NULL. */
const char *cib_attribute(const xmlNode *n, const char *name);
/* cib_child() returns the first child element with this name, and cib_next_sibling_of_same_name() the next
 * sibling with the same name. Both return NULL if there is none. */
xmlNode *cib_child(const xmlNode *parent, const char *name);
xmlNode *cib_next_sibling_of_same_name(const xmlNode *n);

/* Returns an empty hash table that owns its keys and values. */
GHashTable *cib_table(void);
/* Adds to `table` the name/value pairs from the parent's child elements called `set_tag`, such as
 * <meta_attributes>. Keeps keys that the table already has. `rule_context` is the context for evaluating
 * Pacemaker rules in those elements, or NULL. */
void cib_read_attribute_sets(struct cib *c, const xmlNode *parent, const char *set_tag,
                             const pe_rule_eval_data_t *rule_context, GHashTable *table);
/* Evaluates a Pacemaker rule. `attributes` and `match` may be NULL. */
bool cib_rule_passes(struct cib *c, xmlNode *rule, GHashTable *attributes, struct cib_match *match);
unsigned cib_interval_ms(const char *text);
/* Converts a hash table of strings to a JSON object, sorted by key. */
struct json_object *cib_hash_table_to_json(GHashTable *table);

/* Each cib_read_*() function below adds one part of the CIB to the JSON output, c->facts. Call them in
 * this order. */
void cib_read_resources(struct cib *c);
void cib_read_nodes(struct cib *c);
void cib_read_constraints(struct cib *c);
void cib_read_fencing_levels(struct cib *c);
void cib_read_alerts(struct cib *c);

/* Appends to `list` the primitives and bundles that an ID refers to, without duplicates. */
void cib_collect_member_resources(struct cib *c, const char *id, struct json_object *list);

#endif
