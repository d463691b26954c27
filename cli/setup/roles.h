/*
 * roles.h - `cluster setup --roles`: the networks that a new cluster starts with (REQ-F8).
 */
#ifndef CLI_SETUP_ROLES_H
#define CLI_SETUP_ROLES_H

#include "cli.h"
#include "common/err.h"

/* Parses "SUBNET=ROLE+ROLE,…" and appends {"name", "subnet", "roles"} to `networks`. A subnet that is
 * already listed gets the new roles. Returns 0 or RC_USAGE. */
int setup_roles_parse(const char *text, struct json_object *networks, struct err *err);
/* Adds the networks that setup_roles_parse() has appended or changed to the running cluster. Returns 0, or
 * the code of the printed error. */
int setup_roles_store(struct cli *c, struct json_object *networks);

#endif
