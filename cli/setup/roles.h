/*
 * roles.h - `cluster setup --roles`: the networks that a new cluster starts with (REQ-F8).
 */
#ifndef CLI_SETUP_ROLES_H
#define CLI_SETUP_ROLES_H

#include "cli.h"

/* Reads --roles into the array `networks`, as {"name", "subnet", "roles"}. A subnet that is already listed
 * gets the new roles. Appends the arguments of one `network add` per subnet to `network_add_requests`.
 * Returns 0, or the code of the printed error. */
int setup_roles_parse_option(struct cli *c, struct json_object *networks,
                             struct json_object *network_add_requests);
/* Sends the `network add` requests from setup_roles_parse_option() to the running cluster. Returns 0, or
 * the code of the printed error. */
int setup_roles_add_cluster_networks(struct cli *c, struct json_object *network_add_requests);

#endif
