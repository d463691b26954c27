/* drill_report.h - prints the plan of a drill, and its report as text or HTML. */
#ifndef CLI_DRILL_REPORT_H
#define CLI_DRILL_REPORT_H

#include "cli.h"

/* `plan` is the reply to `drill plan`. */
void drill_print_plan(struct json_object *plan);
/* `op` is the drill's operation, with the member "drill". */
void drill_print_report(struct json_object *op);
/* Writes a self-contained HTML page. Returns 0, or the code of the printed error. */
int drill_write_html_report(struct cli *c, struct json_object *op, const char *path);

#endif
