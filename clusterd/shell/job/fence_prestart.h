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

struct doubt {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    node_set about;    /* the nodes for which agents were started */
    uint64_t quiet_ms; /* since when no messages have arrived, or 0 */
};

void doubt_consider(struct doubt *d);
uint64_t doubt_next_ms(const struct doubt *d);

#endif
