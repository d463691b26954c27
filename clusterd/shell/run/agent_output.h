/*
 * agent_output.h - parses an agent's output, in which results are `key: value` lines
 * (common/agent_protocol.h).
 */
#ifndef CLUSTERD_SHELL_AGENT_OUTPUT_H
#define CLUSTERD_SHELL_AGENT_OUTPUT_H

#include <stddef.h>

#include "common/agent_protocol.h"
#include "core/event.h"

/* Returns the next line and stores its length in *len, or returns NULL at the end. *cursor is the read
 * position: set it to the start of the output before the first call. */
const char *output_next_line(const char **cursor, size_t *len);
/* Returns true if the line begins with `key:`. */
bool line_has_key(const char *line, size_t len, enum agent_result key);
/* Returns the value of a `key: value` line and updates *len to its length. Returns NULL if the line has
 * another key. */
const char *line_value_for_key(const char *line, size_t *len, enum agent_result key);
/* Copies the value of the last `key: value` line into `out`, skipping values that are empty or too long
 * for it. Returns false if there is none. */
bool output_find_value(const char *output, enum agent_result key, char *out, size_t size);

/* These copy an agent's results into the event e as key-value pairs, from the whole output or from one
 * line. Only the keys that common/agent_protocol.h assigns to the destination `route` are copied. They
 * return 0 or the error of event_put(). */
int output_copy(const char *output, enum result_route route, unsigned level, struct event *e);
int line_copy_result_to_event(const char *line, size_t len, enum result_route route, struct event *e);

#endif
