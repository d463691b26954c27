/*
 * volume_agents.h - checks the parameters of an exclusive volume's OCF agents against the agents'
 * metadata.
 */
#ifndef CLI_VOLUME_AGENTS_H
#define CLI_VOLUME_AGENTS_H

#include "cli.h"

/* Checks the parameters of a volume's OCF agents. `agents_with_parameters` is a flat list in which each
 * agent's name is followed by its KEY=VALUE parameters. Returns 0, or the code of the printed error. */
int volume_agents_check_parameters(struct cli *c, struct json_object *agents_with_parameters);

#endif
