/*
 * fence_agent.h - what a fence agent says of itself, and whether a device's parameters fit it.
 */
#ifndef CLI_FENCE_AGENT_H
#define CLI_FENCE_AGENT_H

#include "cli.h"

/*
 * From OCF metadata:
 *     {"agent", "summary", "description", "parameters": [{"name", "summary", "type", "required", "default",
 *      "choices": […], "replaces", "deprecated"}…]}
 * where a member that says nothing is left out. Owned by the caller; NULL: it is no such document.
 */
struct json_object *fence_agent_read(const char *metadata);
/* The same of an agent of this host, with libxml2 and Pacemaker asked; NULL: err says why. */
struct json_object *fence_agent_ask(const char *agent, struct err *err);
/* The names of this host's agents; NULL: err says why. */
struct json_object *fence_agents_ask(struct err *err);
/* To the error that this host has no such agent: the one that may be meant, or how to find it.
 * True: there is one of a similar name. */
bool fence_agent_suggest(const char *agent, struct err *err);
/* wrong: parameters (KEY or KEY.NODE) that are a slip of the pen, or whose value the agent would not take.
 * odd: others that it does not know, and would not heed, and those that it needs and are missing. */
void fence_agent_check(struct json_object *agent, struct json_object *pairs, struct errs *wrong,
                       struct errs *odd);

#endif
