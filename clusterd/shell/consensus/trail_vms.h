/*
 * trail_vms.h - finds the VMs that an entry has taken down unplanned, or has brought up, for the recovery
 * report.
 *
 * It compares each VM that the entry has touched with what the state said before. So every node finds the
 * same changes, whether it has replayed the earlier entries or loaded a snapshot.
 */
#ifndef CLUSTERD_SHELL_TRAIL_VMS_H
#define CLUSTERD_SHELL_TRAIL_VMS_H

#include <glib.h>

#include "common/availability.h"
#include "core/state.h"
#include "ports/ports.h"

struct trail_vms {
    GHashTable *known;    /* by UUID; NULL until the first entry of a state */
    bool was_unreachable; /* the entry's node has not reported its VMs since it lost quorum or contact */
};

/* Frees everything. Call it also when the state is replaced. */
void trail_vms_reset(struct trail_vms *t);
/* `s` is the state before the event. */
void trail_vms_begin_entry(struct trail_vms *t, const struct state *s, const struct event *e);
/* Returns the rows of kind vm-change (trail_fields.h) for an applied event, and counts them in the fields of
 * its own row. The caller frees the array. */
GArray *trail_vms_find_changes(struct trail_vms *t, const struct state *s, const struct event *e,
                               struct history_row *row);
/* Returns why the last applied entry has taken the VM down unplanned, or DOWNTIME_NONE. */
enum downtime_cause trail_vms_get_unplanned_stop(const struct trail_vms *t, const struct state *s,
                                                 const struct vm *vm);

#endif
