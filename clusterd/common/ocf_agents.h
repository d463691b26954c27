/*
 * ocf_agents.h - the text that lists a volume's OCF agents in start order.
 *
 * Each agent has a line with its name ("ocf:heartbeat:Filesystem"), followed by one line for each of its
 * parameters ("fstype=xfs").
 */
#ifndef CLUSTERD_COMMON_OCF_AGENTS_H
#define CLUSTERD_COMMON_OCF_AGENTS_H

#include "common/err.h"

#define OCF_AGENTS_SIZE 2048 /* size of the whole text, including the NUL */
#define OCF_AGENTS_MAX  8

/* Copies the line at *at, truncated to `size`, and advances *at. Returns false at the end of the text. */
bool ocf_agents_read_next_line(const char **at, char *line, unsigned size);
/* Whether the line names an agent, rather than a parameter. */
bool ocf_agents_line_is_agent_name(const char *line);
/* Validates the text. Returns 0, or RC_USAGE with a message and a hint in e. */
int ocf_agents_validate_list(const char *text, struct err *e);

#endif
