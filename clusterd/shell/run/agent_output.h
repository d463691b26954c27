/* agent_output.h - what an agent prints: lines, some of them `key: value` (common/agent_protocol.h). */
#ifndef CLUSTERD_SHELL_AGENT_OUTPUT_H
#define CLUSTERD_SHELL_AGENT_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/agent_protocol.h"
#include "core/event.h"

/* The next line, its length in *len; NULL at the end. *at begins as the output. */
const char *output_line(const char **at, size_t *len);
/* The line begins with `key:`. */
bool line_has_key(const char *line, size_t len, enum agent_result key);
/* The value of a line `key: value`, whose length replaces *len; NULL: the line has another key. */
const char *line_value(const char *line, size_t *len, enum agent_result key);
/* The value of the last line `key: value`, copied; false when there is none that fits. */
bool output_value(const char *output, enum agent_result key, char *out, size_t size);

/* These add results that have that route to e. They return 0 or the error of event_put(). */
int output_copy(const char *output, enum result_route route, unsigned level, struct event *e);
int line_copy(const char *line, size_t len, enum result_route route, struct event *e);

#endif
