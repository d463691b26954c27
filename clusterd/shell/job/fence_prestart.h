/*
 * fence_prestart.h - a node may be lost: it is out of the ring or its daemon is gone, or nobody is heard, as
 * it is while corosync takes a dead host out of its ring. Nothing of that is committed, and it may pass.
 * Meanwhile the fence agents that would be needed are started and wait (ports.h), so that a fence need not
 * wait for them.
 */
#ifndef CLUSTERD_SHELL_FENCE_PRESTART_H
#define CLUSTERD_SHELL_FENCE_PRESTART_H

#include "shell/base/presence.h"

struct doubt {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    node_set about;    /* agents were started for these */
    uint64_t quiet_ms; /* since when nobody is heard; 0: somebody is */
};

void doubt_consider(struct doubt *d);
uint64_t doubt_next_ms(const struct doubt *d);

#endif
