/* update_text.h - prints the plan and the outcome of a rolling update as text. */
#ifndef CLI_UPDATE_TEXT_H
#define CLI_UPDATE_TEXT_H

#include "cli.h"

/* `plan` is the reply to `update plan`, with the members that cmd/update.c adds. `packages_by_host` has each
 * host's package list. */
void update_print_plan(struct json_object *plan, struct json_object *packages_by_host);
void update_print_planned_vm_moves(struct json_object *moves);
/* Prints the planned and the actual duration, migrations and downtime of a completed update. */
void update_print_outcome(struct json_object *op);

#endif
