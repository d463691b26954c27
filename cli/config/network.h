/*
 * config/network.h - networks as a part of a configuration (config/model.h):
 *
 *    "networks": {NAME: {"subnet", "roles": "migration,storage", "order", "limit"}}, the last two where set
 */
#ifndef CLI_CONFIG_NETWORK_H
#define CLI_CONFIG_NETWORK_H

#include "config/diff.h"

struct _xmlNode;

/* Puts what the cluster has into a model. 0, or the code of the printed error. */
int config_get_networks(struct cli *c, struct json_object *model);
/* To XML, and from there: the attributes of <network> as members of o. */
void config_add_networks(struct _xmlNode *root, struct json_object *model);
void config_read_network(struct json_object *o, struct _xmlNode *n);
/* The individual commands: those that go first, for another may get their subnets. */
void diff_networks(struct changes *d, struct json_object *now, struct json_object *wanted);

#endif
