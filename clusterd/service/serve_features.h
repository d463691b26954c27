/* serve_features.h - compares a VM's definition with the host features that the nodes have reported. */
#ifndef CLUSTERD_SERVICE_SERVE_FEATURES_H
#define CLUSTERD_SERVICE_SERVE_FEATURES_H

#include "domain/admit.h"
#include "service/handler.h"

/* Replaces a new VM's machine type alias with the newest type that all nodes support. A replica or backup
 * (the request has `saved`) gets that type only if no node supports its current type. A running or saved
 * VM keeps its type. */
int features_resolve_machine_type(struct call *c, struct domain_vm *d);
/* Implements `vm set VM machine=VALUE`. Changes the XML tree; the caller must call domain_renew(). */
int features_set_machine_type(struct call *c, struct domain *d, const char *value);
/* Adds a line to d->adapted for each feature that some nodes lack. */
void features_warn_missing(struct call *c, struct domain_vm *d);
/* Adds each node's missing features to the vm-add event, so that the first start need not wait for the
 * nodes' own checks. */
int features_add_missing_to_event(struct call *c, const struct domain *d);

#endif
