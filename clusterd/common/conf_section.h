/*
 * conf_section.h - parses the lines of corosync.conf: `word {`, `word: value`, `}` and comments. In all
 * functions, `end` points just past the line's newline. Source: corosync.conf(5), coroparse.c.
 */
#ifndef CLUSTERD_COMMON_CONF_SECTION_H
#define CLUSTERD_COMMON_CONF_SECTION_H

#include "common/buf.h"
#include "common/err.h"

#include <stddef.h>

/* Returns a pointer just past the line's newline, or to the text's terminating NUL. */
const char *section_line_end(const char *line);
/* Returns true if the line opens the section `section_name`, or any section if `section_name` is NULL. */
bool section_is_opened_by_line(const char *line, const char *end, const char *section_name);
bool section_is_closed_by_line(const char *line, const char *end);
/* Copies the value of a "key: value" line, without surrounding blanks. Returns false for any other line. */
bool section_parse_key_value(const char *line, const char *end, const char *key, char *out, size_t size);

/* Handles one line, including its newline. `depth` is the number of open braces before the line. */
typedef void section_line_fn(void *edit, const char *line, const char *end, unsigned depth);
/* Passes each line of the text to `edit_line`, which writes to `out`. Fails if the braces are unbalanced. */
int section_edit_each_line(const char *text, section_line_fn *edit_line, void *ctx, const struct buf *out,
                           struct err *err);

#endif
