/* definition_check.h - finds out whether a definition could start, before it is stored. */
#ifndef CLUSTERD_SERVICE_DEFINITION_CHECK_H
#define CLUSTERD_SERVICE_DEFINITION_CHECK_H

#include "service/handler.h"

/* Adds a warning to d->adapted if no node has the capacity for d. `vm` is NULL for a new VM. */
void definition_warn_about_capacity(const struct call *c, const struct vm *vm, struct domain_vm *d);
/* Refuses an interface on the parent bridge of a VLAN, unless `vm` has had it (vlan_guests.h). */
int definition_check_vlans(struct call *c, const struct vm *vm, const struct domain *d, struct err *err);

/*
 * These answer a request with the member "check", which changes nothing. The answer is that of a node's
 * action `check-domain` (agents/host/host.h). They return REQUEST_DEFERRED, or a code with c->err set.
 */

/* Checks the definition in c->event. `vm` is NULL for a new VM. */
int definition_ask_node(struct call *c, const struct vm *vm);
/* Checks the definition that the VM's next start uses. */
int definition_ask_node_for_next_start(struct call *c, const struct vm *vm);
/* Looks for the disks that `vm edit --discard` would bring back (D16). */
int definition_ask_node_for_old_disks(struct call *c, const struct vm *vm);

#endif
