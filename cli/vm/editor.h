/*
 * editor.h - a text that a person edits, in a file of its own.
 */
#ifndef CLI_EDITOR_H
#define CLI_EDITOR_H

#include "cli.h"

struct draft {
    char path[256]; /* of the file, which only its owner may read */
};

/* Writes the text into a new file. 0, or a code of rc.h with the error printed. name: part of the file's. */
int draft_init(struct draft *d, struct cli *c, const char *name, const char *text);
/* Has $VISUAL, $EDITOR, or the system's editor change it. 0, or the same. */
int draft_edit(const struct draft *d, struct cli *c);
/* Removes the file. Else it stays, for the text in it may be all that there is of somebody's work. */
void draft_remove(const struct draft *d);

#endif
