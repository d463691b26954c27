/*
 * driver.h - drives the journal: passes events to it, and carries out the resulting actions, such as
 * sending, writing to disk and applying committed entries.
 */
#ifndef CLUSTERD_SHELL_DRIVER_H
#define CLUSTERD_SHELL_DRIVER_H

#include "shell/consensus/cluster_clock.h"
#include "shell/consensus/persist.h"
#include "shell/consensus/trail.h"
#include "shell/consensus/witness.h"

struct driver {
    struct base *base;
    struct local_state *local;
    struct outbox *outbox;
    struct trail *trail;
    struct persist *persist;
    struct witness_link *witness;
    struct cluster_clock clock;
    struct buf open_data;        /* payload of this node's OPEN entries */
    uint64_t journal_ms;         /* when the journal's timers must next run */
    uint32_t quiet_ms;           /* as given to the last tick */
    bool unsettled;              /* new entries are unwritten until driver_run_journal_timers() runs */
    struct journal_uuid cluster; /* the cluster in which local->job_mark is valid */
    const char *broken;          /* the first inconsistency found in the state, logged once; or NULL */
};

/* Creates this node's journal, d->local->j. */
int driver_init(struct driver *d, struct err *err);
void driver_fini(struct driver *d);
/* Passes one event to the journal, and carries out the actions that the journal returns. The results of
 * disk I/O are queued in `persist` until driver_deliver_io_results(). */
int driver_feed(struct driver *d, struct journal_event *ev, struct journal_actions *out);
/* Passes the queued disk and witness results to the journal. */
void driver_deliver_io_results(struct driver *d);
/* Runs the journal's timers, and writes the entries received or proposed since the last tick. `quiet_ms` may
 * be added to the interval of this node's heartbeats (quiet.h). */
void driver_run_journal_timers(struct driver *d, uint32_t quiet_ms);
/* Returns true if driver_deliver_io_results() or driver_run_journal_timers() has work to do. */
bool driver_has_pending_work(const struct driver *d);
/* Appends an event to the journal, with the present time, and sets *index to its position. Returns an error
 * such as RC_BUSY if the journal cannot take it now. */
int driver_propose_event(struct driver *d, const struct event *e, uint64_t *index);
/* If the wall clock has jumped, appends an entry that says so, and sets *index to its position. */
void driver_record_clock_step(struct driver *d, uint64_t *index);
/* Resigns if this node is the coordinator, so that the others need not wait for a timeout. */
void driver_resign_as_coordinator(struct driver *d);
/* Sets the journal aside because this node's state is wrong (A14). The state is then copied from the other
 * nodes (A10). */
void driver_discard_journal(struct driver *d, const char *why);

#endif
