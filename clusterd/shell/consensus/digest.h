/*
 * digest.h - verifies that nodes which applied the same entries hold the same state (S5, A14).
 *
 * All nodes multicast a hash of their state at the same entries, and each compares the hashes. A node that
 * differs from the majority stops acting, sets its journal aside (its snapshot may be wrong too), and
 * copies the majority's state. If no majority agrees, nothing is decided or started and VMs keep running
 * until an operator intervenes.
 */
#ifndef CLUSTERD_SHELL_DIGEST_H
#define CLUSTERD_SHELL_DIGEST_H

#include "shell/consensus/driver.h"

struct digest_report { /* a node's state digest after the given entry */
    uint64_t term, index;
    struct hash digest;
};
#define DIGESTS_KEPT 4

struct digest {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct outbox *outbox;
    struct driver *driver;
    struct digest_report report[NODES_MAX + 1][DIGESTS_KEPT];
    unsigned next[NODES_MAX + 1];
    bool outvoted; /* a majority has a different state, so this node must resynchronize */
    bool disputed; /* no state has a majority, so nothing is decided or started */
    /* This node's own report, if a majority contradicts it. The digests are compared again before the
     * journal is discarded, and at doubt_ms if some nodes' votes are suspended. */
    struct digest_report doubt;
    uint64_t doubt_ms; /* when `doubt` is compared with the other nodes' reports again, or 0 */
    uint64_t again_ms;
    char why[JOURNAL_TEXT_MAX]; /* the alarm text; empty while all nodes agree */
};

void digest_applied(struct digest *d, const struct event *e);
/* Handles a SHELL_DIGEST message. Returns false if it is malformed. */
bool digest_on_message(struct digest *d, uint32_t from, struct rd *r);
void digest_on_state_replaced(struct digest *d); /* call when this node's state is replaced */
void digest_resolve_mismatch(struct digest *d);
uint64_t digest_next_wakeup_ms(const struct digest *d);

#endif
