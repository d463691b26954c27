/*
 * config/model.h - a configuration as a JSON object, whether it comes from a file or from the cluster:
 *
 *   {"options": {KEY: VALUE},                                       of a cluster: those not at the default
 *    "earlier_defaults": {KEY: row of `option list`},                of an upgraded cluster (K1)
 *    "volumes", "fences", "alerts", "sites", "networks", "vlans", "roles": {NAME: OBJECT},
 *    "replicas": {VM: OBJECT},
 *    "rules":   {"KIND VM…": OBJECT},
 *    "zones":   {"node NAME", "volume NAME" or "witness": ZONE},
 *    "witness": a volume's name, or a device's path;                 where there is one
 *    "origin":  {"manager": "pacemaker", "nodes": [NAME…], "resources": [ID…]},
 *                                               in a document made of Pacemaker's (import/released.c)
 *    "vms":     {NAME: {"wanted", "settings": {KEY: VALUE}, "uuid", "xml"}}}
 *                                               in a file's only: "unfit", why `vm add` would refuse the xml;
 *                                               "fitted", what it would make of it, and "adapted", [TEXT…],
 *                                               what it would change; "fitted_earlier" (LEGACY), what
 *                                               0.1.0 made of it; "unchanged" and "same_uuid", the cached
 *                                               results of comparing it with the cluster's
 *
 * A cluster's "xml" includes the VM's pending changes. If its VMs have "lacks_itco" (domain/admit.h), it
 * stores a file's "fitted_without_itco".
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

struct _xmlDoc;  /* NOLINT(bugprone-reserved-identifier): libxml2's name */
struct _xmlNode; /* NOLINT(bugprone-reserved-identifier) */

#define CONFIG_FILE_MAX (512u << 20)                /* room for the export of the largest cluster state */
#define VOLUME_DIR      "/var/lib/clusterd/volumes" /* the same on every node */

/* The objects of one type in a configuration. */
struct config_part {
    const struct object_type *type;
    const char *list;    /* its key in the model and in `OBJECT list`, and its XML element: "volumes" */
    const char *element; /* of each object, and the first word of its commands: "volume" */
    bool optional;       /* an empty list is not written */
    bool secrets;        /* `OBJECT list` masks values unless it is asked for them */
    const char *first;   /* "a,b": attributes that are written before the others, which are in table order */
    const char *group;   /* the first words of its commands, if they differ from `element` */
};
extern const struct config_part config_volumes, config_fences, config_rules, config_alerts, config_sites,
    config_replicas, config_networks, config_vlans, config_roles;

/* The key of a rule in a model; owned by the caller. */
char *config_rule_name(struct json_object *rule);
/* Puts a rule (taken over) into a model's rules; false: it is there already. */
bool config_put_rule(struct json_object *rules, struct json_object *rule);
/* An empty model. */
struct json_object *config_new(void);
/* An import cannot know what `cluster setup` chooses. If `wanted` is one, this adds the options and networks
 * of `now` that it lacks. */
void config_complete_import(struct json_object *wanted, struct json_object *now);
/* Sets a field that is an attribute, unless text is NULL or the default. */
void config_put_value(struct json_object *o, const struct field *f, const char *text);
/* Sets a field that is a list (taken over). Names are sorted, because their order means nothing. */
void config_put_list(struct json_object *o, const struct field *f, struct json_object *items);
/* Reduces a replica's recovery points to the number that a site keeps. False: they were not above it. */
bool config_limit_points(struct json_object *replica);
/* "a,b" of an array of texts; owned by the caller. */
struct json_object *config_join(struct json_object *words);

/* A configuration file that was read. */
struct config_file {
    const char *path;
    struct json_object *model; /* NULL: the file is malformed or fails its schema */
    /* [{"message", "hint", "line"}]; with "vm" if the fault is that `vm add` would refuse this VM's domain.
     */
    struct json_object *faults;
    struct json_object *warnings; /* [TEXT…] */
    struct json_object
        *lines; /* {OBJECT: {NAME: line}} of the objects without a fault: {"VM": {"web1": 20}} */
    /* With --keep-unlisted: {NAME: line} of the VMs that the file refers to, but does not define. Otherwise
     * NULL, and such a reference is a fault. */
    struct json_object *unlisted;
};

/* Reads a file (file.c); config_file_fini() in any case. Returns 0, also if the file has faults, or the code
 * of a printed error. */
int config_read(struct cli *c, const char *path, bool keep_unlisted, struct config_file *f);
/* Checks a fence device as `fence add` does (S1, S3). */
int config_check_fence(const char *agent, struct json_object *nodes, struct json_object *parameters,
                       struct err *err);
void config_file_fini(struct config_file *f);
/* The model of a file without faults (owned by the caller); NULL with the errors printed. */
struct json_object *config_from_file(struct cli *c, const char *path);
/* schema.c: adds a fault for each deviation from configuration.rng. */
bool config_fits_schema(struct config_file *f, struct _xmlDoc *doc);

/* unlisted.c: adds a fault for each VM of f->unlisted that the cluster lacks too. */
void config_check_unlisted(struct config_file *f, struct json_object *now);
/* Adds the cluster's VMs that `wanted` lacks, with their replicas and all rules that name one of them. */
void config_keep_unlisted(struct json_object *wanted, struct json_object *now);

/* faults.c: adds a fault and returns it (borrowed). line 0: it concerns the whole file; hint may be empty. */
struct json_object *config_fault(struct config_file *f, long line, const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* True unless the file has a fault that config_excuse_existing() could never remove. */
bool config_faults_need_cluster(const struct config_file *f);
/* Removes the faults of domains that the cluster has already, so that it always accepts its own export. */
void config_excuse_existing(struct config_file *f, struct json_object *now);
/* 0 if there are none; else RC_BAD_INPUT. */
int config_print_faults(struct cli *c, struct config_file *f);
/* Appends to a list for cli_fail_all(). */
void config_add_cause(struct json_object *causes, int rc, const char *message, const char *hint);

/* What the cluster has: 0 and *model (owned by the caller), or a code with the error printed. states: {VM:
 * state}, for what may be changed (may be NULL). */
int config_from_cluster(struct cli *c, struct json_object *states, struct json_object **model);
/* zones.c: the key in "zones", where the witness has no name; and the labels of the nodes and volumes. */
struct cli_text config_zone_key(const char *kind, const char *name);
int config_fetch_zones(struct cli *c, struct json_object *model);
/* The document that `config apply` reads, as text (owned by the caller). */
char *config_to_xml(struct json_object *model, const char *cluster);
/* domain_text.c: a copy of a <domain> for another document, which may indent it again. */
struct _xmlNode *config_copy_domain(struct _xmlNode *domain, struct _xmlDoc *to);
/* The text of a <domain> for `vm add` (owned by the caller). One near the size limit loses its indentation.
 */
char *config_domain_text(struct _xmlNode *domain);
/* True if a file's domain XML (b) says the same as the cluster's (a). Only the root elements count. Ignored
 * are white space, the spelling of the UUID, and what `vm add` fills in: the UUID, MAC addresses and the
 * version of the machine type. So are the generation ID, and device addresses that the file omits. */
bool config_same_domain(const char *a, const char *b);
/* False if both have a UUID, and these differ. */
bool config_same_uuid(const char *a, const char *b);
/* Returns a file's domain XML with what it omits and the cluster has filled into `stored`: the UUID, MAC
 * addresses and the version of the machine type. The caller owns the result. */
char *config_complete_domain(const char *xml, const char *stored);

#endif
