/* blockers.h - what prevents the live migration and the saving of a running VM. */
#ifndef CLUSTERD_AGENTS_BLOCKERS_H
#define CLUSTERD_AGENTS_BLOCKERS_H

#include "domain/domain.h"

/* Fails the action if the running VM's XML has a blocker that the cluster may not know yet. */
int vm_check_blockers(const struct domain *live);

#endif
