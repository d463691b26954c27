/* old_rows.h - LEGACY: reads the audit trail rows of 1.0.0 and earlier, which wrote only text. */
#ifndef CLI_RECOVERIES_OLD_ROWS_H
#define CLI_RECOVERIES_OLD_ROWS_H

#include <json-c/json.h>

/* Returns the fields that clusterd/shell/consensus/trail_fields.h describes, and for a fence job and its
 * result also "fenced_node" if the text names it. The caller owns the result. */
struct json_object *old_row_parse_fields(const char *kind, const char *text, const char *why);
/* LEGACY: such a row of 1.1.0 has fields, but they do not say that a node was declared off. */
bool old_row_is_watchdog_takeover(const char *kind, struct json_object *fields, const char *why);

#endif
