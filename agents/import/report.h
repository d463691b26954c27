/*
 * report.h - the output of the program `import`: one JSON object per line, with one of the members
 * "progress", "result" and "error". cli/vm/import_reader.c reads it.
 */
#ifndef CLUSTERD_AGENTS_IMPORT_REPORT_H
#define CLUSTERD_AGENTS_IMPORT_REPORT_H

#include "common/json_access.h"

/* Prints the text, unless the last line is less than a few seconds old. Long work must keep calling this. */
void report_progress(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Takes ownership of the result. */
void report_result(struct json_object *result);
void report_error(const struct err *e);

#endif
