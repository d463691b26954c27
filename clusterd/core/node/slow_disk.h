/* slow_disk.h - records which nodes have a slow or hung system disk (A18), for the history and for alerts. */
#ifndef CLUSTERD_CORE_SLOW_DISK_H
#define CLUSTERD_CORE_SLOW_DISK_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define SLOW_DISK_LEVEL 11

void slow_disk_decide_change(struct decide *d, const struct node *n);
int apply_node_slow_disk(struct apply *a);

#endif
