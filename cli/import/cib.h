/*
 * cib.h - the program `cib`: what a Pacemaker configuration (CIB) says, as plain facts.
 *
 *     cib <CIB >FACTS
 *
 * Pacemaker's own library resolves what is written in roundabout ways: old schema versions, templates, tags,
 * rules, defaults. It is a program of its own so that clusterctl does not load that library, and because that
 * library ends the process where it meets what it does not expect. The facts are one JSON object:
 *
 *   {"name": TEXT, "properties": {KEY: VALUE},
 *    "nodes": [{"name", "standby", "remote", "guest"}…],          guest: the resource that it runs in
 *    "resources": [{"id", "class", "provider", "type", "group", "clone", "managed", "parameters": {…},
 *                   "meta": {…}, "utilization": {…}, "timeouts": {ACTION: MS}}…],
 *    "locations": [{"id", "resources": [ID…], "scores": {NODE: SCORE}, "role", "discovery"}…],
 *    "colocations": [{"id", "score", "attribute", "sets": [[ID…]…]}…],   each of a set with the next set
 *    "orders": [{"id", "sets": [[ID…]…]}…],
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

#include <stdbool.h>

#include <crm/common/xml.h>
#include <crm/crm.h>
#include <crm/pengine/rules.h>
#include <crm/pengine/status.h>

struct cib {
    pe_working_set_t *set;
    GHashTable *by_id; /* ID, as the CIB has it: pe_resource_t; of a clone's instances the first */
    struct json_object *facts;
};

void cib_put(struct json_object *o, const char *key, const char *text); /* NULL: left out */
/* An attribute of an element, borrowed; NULL: it has none. */
const char *cib_attribute(const xmlNode *n, const char *name);
/* The members of a hash of texts. */
struct json_object *cib_pairs(GHashTable *table);

void cib_nodes(struct cib *c);
void cib_resources(struct cib *c);
/* Once the resources are known. */
void cib_constraints(struct cib *c);
void cib_levels(struct cib *c);
void cib_alerts(struct cib *c);

/* The single resources that an ID means; the caller's array gets them, each once. */
void cib_members(struct cib *c, const char *id, struct json_object *list);

#endif
