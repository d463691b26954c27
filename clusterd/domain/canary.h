/* canary.h - builds the definition of a canary: a small VM without disks or network. */
#ifndef CLUSTERD_DOMAIN_CANARY_H
#define CLUSTERD_DOMAIN_CANARY_H

#include "domain/domain.h"

/* Loads a canary with libvirt's default machine. `type` is "kvm" or "qemu". Returns RC_OK or RC_NO_MEMORY. */
int canary_new(struct domain *d, const char *type, const char *name, const char *uuid);
/*
 * Turns d into a canary with the same profile (common/start_profile.h). It uses no file, port or device of
 * the original VM, apart from the distribution's firmware. `variables` is the path for its UEFI variables, in
 * case it has any. Returns RC_OK or RC_NO_MEMORY.
 */
int canary_from_domain(struct domain *d, const char *name, const char *uuid, const char *variables);

#endif
