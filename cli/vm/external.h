/* external.h - clusterctl's checks and prompts before a VM migrates to or from an external host. */
#ifndef CLI_EXTERNAL_H
#define CLI_EXTERNAL_H

#include "cli.h"

/* Adds --network to the agent's parameters. */
void external_put_network_mapping(const struct cli *c, struct json_object *params);
/*
 * On a terminal, asks for a replacement for each missing network, and adds the answers to --network.
 * `choices` is "networks" from the agent's report, or NULL. Returns true if every missing network now has
 * a replacement.
 */
bool external_prompt_network_mapping(struct cli *c, const char *vm, struct json_object *choices);

/* The next two functions print no errors. If a host cannot be queried from here, the cluster's own checks
 * still apply. */

/* Before `vm migrate --to-host`, asks the operator to choose a replacement for each network that the
 * target host lacks. Also names the backing files that will stay behind. */
void external_prepare_outgoing_migration(struct cli *c);
/* Before `vm add --from URI`, checks the VM's disks and networks with the agent's action `survey`, and
 * prompts for missing networks. Returns the agent's report (owned by the caller), or NULL. */
struct json_object *external_prepare_incoming_migration(struct cli *c, const char *xml);

/* `check_report` is the report from external_prepare_incoming_migration(). Refuses the import if the agent
 * could not determine whether a disk is on shared storage (D1). Returns 0, or the code of the printed error.
 */
int external_refuse_import_if_check_failed(struct cli *c, struct json_object *check_report);

#endif
