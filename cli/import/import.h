/*
 * import.h - `clusterctl config import pacemaker`: from what a Pacemaker cluster is told to a configuration
 * of ours, and a list of what has no counterpart.
 *
 * The program `cib` reads the file (cib.h). What is made of its facts are pure functions, apart from the
 * domain XMLs, which they read on this host.
 */
#ifndef CLI_IMPORT_IMPORT_H
#define CLI_IMPORT_IMPORT_H

#include "cli.h"

/* How a remark matters: they are printed in this order. */
enum remark {
    REMARK_TO_DO,    /* before the document is applied */
    REMARK_LEFT_OUT, /* the document lacks it */
    REMARK_DIFFERS,  /* it has it, and it will work differently */
    REMARKS,
};

struct import {
    const char *root;            /* the host's files are below it; "": this host's own */
    struct json_object *facts;   /* borrowed; cib.h */
    struct json_object *model;   /* config/model.h */
    struct json_object *vm_of;   /* {RESOURCE: VM}; null: it is a VM's, or was one, and all is said of it */
    struct json_object *cloned;  /* {RESOURCE: null}, of those that run on many nodes */
    struct json_object *refused; /* {RESOURCE: true}: VMs that are left out because of their storage */
    struct json_object *mounted_at; /* {VOLUME: DIRECTORY}: where Pacemaker mounts each exclusive volume */
    struct json_object *storage;    /* {RESOURCE: true}: storage that clusterd takes over */
    struct json_object *remark;     /* {"KIND TEXT": {"kind", "names", "text", "remedy"}} */
};

/* What many have in common is one remark that names them all. remedy: what to do; NULL: nothing. */
void import_say(struct import *im, enum remark kind, const char *name, const char *remedy, const char *fmt,
                ...) __attribute__((format(printf, 5, 6)));
/* All remarks: [{"kind", "names", "text", "remedy"}…], in the order in which they matter; owned by the
 * caller.
 */
struct json_object *import_remarks(struct import *im);

bool import_is(struct json_object *o, const char *key, const char *value);
/* values: terminated by NULL. */
bool import_is_any(struct json_object *o, const char *key, const char *const *values);
bool import_is_vm(struct json_object *resource);
/* Whether a volume can have this path as its source. */
bool import_source_valid(const char *path);
/* Pacemaker's words for true; a missing one is `otherwise`. */
bool import_true(struct json_object *o, const char *key, bool otherwise);
/* A time as Pacemaker writes it ("60", "60s", "1min"), in ms; -1: it is none. */
int64_t import_ms(const char *text);
/* Whether a document can have the text: it has no control characters, and is not too long. */
bool import_plain(const char *text);
/* A member of the Pacemaker cluster, as it calls itself, by its name in any case; NULL: there is none. */
const char *import_node(struct import *im, const char *name, size_t len);
/* A name that the cluster takes, made of a text, and which is not yet in `taken`. */
void import_name(const char *text, struct json_object *taken, char out[64]);

/* Each part of the model, in this order. */
void import_vms(struct import *im); /* with the volumes that they need */
void import_fences(struct import *im);
void import_rules(struct import *im);
void import_orders(struct import *im);
void import_alerts(struct import *im);
void import_options(struct import *im); /* and what is left: nodes, other resources, alerts */

/* The VMs among some resources, each once; owned by the caller. */
struct json_object *import_vms_of(struct import *im, struct json_object *resources);
/* {GROUP: [RESOURCE…]}; owned by the caller. */
struct json_object *import_groups(struct import *im);

/* Adds the volumes that hold the disks. disks: [{"path", "vm": RESOURCE, "secret": UUID}…]. */
void import_volumes(struct import *im, struct json_object *disks);

/* What is made of cib.h's facts, whatever they say: *model and *remarks (owned by the caller), and the
 * cluster's name. */
void import_facts(struct json_object *facts, const char *root, struct json_object **model,
                  struct json_object **remarks, char name[64]);
/* The same of a file: 0 with *model and *remarks (owned by the caller) and the cluster's name, or a code with
 * the error printed. */
int import_pacemaker(struct cli *c, const char *path, const char *root, struct json_object **model,
                     struct json_object **remarks, char name[64]);

/* Whether a document that was made so may be applied: Pacemaker has let go of its VMs, or an operator says so
 * where nobody can look. 0, also for any other document, or a code with the error printed. */
int import_check_released(struct cli *c, struct json_object *model);

#endif
