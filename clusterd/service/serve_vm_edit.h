/* serve_vm_edit.h - for the requests with which the daemon itself edits a VM's definition. */
#ifndef CLUSTERD_SERVICE_SERVE_VM_EDIT_H
#define CLUSTERD_SERVICE_SERVE_VM_EDIT_H

#include "service/handler.h"

extern const struct handler nic_handlers[]; /* serve_nic.c */

/* Returns the domain XML for the VM's next start. */
const char *edit_get_definition(const struct vm *vm);
/* Makes the event replace that with `xml`. With the argument "check", a node only checks the new one. */
int edit_fill_event(struct call *c, const struct vm *vm, const char *xml);
/* Returns the differences as a list of texts. */
struct json_object *edit_list_changes(const char *old_xml, const char *new_xml);

#endif
