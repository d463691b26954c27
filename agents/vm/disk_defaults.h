/* disk_defaults.h - what the agent adds to a definition's disks, at a start and at a hot-plug. */
#ifndef CLUSTERD_AGENTS_DISK_DEFAULTS_H
#define CLUSTERD_AGENTS_DISK_DEFAULTS_H

#include "domain/domain.h"

/* Adds the backing chains, and a policy for I/O errors. Returns RC_OK or RC_NO_MEMORY. */
int disk_defaults_apply(struct domain *d);

#endif
