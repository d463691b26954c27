/*
 * lease.h - computes how long this node's VMs are allowed to run without contact with a majority (S2).
 *
 * The lease starts at the last moment when the node was in contact with an active coordinator, or in a
 * corosync ring with a majority of the voters. No other node starts its VMs before the lease expires. If
 * the other nodes rely on this node's watchdog, only answered heartbeats count (W1), and the watchdog
 * fires soon after the expiry. With a disk fence, answered heartbeats count, and so does a ring that has no
 * coordinator (D7). A restarted daemon continues the lease of its predecessor.
 *
 * The lease is longer if corosync is slow, because silence while corosync removes a dead host does not
 * mean that this node is isolated.
 */
#ifndef CLUSTERD_SHELL_LEASE_H
#define CLUSTERD_SHELL_LEASE_H

#include "shell/base/presence.h"
#include "shell/consensus/pulse.h"

struct lease {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct pulse *pulse;
    uint64_t started_ms;       /* when this daemon started */
    uint64_t contact_ms;       /* its last contact with a majority, as of the last check, or 0 */
    uint64_t saved_ms;         /* when it last saved the contact for its successor */
    uint64_t saved_contact_ms; /* its own contact at that time */
    uint64_t woke_ms;          /* when this daemon last resumed after hanging */
    uint64_t open_ms;          /* the last contact with an active coordinator, or as one with a majority */
    uint64_t term_ms;          /* the last such contact that renewed the lease, or 0 */
    uint64_t gathered_ms;      /* the last moment in a ring with a majority of the voters, or 0 */
    /* `looked_ms` is the time of the last check. After a hang, this daemon reads its queued messages until
     * listen_ms, and stops no VM before then. */
    uint64_t looked_ms, listen_ms;
    unsigned listened; /* how often a hang has postponed self-fencing since the last contact */
    /* The members of a discarded journal, and until when they are used. */
    struct journal_members former_members;
    uint64_t former_until_ms;
};

/* Updates the lease from the latest contact with other nodes. */
void lease_update_contact_and_grace(struct lease *l);
/* Keeps the member list while the node waits to be readmitted with an empty journal. Call it only if the
 * journal is discarded because of a local fault: a removed or evicted node has an outdated list. */
void lease_remember_members(struct lease *l);
/* Returns the members of which a ring must have a majority. */
const struct journal_members *lease_members(const struct lease *l);
/* Returns true if other nodes are allowed to restart this node's VMs after a timeout, and so rely on the
 * VMs being stopped here. That is the case with a watchdog (W2) or disk fencing (D7). */
bool lease_is_relied_on(const struct lease *l);
/* Returns true if answered heartbeats renew the lease even without a term or a ring (K5, D7). */
bool lease_is_renewed_by_heartbeats(const struct lease *l);
/* Returns how much a slow corosync extends the lease. Its timeouts grow with the number of nodes
 * (corosync.conf(5), token_coefficient). */
uint64_t lease_slow_ring_extension_ms(const struct lease *l);
/* Returns by how much the time until self-fencing exceeds what corosync needs to remove a dead host. */
uint64_t lease_spare_ms(const struct lease *l);
/* Returns the start of the lease: the last contact with a majority. */
uint64_t lease_last_contact_ms(const struct lease *l);
/* Returns the time when this percentage of no_quorum_timeout_ms has passed since the start of the lease. */
uint64_t lease_time_at_timeout_percent(const struct lease *l, unsigned percent);
/* Returns how long ago no_quorum_timeout_ms ran out, at most AGENT_LOOK_MS. The next attempt to stop a VM
 * gets at least this much time, so that attempts on a slow host do not all time out. */
uint32_t lease_overdue_ms(const struct lease *l);
/* Returns the longest time from the last answered heartbeat until this node has stopped all its VMs. */
uint32_t lease_duration_ms(const struct lease *l);
/* Returns true if a lease that counts from the last answered heartbeat has at least half of its time left. */
bool lease_has_recent_heartbeat_answer(const struct lease *l);
/* lease_self_fencing_due_ms() returns when self-fencing is due. lease_end_ms() returns when it actually
 * starts, which is later if this daemon hung or has just started, and must first listen. */
uint64_t lease_self_fencing_due_ms(const struct lease *l);
uint64_t lease_end_ms(const struct lease *l);
/* Returns true if the lease has expired: self-fencing is in progress (S2), and VMs must not start. */
bool lease_is_expired(const struct lease *l);
/* Returns true if there is no active coordinator, but this node's corosync ring has a majority of the
 * voters. No other node can then take over its VMs, so they keep running. */
bool lease_relies_on_corosync_ring(const struct lease *l);
/* Returns true if this daemon has hung since the last check, usually on disk I/O. */
bool lease_daemon_was_hung(const struct lease *l);
/* Returns until when this daemon reads queued messages after its last hang, or 0 if it never hung. */
uint64_t lease_catch_up_after_hang_end_ms(const struct lease *l);
/* Returns corosync's time to remove a dead host, if that delays self-fencing beyond no_quorum_timeout_ms;
 * otherwise 0. */
uint32_t lease_ring_timeout_if_too_slow(const struct lease *l);

#endif
