/*
 * members.h - who belongs to the cluster: its creation (A10), nodes that come and go for good (A9), a
 * majority that is gone for good (A16). The journal's members follow the state, corosync's list follows both.
 */
#ifndef CLUSTERD_SHELL_MEMBERS_H
#define CLUSTERD_SHELL_MEMBERS_H

#include "shell/consensus/digest.h"
#include "shell/consensus/proposals.h"
#include "shell/consensus/status.h"

struct members {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    struct persist *persist;
    struct driver *driver;
    struct digest *digest;
    struct intake *intake;
    struct proposals *proposals;
    struct status *status;
    uint64_t change_ms;     /* no change is asked of the journal before */
    uint64_t expect_ms;     /* corosync is not told before how many votes to expect */
    struct hash told;       /* of the list that the port was told last, … */
    uint64_t seen;          /* … which is as that entry left it; 0: look */
    uint64_t lists_ms;      /* it is told again then; NEVER: no need */
    node_set admitted;      /* A16: the nodes that the journal may give a vote, … */
    uint64_t admitted_term; /* … as it was told in this term */
};

/* Coordinator: what the state wants of the members is asked of the journal. Everybody: corosync's list. */
void members_consider(struct members *ms);
uint64_t members_next_ms(const struct members *ms);

/* members_order.c: what an operator orders while there is no coordinator. 0, or err says why not. */
/* The first creation although configured nodes are absent. */
int members_create(struct members *ms, struct err *err);
/* A forced quorum, without the nodes `down`, which `by` has confirmed to be powered off; off: by what their
 * fence devices say (A11). alive: those of them that show signs of life, and do not count as off. */
int members_force(struct members *ms, node_set down, node_set alive, const char *by, bool off,
                  struct err *err);

#endif
