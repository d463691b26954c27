/* serve_features.h - compares a VM's definition with the host features that the nodes have reported. */
#ifndef CLUSTERD_SERVICE_SERVE_FEATURES_H
#define CLUSTERD_SERVICE_SERVE_FEATURES_H

#include "domain/admit.h"
#include "service/handler.h"

/* Replaces a new VM's machine type alias, such as 'q35', with the newest type of that family that all
 * nodes support. There are two exceptions. A VM that is running, saved or imported from an external host
 * keeps its type. A VM from a replica or backup gets the newest type only if no node supports its current
 * one. */
int features_resolve_machine_type(struct call *c, struct domain_vm *d);
/* Implements `vm set VM machine=VALUE`. Changes the XML tree; the caller must call domain_renew(). */
int features_set_machine_type(struct call *c, struct domain *d, const char *value);
/* Whether some node has reported that its libvirt refuses the watchdog model itco. */
bool features_lack_itco(const struct state *s);
/* Adds a warning line to d->adapted for each host feature that the VM needs and some nodes lack. */
void features_warn_missing(struct call *c, struct domain_vm *d);
/* Records in the vm-add event which nodes lack a host feature that the VM needs, so that the VM's first
 * start need not wait for the nodes' own checks. */
int features_add_missing_per_node_to_event(struct call *c, const struct domain *d);

#endif
