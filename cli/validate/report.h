/* report.h - outputs a validation's results as a document, as text or as HTML. */
#ifndef CLI_REPORT_H
#define CLI_REPORT_H

#include "validate.h"

/*
 * Returns {"verdict": "warning", "passed": 12, "warnings": 1, "failures": 0, "cluster": "prod"|null,
 * "time": "…Z", "version": "1.0", "hosts": ["node1"…], "topics": as in findings.h}, owned by the caller.
 */
struct json_object *report_build_json(const struct validation *v);
/* Prints the failures, then the warnings. With `include_passed`, also prints the passed tests. */
void report_print(struct json_object *document, bool include_passed);
/* Writes a self-contained HTML page. Returns 0, or the code of the printed error. */
int report_write_html(struct cli *c, struct json_object *document, const char *path);

#endif
