/*
 * config/site.h - sites and replicas as parts of a configuration (config/model.h):
 *
 *    "sites":    {NAME: {"authority", "addresses", "volume", "share"}}, each where there is one
 *    "replicas": {VM: {"site", "every_ms", "points", "limit", "paused", "disks"}}
 *
 * A site is known by its authority, which is no secret: so a document makes it known again without a key.
 */
#ifndef CLI_CONFIG_SITE_H
#define CLI_CONFIG_SITE_H

#include "config/diff.h"

struct _xmlNode;

/* Puts what the cluster has into a model. 0, or the code of the printed error. */
int config_get_sites(struct cli *c, struct json_object *model);
/* To XML, and from there: the attributes of <site> or <replica> as members of o. */
void config_add_sites(struct _xmlNode *root, struct json_object *model);
void config_read_site(struct json_object *o, struct _xmlNode *n);

/* The individual commands, each at its place: before VMs and volumes go, after VMs have come. leaves: whether
 * the VM is removed, maybe to be added anew. */
typedef bool config_leaves(const char *vm, struct json_object *now, struct json_object *wanted);
void diff_sites(struct changes *d, struct json_object *now, struct json_object *wanted);
void diff_replicas_removed(struct changes *d, struct json_object *now, struct json_object *wanted,
                           config_leaves *leaves);
void diff_replicas(struct changes *d, struct json_object *now, struct json_object *wanted,
                   config_leaves *leaves);
void diff_sites_removed(struct changes *d, struct json_object *now, struct json_object *wanted);

#endif
