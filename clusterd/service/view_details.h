/* view_details.h - adds what the VM's node has reported (shell/vm/details.h) to a VM's JSON document. */
#ifndef CLUSTERD_SERVICE_VIEW_DETAILS_H
#define CLUSTERD_SERVICE_VIEW_DETAILS_H

#include "service/view.h"

/* Adds "addresses", "os", "memory_used_mib" and "disk_usage", as far as they are known. */
void view_put_vm_details(const struct view *v, const struct vm *vm, struct json_object *o);

#endif
