/*
 * view_state.h - the state of a node or VM, as every view shows it.
 *
 * The replicated state records what was last reported. A view shows "unknown" instead if this node cannot
 * know that the report still holds.
 */
#ifndef CLUSTERD_SERVICE_VIEW_STATE_H
#define CLUSTERD_SERVICE_VIEW_STATE_H

#include "service/view.h"

#define STATE_UNKNOWN "unknown"

/* The texts have static storage. */
struct shown_state {
    const char *key;
    /* Both are NULL unless the key is STATE_UNKNOWN. */
    const char *last_known; /* NULL if there was no report */
    const char *reason;     /* only for a VM */
};

/* Returns the nodes whose state is unknown. With quorum there are none. The set may name unused IDs. */
node_set view_unreachable_nodes(const struct view *v);
node_set view_nodes_known_online(const struct view *v);
struct shown_state view_node_state(const struct view *v, const struct node *n);
struct shown_state view_vm_state(const struct view *v, const struct vm *vm);
/* Whether the VM was last reported as running on a host that is still up, and does not hang. */
bool view_vm_is_up(const struct view *v, const struct vm *vm);
/* `state` is the VM's view_vm_state(). A VM whose state is unknown is not ready. */
bool view_vm_is_ready(const struct view *v, const struct vm *vm, struct shown_state state);
/* Adds the member "state", and for an unknown state "last_known_state" and "unknown_reason". */
void view_put_state(struct json_object *o, struct shown_state state);
/* Changes whenever view_vm_state() may have changed for a VM that no journal entry has touched. */
uint64_t view_vm_states_stamp(const struct view *v);

#endif
