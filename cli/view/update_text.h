/*
 * update_text.h - the plan and the outcome of a rolling update, for people.
 */
#ifndef CLI_UPDATE_TEXT_H
#define CLI_UPDATE_TEXT_H

#include "cli.h"

/* plan: the answer to `update plan`, with the members that cmd/update.c adds. by_host: their packages. */
void update_print_plan(struct json_object *plan, struct json_object *by_host);
/* op: an update that is done. */
void update_print_outcome(struct json_object *op);

#endif
