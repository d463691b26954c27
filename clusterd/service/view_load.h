/* view_load.h - the measured load, and what the cluster proposes because of it, as documents. */
#ifndef CLUSTERD_SERVICE_VIEW_LOAD_H
#define CLUSTERD_SERVICE_VIEW_LOAD_H

#include "core/load/optimize.h"
#include "service/view.h"

/* One figure in the unit of its JSON key. */
struct json_object *view_figure(const struct load *l, enum load_figure figure);
/* Adds a member for each figure. Only nodes have LOAD_STALL. */
void view_put_figures(struct json_object *o, const struct load *l, bool of_node);
/* NULL: it is not running, or is not measured yet. */
const struct load_series *view_node_series(const struct view *v, const struct node *n);
const struct load_series *view_vm_series(const struct view *v, const struct vm *vm);
/* Adds "load" and "load_long_term", the two averages. series may be NULL. */
void view_put_load(struct json_object *o, const struct load_series *series, bool of_node);
/* Adds "advice" and "advice_hint" to the cluster's document. */
void view_put_advice(const struct view *v, struct json_object *o);
/* Changes whenever the advice may have changed. */
uint64_t view_advice_stamp(const struct view *v);
/* "awake", "emptying", "asleep", "waking" or "failed". */
const char *view_power_key(const struct node *n);

#endif
