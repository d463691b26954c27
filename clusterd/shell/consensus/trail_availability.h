/*
 * trail_availability.h - feeds the availability record (ports/availability.h).
 *
 * Its notes follow from the journal's entries and their times, so all nodes record the same outages.
 */
#ifndef CLUSTERD_SHELL_TRAIL_AVAILABILITY_H
#define CLUSTERD_SHELL_TRAIL_AVAILABILITY_H

#include "shell/base/local_state.h"
#include "shell/consensus/trail_vms.h"

struct trail_availability {
    GHashTable *known; /* by UUID; NULL while a baseline is due */
    uint64_t retry_ms; /* of a baseline, after the store has failed */
    bool has_failed;
    uint64_t entry_ms;   /* when the last entry was applied */
    uint64_t current_ms; /* when the next NOTE_CURRENT is due */
    uint64_t seen_current_ms;
    bool was_current; /* at that time */
    /* The time between the previous term's last entry and this term's first one. */
    struct {
        int64_t begin_ms, end_ms;
        bool is_open;      /* that first entry is still to come */
        bool is_unwatched; /* the coordinator's daemon has started meanwhile */
    } silence;
};

/* Frees everything. Call it also when the state is replaced. */
void trail_availability_reset(struct trail_availability *t);
/* Call these before and after each entry is applied. `vms` has seen the entry. */
void trail_availability_begin_entry(struct trail_availability *t, const struct local_state *local,
                                    const struct event *e);
void trail_availability_end_entry(struct trail_availability *t, const struct local_state *local,
                                  const struct event *e, bool was_accepted, const struct trail_vms *vms);
/* Notes from time to time that the record is still complete. */
void trail_availability_keep_current(struct trail_availability *t, const struct local_state *local,
                                     bool is_current);

#endif
