/*
 * driver.h - drives the journal: gives it events, and carries out what it orders: to send, to write, to apply
 * what is committed.
 */
#ifndef CLUSTERD_SHELL_DRIVER_H
#define CLUSTERD_SHELL_DRIVER_H

#include "shell/consensus/persist.h"
#include "shell/consensus/trail.h"
#include "shell/consensus/witness.h"

struct driver {
    struct base *base;
    struct replica *replica;
    struct outbox *outbox;
    struct trail *trail;
    struct persist *persist;
    struct witness_link *witness;
    struct buf open_data;        /* what this node says when it opens a term */
    uint64_t journal_ms;         /* the journal's deadline */
    bool unsettled;              /* what was heard or proposed is to be written, and acted upon */
    struct journal_uuid cluster; /* that the numbers of jobs belong to */
    const char *broken; /* what core_check found, or a move that no rule allows: said once; NULL: nothing */
};

/* Makes the replica's journal. */
int driver_init(struct driver *d, struct err *err);
void driver_fini(struct driver *d);
/* One event into the journal; its actions are carried out, what they caused waits in persist. */
int driver_feed(struct driver *d, struct journal_event *ev, struct journal_actions *out);
/* Feeds what waits. */
void driver_drain(struct driver *d);
/* Time passes; what was heard and proposed is written. */
void driver_tick(struct driver *d);
/* True: there is something to drain or to write. */
bool driver_is_busy(const struct driver *d);
/* Proposes an event: RC_BUSY and the like when the journal cannot take it now. *index: where it would stand.
 */
int driver_propose(struct driver *d, const struct event *e, uint64_t *index);
/* The coordinator steps down: the others need not wait for it to fall silent. */
void driver_resign(struct driver *d);
/* A14: what this node holds is wrong: it is set aside, and the state comes from the others (A10). */
void driver_begin_anew(struct driver *d, const char *why);

#endif
