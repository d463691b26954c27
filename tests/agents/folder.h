/* A temporary directory for a test's files. */
#ifndef TESTS_AGENTS_FOLDER_H
#define TESTS_AGENTS_FOLDER_H

#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

extern char dir[]; /* where it is */

/* What the group of tests begins and ends with. */
int folder_make(void **state);
int folder_remove(void **state);

/* A path in it; the last four are kept. */
const char *in_dir(const char *name);
void write_file(const char *path, const char *text);
/* A file in it, with the folders that lead there. */
void put(const char *name, const char *text);

#endif
