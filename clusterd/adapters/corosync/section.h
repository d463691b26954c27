/*
 * section.h - the lines of corosync.conf: `word {`, `word: value`, `}`, each on its own, and comments.
 * Source: corosync.conf(5), coroparse.c. A line ends behind its newline, at `end`.
 */
#ifndef CLUSTERD_ADAPTERS_SECTION_H
#define CLUSTERD_ADAPTERS_SECTION_H

#include "common/buf.h"
#include "common/err.h"

#include <stdbool.h>
#include <stddef.h>

/* The end of the line that begins there, in a text that ends with '\0'. */
const char *section_line_end(const char *line);
/* Nothing, or a comment. */
bool section_is_comment(const char *line, const char *end);
/* It begins the section `word`; NULL: any. */
bool section_opens(const char *line, const char *end, const char *word);
bool section_closes(const char *line, const char *end);
/* The value of "key: value", without its blanks; false: it is another line. */
bool section_value(const char *line, const char *end, const char *key, char *out, size_t size);

/* Takes one line, its newline included; `depth` counts the braces that are open before it. */
typedef void section_line_fn(void *edit, const char *line, const char *end, unsigned depth);
/* Hands each line of the text to `edit_line`, which writes to `out`. Refuses braces that do not match. */
int section_edit(const char *text, section_line_fn *edit_line, void *edit, const struct buf *out,
                 struct err *err);

#endif
