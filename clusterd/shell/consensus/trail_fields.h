/*
 * trail_fields.h - the fields of an audit trail row, which programs read instead of its text.
 *
 * Each field is a line KEY=VALUE. A flag has the value 1, or is absent. Rows of 1.0.0 have no fields.
 *
 *   every row             result: applied or rejected; tracks_vms (LEGACY: absent up to 1.2.0); vm_changes:
 * how many rows of kind vm-change follow; vms_down: one of them has change=down node-lost silent_ms since the
 * last contact; detail: the reason node-up               same_boot: only clusterd has restarted; was_lost
 *   node-confirmed-down   by_devices: fence devices have confirmed it, not an operator
 *   op-begin              action=start: the start of a VM that is down; LEGACY: stopped_unseen
 *   job                   action=start; same_reason as the operation; start_after; wait_timed_out.
 *                         Or action=fence; device; agent_node
 *   job-result            action, device and agent_node of the job; failed; running; detail: the error
 *   op-end                action=start; running
 *   vm-ended              detail: the cause
 *   vm-guest              answers
 *   vm-change             former_name if the VM was renamed; change: running (boots: it is not ready yet),
 *                         ready, stopped (it should no longer run), removed, or down. The last has a cause:
 *                           node        its node has failed; stopped if it should no longer run
 *                           displaced   to make room for the VM room_for
 *                           unreachable it stopped while its node had no quorum or contact; detail
 *                           vm          any other unplanned stop; detail
 */
#ifndef CLUSTERD_SHELL_TRAIL_FIELDS_H
#define CLUSTERD_SHELL_TRAIL_FIELDS_H

#include "core/event.h"
#include "core/state.h"
#include "ports/ports.h"

/* Adds nothing if `value` is NULL. */
void trail_put_field(struct history_row *row, const char *key, const char *value);
void trail_put_flag(struct history_row *row, const char *key, bool is_set);
/* `s` is the state before the event. */
void trail_set_fields(const struct state *s, const struct event *e, struct history_row *row);
/* Adds `off_by` and `off_nodes` if the event has declared nodes off (core/node/failure.h), or `still_lost` if
 * a fencing result has not. */
void trail_add_fields_of_applied_event(const struct state *s, const struct event *e, struct history_row *row);
void trail_set_fields_of_rejected_event(struct history_row *row);

#endif
