/*
 * lists.h - the lists of `status` and of each `X list`, as tables. Each takes the document that holds its
 * key.
 */
#ifndef CLI_LISTS_H
#define CLI_LISTS_H

#include <json-c/json.h>

#include "cli.h"

/* Returns a text such as " (was running)" to follow an unknown state, and otherwise "". */
struct cli_text describe_last_known_state(struct json_object *node_or_vm);
/* Says why the VM's state is unknown. Returns NULL if it is known. */
const char *describe_unknown_reason(struct json_object *vm);

void list_nodes(struct json_object *document);
void list_vms(struct json_object *document);
void list_volumes(struct json_object *document);
void list_operations(struct json_object *document);

#endif
