/*
 * config/model.h - a configuration as a JSON object, whether it comes from a file or from the cluster:
 *
 *   {"options": {KEY: VALUE},                                       those that differ from their default
 *    "volumes": {NAME: {"type", "source", "limit"}},                 the last where it is set
 *    "witness": a volume's name, or a device's path;                 where there is one
 *    "fences":  {NAME: {"agent", "level", "nodes": [NAME…], "parameters": {KEY: VALUE}}},
 *    "rules":   {"KIND VM…": {"kind", "vms": [NAME…], "possible": [NODE…], "preferred": [NODE…]}},
 *    "origin":  {"manager": "pacemaker", "nodes": [NAME…], "resources": [ID…]},
 *                                               in a document made of Pacemaker's (import/released.c)
 *    "alerts":  {NAME: {"mail" or "program", "recipient", "kinds": [KIND…],
 *                       "parameters": {KEY: VALUE}}},
 *    "sites", "replicas":                                        config/site.h
 *    "vms":     {NAME: {"wanted", "settings": {KEY: VALUE}, "uuid", "xml"}}}
 *                                               in a file's only: "unfit", why `vm add` would refuse the xml;
 *                                               "fitted", what it would make of it, and "adapted", [TEXT…],
 *                                               what it would change
 */
#ifndef CLI_CONFIG_MODEL_H
#define CLI_CONFIG_MODEL_H

#include "cli.h"

#define CONFIG_FILE_MAX (64u << 20)
#define VOLUME_DIR      "/var/lib/clusterd/volumes" /* the same on every node */

/* Puts a rule (taken over) into a model's rules; false: it is there already. */
bool config_put_rule(struct json_object *rules, struct json_object *rule);
/* Sorts names, and leaves each once: the order of a rule's or a fence device's means nothing. */
void config_sort(struct json_object *names);
/* An empty model, and its members. */
struct json_object *config_new(void);
void config_put(struct json_object *o, const char *key, struct json_object *value);
void config_put_text(struct json_object *o, const char *key, const char *value);

/* What a file says (config/file.c); NULL with the error printed: it cannot be read, fails its schema, or
 * makes no sense. */
struct json_object *config_from_file(struct cli *c, const char *path);
/* What the cluster has: 0 and *model (owned by the caller), or a code with the error printed. states: {VM:
 * state}, for what may be changed (may be NULL). */
int config_from_cluster(struct cli *c, struct json_object *states, struct json_object **model);
/* The document that `config apply` reads, as text (owned by the caller). */
char *config_to_xml(struct json_object *model, const char *cluster);
/* True when two domain XMLs say the same: white space, the way a uuid is written, and what only one of them
 * has of the uuid and the MAC addresses, aside. */
bool config_same_domain(const char *a, const char *b);

#endif
