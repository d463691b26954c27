/* view_load.h - builds the JSON documents for measured load, and for balancing and power saving advice. */
#ifndef CLUSTERD_SERVICE_VIEW_LOAD_H
#define CLUSTERD_SERVICE_VIEW_LOAD_H

#include "core/load/optimize.h"
#include "service/view.h"

/* Returns one load measurement, such as CPU use, as a JSON number in the unit that its JSON key names. */
struct json_object *view_load_measurement_json(const struct load *l, enum load_figure figure);
/* Adds a JSON member for each kind of load measurement. The time spent waiting for memory (LOAD_STALL) is
 * added only for a node. */
void view_put_load_figures(struct json_object *o, const struct load *l, bool is_node);
/* These return NULL if the node or VM is not running or has not been measured yet. */
const struct load_series *view_node_load_series(const struct view *v, const struct node *n);
const struct load_series *view_vm_load_series(const struct view *v, const struct vm *vm);
/* Adds the recent average as "load", and the long-term average as "load_long_term". Both are null if
 * series is NULL. */
void view_put_recent_and_long_term_load(struct json_object *o, const struct load_series *series,
                                        bool is_node);
/* Adds the current balancing or power saving recommendation ("advice"), and the command that carries it
 * out ("advice_hint"), to the cluster's JSON document. */
void view_put_balance_and_power_advice(const struct view *v, struct json_object *o);
/* Returns a value that changes whenever the balancing or power saving advice might have changed, so that
 * clients get a new status. */
uint64_t view_advice_change_stamp(const struct view *v);
/* Returns "awake", "emptying", "asleep", "waking" or "failed". */
const char *view_node_power_state_name(const struct node *n);

#endif
