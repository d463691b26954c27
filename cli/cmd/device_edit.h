/*
 * device_edit.h - what the commands that change one device have in common. Each edits elements of the domain
 * XML, keeps the rest of its text, and applies the result as `vm edit` does.
 *
 * The functions that return an int return 0, or the code of the printed error.
 */
#ifndef CLI_DEVICE_EDIT_H
#define CLI_DEVICE_EDIT_H

#include "cli.h"
#include "domain/domain.h"
#include "domain/xml_edit.h"

struct device_edit {
    struct cli *c;
    struct json_object *vm; /* owned */
    struct domain d;
    struct xml_edit text;
    xmlNode *devices;
    xmlNode *draft; /* owned; a copy of <devices> that receives new elements */
};

/* Loads the definition of the VM that the first argument names, and calls `edit`. */
int device_edit_run(struct cli *c, int (*edit)(struct device_edit *e));
/* Adds the elements that were appended to the draft, and sends the edited definition. */
int device_edit_apply(struct device_edit *e);
int device_edit_fail(const struct device_edit *e, const struct err *err);

/* Returns NULL after printing an error. */
const struct domain_disk *device_edit_find_drive(const struct device_edit *e, const char *target);

void device_append_name(struct cli_text *list, const char *word);

#endif
