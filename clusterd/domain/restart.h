/*
 * restart.h - compares a running VM with its definition, to find differences that only a restart can
 * remove.
 */
#ifndef CLUSTERD_DOMAIN_RESTART_H
#define CLUSTERD_DOMAIN_RESTART_H

#include "domain/domain.h"

/*
 * Appends to `why` a message for each problem that only a restart fixes. A VM started outside the cluster
 * might be using the host's page cache (C4) or running without image locks (S8). d is the definition,
 * which shows whether the owner has accepted the cache mode, and `live` is the running domain. Returns true
 * if there is such a problem, which also rules out live migration.
 */
bool domain_needs_restart(const struct domain *definition, const struct domain *live, struct buf *why);

#endif
