/*
 * trail_fields.h - the fields of an audit trail row, which programs read instead of its text.
 *
 * Each field is a line KEY=VALUE. A flag has the value 1, or is absent. Rows of 1.0.0 have no fields.
 *
 *   every row             result: applied or rejected
 *   node-lost             silent_ms since the last contact; detail: the reason
 *   node-up               same_boot: only clusterd has restarted
 *   node-confirmed-down   by_devices: fence devices have confirmed it, not an operator
 *   op-begin              action=start: the restart of a VM that is down; stopped_unseen
 *   job                   action=start; same_reason as the operation. Or action=fence; device; agent_node
 *   job-result            action, device and agent_node of the job; failed; running; detail: the error
 *   op-end                action=start; running
 *   vm-ended              detail: the cause
 *   vm-guest              answers
 */
#ifndef CLUSTERD_SHELL_TRAIL_FIELDS_H
#define CLUSTERD_SHELL_TRAIL_FIELDS_H

#include "core/event.h"
#include "core/state.h"
#include "ports/ports.h"

/* `s` is the state before the event. */
void trail_set_fields(const struct state *s, const struct event *e, struct history_row *row);
/* Adds `off_by` and `off_nodes` if the event has declared nodes off (core/node/failure.h), or `still_lost` if
 * a fencing result has not. */
void trail_add_fields_of_applied_event(const struct state *s, const struct event *e, struct history_row *row);
void trail_set_fields_of_rejected_event(struct history_row *row);

#endif
