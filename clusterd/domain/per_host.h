/*
 * per_host.h - the read-only files of a VM whose contents may differ between hosts, such as vhostmd's metrics
 * disk. The domain's <metadata> lists them. Each host still needs a file with that path.
 */
#ifndef CLUSTERD_DOMAIN_PER_HOST_H
#define CLUSTERD_DOMAIN_PER_HOST_H

#include "domain/domain.h"

bool per_host_lists_file(const struct domain *d, const char *path);
/* Returns the comma-separated paths, which the caller frees with g_free(). */
char *per_host_get_files(const struct domain *d);
/* Replaces the list in d's tree with these comma-separated paths, or removes it for "". Fails with RC_REFUSED
 * for a path that need_may_differ() does not allow. Call domain_renew() afterwards. */
int per_host_set_files(struct domain *d, const char *paths, struct err *e);

#endif
