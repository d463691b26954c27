/* shortcomings_json.h - the open shortcomings of a backup or replica, for programs. */
#ifndef CLUSTERD_COMMON_SHORTCOMINGS_JSON_H
#define CLUSTERD_COMMON_SHORTCOMINGS_JSON_H

#include "common/json.h"
#include "common/shortcomings.h"

/* Adds "shortcomings": [{"kind", "detail", "text"}…] and, unless that is empty, "hint". */
void shortcomings_put_json(struct json_object *o, const char *list, const char *accepted, const char *vm);

#endif
