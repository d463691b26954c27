/*
 * config/model.h - a configuration as a JSON object, whether it comes from a file or from the cluster:
 *
 *   {"options": {KEY: VALUE},                                       those that differ from their default
 *    "volumes", "fences", "alerts", "sites", "networks": {NAME: OBJECT},
 *    "replicas": {VM: OBJECT},
 *    "rules":   {"KIND VM…": OBJECT},
 *    "witness": a volume's name, or a device's path;                 where there is one
 *    "origin":  {"manager": "pacemaker", "nodes": [NAME…], "resources": [ID…]},
 *                                               in a document made of Pacemaker's (import/released.c)
 *    "vms":     {NAME: {"wanted", "settings": {KEY: VALUE}, "uuid", "xml"}}}
 *                                               in a file's only: "unfit", why `vm add` would refuse the xml;
 *                                               "fitted", what it would make of it, and "adapted", [TEXT…],
 *                                               what it would change; "fitted_earlier", what earlier
 *                                               releases made of it
 *
 * An OBJECT has the IN_CONFIG fields of its type (core/objects/field.h). An attribute of the document is a
 * text, and is left out at its default; a flag is "yes". Child elements are [NAME…] or {KEY: VALUE}.
 *
 * A site is known by its authority, which is no secret: so a document makes it known again without a key.
 */
#ifndef CLI_CONFIG_MODEL_H
#define CLI_CONFIG_MODEL_H

#include "cli.h"
#include "core/objects/field.h"

#define CONFIG_FILE_MAX (64u << 20)
#define VOLUME_DIR      "/var/lib/clusterd/volumes" /* the same on every node */

/* The objects of one type in a configuration. */
struct config_part {
    const struct object_type *type;
    const char *list;    /* its key in the model and in `OBJECT list`, and its XML element: "volumes" */
    const char *element; /* of each object, and the first word of its commands: "volume" */
    bool optional;       /* older versions do not know it: they have none, and an empty list is not written */
    bool secrets;        /* `OBJECT list` masks values unless it is asked for them */
    const char *first;   /* "a,b": attributes that are written before the others, which are in table order */
};
extern const struct config_part config_volumes, config_fences, config_rules, config_alerts, config_sites,
    config_replicas, config_networks;

/* Puts a rule (taken over) into a model's rules; false: it is there already. */
bool config_put_rule(struct json_object *rules, struct json_object *rule);
/* An empty model. */
struct json_object *config_new(void);
/* Sets a field that is an attribute, unless text is NULL or the default. */
void config_put_value(struct json_object *o, const struct field *f, const char *text);
/* Sets a field that is a list (taken over). Names are sorted, because their order means nothing. */
void config_put_list(struct json_object *o, const struct field *f, struct json_object *items);
/* "a,b" of an array of texts; owned by the caller. */
struct json_object *config_join(struct json_object *words);

/* What a file says (config/file.c); NULL with the error printed: it cannot be read, fails its schema, or
 * makes no sense. */
struct json_object *config_from_file(struct cli *c, const char *path);
/* What the cluster has: 0 and *model (owned by the caller), or a code with the error printed. states: {VM:
 * state}, for what may be changed (may be NULL). */
int config_from_cluster(struct cli *c, struct json_object *states, struct json_object **model);
/* The document that `config apply` reads, as text (owned by the caller). */
char *config_to_xml(struct json_object *model, const char *cluster);
/* A domain XML without the white space between its elements (owned by the caller); NULL if it is invalid. */
struct _xmlDoc *config_parse_domain(const char *text);
/* True when two domain XMLs say the same: white space, the way a uuid is written, and what only one of them
 * has of the uuid and the MAC addresses, aside. */
bool config_same_domain(const char *a, const char *b);

#endif
