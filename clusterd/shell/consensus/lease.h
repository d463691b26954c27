/*
 * lease.h - until when the VMs of this node may run without a word of the majority (S2): for so long after
 * the last moment at which it was in an open term, or in a ring with a majority of the voters, nobody else
 * starts them.
 *
 * Where the others rely on this node's watchdog only answered heartbeats count (W1): it bites soon after.
 *
 * Where corosync is slow all of that is later: who heard nobody while it took a dead host out of its ring is
 * not cut off.
 */
#ifndef CLUSTERD_SHELL_LEASE_H
#define CLUSTERD_SHELL_LEASE_H

#include "shell/base/presence.h"
#include "shell/consensus/pulse.h"

struct lease {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    struct pulse *pulse;
    uint64_t woke_ms;              /* this daemon had hung until then */
    uint64_t open_ms;              /* the last moment in an open term */
    uint64_t gathered_ms;          /* … in a ring with a majority of the voters; 0: never */
    uint64_t looked_ms, listen_ms; /* nothing is ended before listen_ms */
    unsigned listened;             /* so often it has begun to, after it had hung, since it heard something */
};

/* Looks at who is heard. */
void lease_consider(struct lease *l);
/* The last moment that counts. */
uint64_t lease_heard_ms(const struct lease *l);
/* When so much of no_quorum_timeout_ms is over since then. */
uint64_t lease_after_ms(const struct lease *l, unsigned percent);
/* How long that has been over altogether, up to AGENT_LOOK_MS. A host that is too slow to end its VMs in time
 * has as long again for the next try: else each would be cut short like the one before. */
uint32_t lease_past_ms(const struct lease *l);
/* How long it lasts after the last answered heartbeat: then all VMs have ended. */
uint32_t lease_whole_ms(const struct lease *l);
/* When VMs begin to be ended; and when they do, where this daemon has hung and listens first. */
uint64_t lease_begin_ms(const struct lease *l);
uint64_t lease_end_ms(const struct lease *l);
/* It is over: S2's end has begun here, and there is no new launch. */
bool lease_is_over(const struct lease *l);
/* There is no open term here, and this node is in a ring with a majority of the voters: nobody else can
 * decide about its VMs, and they run on. */
bool lease_is_spared(const struct lease *l);
/* This daemon has stood still since its last look, on its disk as a rule. */
bool lease_hangs(const struct lease *l);
/* Until then who has just hung listens to what was said meanwhile; 0: it never did. */
uint64_t lease_listens_ms(const struct lease *l);
/* What corosync needs to take a dead host out of its ring (ms), where that is so long that a node without
 * quorum ends its VMs later than no_quorum_timeout_ms says; else 0. */
uint32_t lease_slow_ring_ms(const struct lease *l);

#endif
