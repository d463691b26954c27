#ifndef CLUSTERD_CORE_DEFAULT_VOLUME_H
#define CLUSTERD_CORE_DEFAULT_VOLUME_H

#include "core/apply/apply.h"

/* The node's setting, or else the cluster's (also for node 0). NULL: there is none. */
const char *default_volume(const struct state *s, uint32_t node);
/* Whether a setting may change from `old` to `name`: 0, or rejected. */
int default_volume_check(struct apply *a, const char *old, const char *name);
/* `node set NODE default_volume=VALUE` */
int default_volume_set(struct apply *a, struct node *n, const char *value);
/* The volume is removed. */
void default_volume_forget(struct state *s, const char *name);

#endif
