/* view_object.h - parts of a VM's document, for requests that do not need all of it. */
#ifndef CLUSTERD_SERVICE_VIEW_OBJECT_H
#define CLUSTERD_SERVICE_VIEW_OBJECT_H

#include "service/view.h"

/* The member "state". Static storage. */
const char *view_vm_state_key(const struct view *v, const struct vm *vm);

#endif
