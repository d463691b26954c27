/*
 * members.h - manages the cluster's members: cluster creation (A10), adding and removing nodes (A9), and
 * forced quorum (A16). The journal's member list is updated to match the cluster state, and corosync's
 * node list to match both.
 */
#ifndef CLUSTERD_SHELL_MEMBERS_H
#define CLUSTERD_SHELL_MEMBERS_H

#include "shell/consensus/digest.h"
#include "shell/consensus/proposals.h"
#include "shell/consensus/status.h"

#define MEMBERS_EXPECT_MS 600 /* wait before lowering expected votes, as corosync can report quorum late */

struct members {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct persist *persist;
    struct driver *driver;
    struct digest *digest;
    struct intake *intake;
    struct proposals *proposals;
    struct status *status;
    uint64_t change_ms;     /* earliest time to ask the journal for the next change of its members */
    uint64_t expect_ms;     /* earliest time to set corosync's expected votes */
    struct hash told;       /* hash of the node list last written to corosync.conf */
    uint64_t seen;          /* the applied index when corosync's node list was last checked */
    uint64_t lists_ms;      /* when to retry writing corosync's node list, or NEVER */
    uint32_t unwritten;     /* calls in a row after which that list was not written yet */
    node_set admitted;      /* the nodes that are allowed to get a vote in the journal (A16) */
    uint64_t admitted_term; /* the term in which `admitted` was passed to the journal */
};

/* On every node, updates corosync's node list. On the coordinator, also requests pending member changes
 * from the journal. */
void members_sync_with_state(struct members *ms);
uint64_t members_next_wakeup_ms(const struct members *ms);

/* members_order.c: operator commands that need no coordinator. They return 0, or set err. */
/* Creates the cluster although some configured nodes are absent. */
int members_create_cluster(struct members *ms, struct err *err);
/* Forces quorum without the nodes in `confirmed_off`. `confirmed_by` names who has confirmed that they are
 * powered off. `devices_report_off` is true if their fence devices reported them off (A11). `possibly_alive`
 * has the nodes that still show signs of life; these do not count as powered off. */
int members_force_quorum(struct members *ms, node_set confirmed_off, node_set possibly_alive,
                         const char *confirmed_by, bool devices_report_off, struct err *err);

#endif
