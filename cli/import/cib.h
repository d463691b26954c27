/*
 * cib.h - the program `cib`: what a Pacemaker configuration (CIB) says, as plain facts.
 *
 *     cib <CIB >FACTS
 *
 * Pacemaker's library upgrades old schemas and evaluates rules and sets of attributes. Resources and nodes
 * are read from the XML, because Pacemaker 3 keeps its structures private. This is a separate program so that
 * clusterctl does not load that library, which exits on unexpected input. The facts are one JSON object:
 *
 *   {"name": TEXT, "properties": {KEY: VALUE},
 *    "nodes": [{"name", "standby", "remote", "guest"}…],          guest: the resource that it runs in
 *    "resources": [{"id", "class", "provider", "type", "group", "clone", "managed", "parameters": {…},
 *                   "meta": {…}, "timeouts": {ACTION: MS}}…],
 *    "locations": [{"id", "resources": [ID…], "scores": {NODE: SCORE}, "role", "discovery"}…],
 *    "colocations": [{"id", "score", "attribute", "sets": [[ID…]…]}…],   each of a set with the next set
 *    "orders": [{"id", "optional", "special", "sets": [[ID…]…]}…],   special: not "start all, then start"
 *    "tickets": [{"id", "ticket", "resources": [ID…]}…],
 *    "levels": [{"node", "level", "devices": [ID…]}…],
 *    "ambiguous_levels": [NODE…],                 several patterns or attributes of levels match these
 *    "alerts": [{"id", "path", "recipient", "kinds": [TEXT…], "parameters": {…}}…],   one for each recipient
 *    "acls": BOOL}
 *
 * A member that says nothing is left out. The resources are single ones; whatever names a group, a clone, a
 * template or a tag names those in it.
 */
#ifndef CLI_IMPORT_CIB_H
#define CLI_IMPORT_CIB_H

#include "common/json_access.h"

#include <regex.h>
#include <stdbool.h>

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
    GList *nodes;      /* struct cib_node, sorted by name */
    GHashTable *by_id; /* the element of each resource, group, clone, template and tag */
    struct json_object *facts;
};

/* A resource ID that matched an rsc-pattern. Rules refer to the parts of the match as %0 to %9. */
#define CIB_MATCH_PARTS 10
struct cib_match {
    char *id;
    regmatch_t part[CIB_MATCH_PARTS];
};

void cib_put(struct json_object *o, const char *key, const char *text); /* NULL: left out */
/* An attribute of an element, borrowed; NULL: it has none. */
const char *cib_attribute(const xmlNode *n, const char *name);
/* The first child element of that name, and the next sibling with the same name; NULL if there is none. */
xmlNode *cib_child(const xmlNode *parent, const char *name);
xmlNode *cib_next(const xmlNode *n);

/* An empty hash that owns its keys and values. */
GHashTable *cib_table(void);
/* Adds the pairs of the parent's sets of that name, except keys that the table has. with: may be NULL. */
void cib_read_sets(struct cib *c, const xmlNode *parent, const char *name, const pe_rule_eval_data_t *with,
                   GHashTable *table);
/* attributes and match may be NULL. */
bool cib_rule_holds(struct cib *c, xmlNode *rule, GHashTable *attributes, struct cib_match *match);
unsigned cib_interval_ms(const char *text);
/* The members of a hash of texts, sorted by key. */
struct json_object *cib_pairs(GHashTable *table);

/* In this order. */
void cib_resources(struct cib *c);
void cib_nodes(struct cib *c);
void cib_constraints(struct cib *c);
void cib_levels(struct cib *c);
void cib_alerts(struct cib *c);

/* The single resources that an ID means; the caller's array gets them, each once. */
void cib_members(struct cib *c, const char *id, struct json_object *list);

#endif
