/* gather.h - asks all nodes for the parts of a bug report (agents/host/report/part.h). */
#ifndef CLI_REPORT_GATHER_H
#define CLI_REPORT_GATHER_H

#include <stdio.h>

#include "cli.h"

/* Writes a line {"node", "part", "result"} to `replies` for each reply. Returns [{"name", "reached",
 * "errors": [TEXT…]}…], owned by the caller. */
struct json_object *gather_report_parts(struct cli *c, int64_t since_ms, FILE *replies);

#endif
