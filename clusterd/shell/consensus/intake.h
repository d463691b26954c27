/*
 * intake.h - the coordinator's side of proposals: appends each node's reports and commands to the journal
 * exactly once (A1).
 */
#ifndef CLUSTERD_SHELL_INTAKE_H
#define CLUSTERD_SHELL_INTAKE_H

#include "shell/consensus/driver.h"

struct intake {
    struct base *base;
    struct local_state *local;
    struct driver *driver;
    /* Each node's last proposal that was appended in this term, to detect repeats. */
    struct taken {
        uint64_t session, seq; /* if session is 0, use the session and seq in the state's node record */
    } taken[NODES_MAX + 1];
    node_set ordered;    /* nodes whose votes are suspended for a fence command (A9) */
    uint64_t ordered_ms; /* time by which the latest fence command should be applied or refused */
};

/* A9, A17: whether votes may be suspended because this node leaves or is off. All such decisions ask here. */
bool departure_may_suspend_votes(const struct local_state *local, uint32_t node);
/* Appends a node's encoded proposal. Returns true if it was appended now or earlier. */
bool intake_accept_proposal(struct intake *in, uint32_t from, const void *data, size_t len);
void intake_on_event_applied(struct intake *in, const struct event *e, const struct applied *a);
/* Resets the record of appended proposals at the start of a term. */
void intake_begin_term(struct intake *in);

#endif
