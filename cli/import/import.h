/*
 * import.h - `clusterctl config import pacemaker`: converts a Pacemaker configuration to a clusterd
 * configuration, with remarks about everything that has no equivalent.
 *
 * The program `cib` reads the file and prints its facts (cib.h). The conversion does no I/O, except that
 * it reads the domain XML files on this host.
 */
#ifndef CLI_IMPORT_IMPORT_H
#define CLI_IMPORT_IMPORT_H

#include "cli.h"

/* The kinds of remark, in the order in which they are printed. */
enum remark {
    REMARK_TO_DO,    /* something that the operator must do before applying the configuration */
    REMARK_LEFT_OUT, /* not imported */
    REMARK_DIFFERS,  /* imported, but behaves differently */
    REMARKS,
};

struct import {
    const char *root;          /* prefix for the paths of domain XML files (--root), or "" */
    struct json_object *facts; /* borrowed; cib.h */
    struct json_object *model; /* config/model.h */
    /* Maps a Pacemaker resource ID to its VM's name. A null value marks a resource that is not imported as
     * a VM, but is already dealt with, so that it is not also reported as unsupported. */
    struct json_object *vm_of;
    struct json_object *cloned;     /* the IDs of the resources in clones, as keys with null values */
    struct json_object *refused;    /* {RESOURCE: true}: VMs that are left out because of their storage */
    struct json_object *mounted_at; /* {VOLUME: DIRECTORY}: where Pacemaker mounts each exclusive volume */
    /* {RESOURCE: true}: Pacemaker storage resources that clusterd's volumes replace. */
    struct json_object *storage;
    /* The remarks, keyed by kind, text and remedy: {"KIND TEXT": {"kind", "names", "text", "remedy"}}. */
    struct json_object *remark;
};

/* Adds a remark about the object `object_name`. Identical remarks are merged into one that lists all the
 * names. `remedy` says what the operator should do, or is NULL. */
void import_add_remark(struct import *im, enum remark kind, const char *object_name, const char *remedy,
                       const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/* Returns all remarks as [{"kind", "names", "text", "remedy"}…], the most important kind first. The caller
 * owns the list. */
struct json_object *import_list_remarks_by_kind(struct import *im);

bool import_json_member_equals(struct json_object *o, const char *key, const char *value);
/* Whether the JSON member `key` of `o` equals one of `values` (NULL-terminated), ignoring case. */
bool import_json_member_equals_any(struct json_object *o, const char *key, const char *const *values);
bool import_is_vm(struct json_object *resource);
/* Whether a volume can have this path as its source. */
bool import_source_path_is_valid(const char *path);
/* Reads a Pacemaker boolean. Returns `otherwise` if the member is missing. */
bool import_parse_boolean_member(struct json_object *o, const char *key, bool otherwise);
/* Converts a Pacemaker duration ("60", "60s", "1min") to milliseconds. Returns -1 if it is invalid. */
int64_t import_parse_duration_ms(const char *text);
/* Whether the text is valid in a configuration file: it has no control characters, and is not too long. */
bool import_text_is_valid(const char *text);
/* Finds a node of the Pacemaker cluster by name, ignoring case, and skipping remote and guest nodes.
 * Returns the name as spelled in the CIB's node list, or NULL. */
const char *import_find_node(struct import *im, const char *name, size_t len);
/* Derives a valid clusterd name from `text` that is not yet a key of `used_names`. */
void import_make_unique_name(const char *text, struct json_object *used_names, char out[64]);

/* Each import_*() function in the block below converts one part of the Pacemaker configuration. Call them
 * in this order. */
void import_vms(struct import *im); /* also adds the volumes that the VMs need */
void import_fences(struct import *im);
void import_rules(struct import *im);
void import_vm_start_order(struct import *im);
void import_alerts(struct import *im);
void import_options(struct import *im); /* also adds the remarks about nodes and unsupported resources */

/* Returns the names of the VMs among these resources, without duplicates. The caller owns the list. */
struct json_object *import_map_resources_to_vms(struct import *im, struct json_object *resources);
/* Returns the resource IDs of each Pacemaker group as {GROUP: [RESOURCE…]}, owned by the caller. */
struct json_object *import_collect_group_members(struct import *im);

/* Adds the volumes that hold the VMs' disks to the configuration. `disks` is [{"path", "vm": the VM's
 * resource ID, "secret": the UUID of the disk's libvirt secret, if any}…]. */
void import_volumes(struct import *im, struct json_object *disks);

/* Converts a CIB in JSON form (`facts`, see cib.h) to a clusterd configuration; never fails. Sets *model
 * and *remarks, both owned by the caller, and writes the cluster's name to `cluster_name_out`. */
void import_model_from_parsed_cib(struct json_object *facts, const char *xml_path_prefix,
                                  struct json_object **model, struct json_object **remarks,
                                  char cluster_name_out[64]);
/* Like import_model_from_parsed_cib(), for a CIB file. Returns 0, or the code of the printed error. */
int import_pacemaker_config(struct cli *c, const char *path, const char *xml_path_prefix,
                            struct json_object **model, struct json_object **remarks,
                            char cluster_name_out[64]);

/* Checks that a configuration imported from Pacemaker is safe to apply: Pacemaker must no longer manage
 * its VMs. If a host cannot be queried, asks the operator to confirm this. Returns 0, or the code of the
 * printed error. Any other configuration passes without a check. */
int import_check_pacemaker_released_vms(struct cli *c, struct json_object *model);

#endif
