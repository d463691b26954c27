/* fence_agent.h - reads a fence agent's metadata, and checks a device's parameters against it. */
#ifndef CLI_FENCE_AGENT_H
#define CLI_FENCE_AGENT_H

#include "cli.h"

/*
 * Converts OCF metadata to {"agent", "summary", "description", "parameters": [{"name", "summary", "type",
 * "required", "default", "choices": […], "replaces", "deprecated"}…]}. Empty texts are omitted. The caller
 * owns the result. Returns NULL if the metadata is invalid.
 */
struct json_object *fence_agent_parse_metadata(const char *metadata);
/* Like fence_agent_parse_metadata(), for an agent installed on this host. Returns NULL and sets `err` on
 * failure. */
struct json_object *fence_agent_describe(const char *agent, struct err *err);
/* Returns the names of the fence agents on this host. Returns NULL and sets `err` on failure. */
struct json_object *fence_agents_list(struct err *err);
/* Adds a hint to an "agent not found" error: a similar agent name, or the command that lists the agents.
 * Returns true if a similar name exists. */
bool fence_agent_suggest_similar_name(const char *agent, struct err *err);
/* Whether an agent reads the value of a boolean parameter as true. */
bool fence_agent_value_is_true(const char *value);
/* Checks the parameters in `given_parameters` (KEY or KEY.NODE). `errors` receives the errors: misspelled
 * names and invalid values. `warnings` receives the warnings: other unknown names, which the agent ignores,
 * and missing required parameters. */
void fence_agent_check_parameters(struct json_object *agent, struct json_object *given_parameters,
                                  struct errs *errors, struct errs *warnings);

#endif
