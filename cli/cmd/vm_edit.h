/* vm_edit.h - changes the definition of the VM that the command's first argument names, as `vm edit` does. */
#ifndef CLI_VM_EDIT_H
#define CLI_VM_EDIT_H

#include "cli.h"

/* The functions that return an int return 0, or the code of the printed error. */

/* Fetches the VM and its definition into *vm, which the caller owns. */
int vm_edit_fetch(struct cli *c, struct json_object **vm);
/* Returns the definition for the VM's next start, borrowed from `vm`. */
const char *vm_edit_definition(struct json_object *vm);
/* Replaces that definition, and reports when each change takes effect. With --dry-run, only lists the
 * changes. */
int vm_edit_apply(struct cli *c, struct json_object *vm, const char *xml);
/* Sends the command's own request, with which clusterd edits the definition, and reports likewise. Takes
 * `args`. */
int vm_edit_request(struct cli *c, struct json_object *args);
/* Prints the changes of a dry run: {"planned": [TEXT…]}. */
void vm_edit_print_plan(struct cli *c, struct json_object *plan);

#endif
