/* draft.h - lets the user edit a text in a temporary file. */
#ifndef CLI_DRAFT_H
#define CLI_DRAFT_H

#include "cli.h"

struct draft {
    char path[256]; /* the file, readable only by its owner */
};

/* Writes the text to a new file whose name includes `file_name_prefix`. Returns 0, or the code of the printed
 * error. */
int draft_init(struct draft *d, struct cli *c, const char *file_name_prefix, const char *text);
/* Opens the file in $VISUAL, $EDITOR or the system's editor. Returns 0, or the code of the printed error. */
int draft_open_in_editor(const struct draft *d, struct cli *c);
/* Removes the file. It is never removed automatically, because it may be the only copy of the user's
 * edits. */
void draft_remove(const struct draft *d);

#endif
