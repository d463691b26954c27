/*
 * volume_agents.h - the OCF agents of a volume that one node mounts at a time, and what they say of their
 * parameters.
 */
#ifndef CLI_VOLUME_AGENTS_H
#define CLI_VOLUME_AGENTS_H

#include "cli.h"

/* words: a text for each agent's name and, behind it, for each of its parameters. 0, or the printed error's
 * code. */
int volume_agents_check(struct cli *c, struct json_object *words);

#endif
