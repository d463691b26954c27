/*
 * external.h - what clusterctl finds out, and asks, before a VM migrates to or from an external host.
 */
#ifndef CLI_EXTERNAL_H
#define CLI_EXTERNAL_H

#include "cli.h"

/* Adds --network to the agent's parameters. */
void external_put_networks(const struct cli *c, struct json_object *params);
/*
 * On a terminal, asks for a replacement for each missing network, and adds the answers to --network. choices:
 * "networks" of the agent's report, or NULL. True: every missing network has a replacement now.
 */
bool external_ask_networks(struct cli *c, const char *vm, struct json_object *choices);

/* These two print no errors: if a host cannot be queried from here, the cluster's own checks still apply. */

/* For `vm migrate --to-host`. */
void external_prepare_leaving(struct cli *c);
/* For `vm add --from URI`. Returns the report of the agent's action `survey`, owned by the caller, or NULL.
 */
struct json_object *external_prepare_arrival(struct cli *c, const char *xml);

/* Prints a refusal and returns its code if the survey could not tell whether a disk is shared (D1); else 0.
 */
int external_check_survey(struct cli *c, struct json_object *survey);

#endif
