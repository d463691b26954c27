/*
 * fence_prestart.h - starts fence agents in advance when a node may have failed, so that fencing need not
 * wait for their startup (ports.h).
 *
 * A node is suspected if it has left the ring or its daemon is gone. All nodes are suspected if no
 * messages arrive, as happens while corosync removes a dead host. A suspicion is not committed, and may
 * turn out to be wrong.
 */
#ifndef CLUSTERD_SHELL_FENCE_PRESTART_H
#define CLUSTERD_SHELL_FENCE_PRESTART_H

#include "shell/base/presence.h"

struct fence_prestart {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    node_set about;    /* the nodes for which agents were started */
    uint64_t quiet_ms; /* since when no messages have arrived, or 0 */
};

void fence_prestart_for_suspect_nodes(struct fence_prestart *d);
uint64_t fence_prestart_next_wakeup_ms(const struct fence_prestart *d);

#endif
