/*
 * counts.h - counts cluster events for the metrics, but only while this daemon is the coordinator. Each
 * event is thus counted by one node, and is not counted again when the journal is replayed.
 */
#ifndef CLUSTERD_SHELL_COUNTS_H
#define CLUSTERD_SHELL_COUNTS_H

#include "shell/base/local_state.h"

struct counts {
    const struct local_state *local;
    bool leads;
    struct tally sum;   /* totals from this daemon's earlier terms as coordinator */
    struct tally begin; /* the state's tally when the current term began */
};

/* Starts or stops counting when this node becomes or ceases to be the coordinator. Call it after each
 * applied entry and each change of coordinator. */
void counts_track_coordinator_role(struct counts *c);
/* Stops counting, because the new state's tally is unrelated to `begin`. Call it when the state is
 * replaced. */
void counts_on_state_replaced(struct counts *c);
void counts_get_event_totals(const struct counts *c, struct tally *out);

#endif
