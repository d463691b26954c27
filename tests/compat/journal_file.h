/* journal_file.h - reads a journal that record.c has written. Any error ends the program. */
#ifndef TESTS_COMPAT_JOURNAL_FILE_H
#define TESTS_COMPAT_JOURNAL_FILE_H

#include "core/event.h"

struct journal_file {
    const char *path;
    struct buf data;
    struct rd left;
};

void journal_file_open(struct journal_file *file, const char *path);
/* Returns false at the end. Otherwise, the caller must free `e`. */
bool journal_file_next(struct journal_file *file, uint64_t *term, uint64_t *index, struct event *e);
void journal_file_close(struct journal_file *file);

#endif
