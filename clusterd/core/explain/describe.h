/* describe.h - the parts of core_describe(). Each that returns a bool returns false for other events. */
#ifndef CLUSTERD_CORE_EXPLAIN_DESCRIBE_H
#define CLUSTERD_CORE_EXPLAIN_DESCRIBE_H

#include "core/core.h"
#include "core/state_edit.h"

static inline const char *describe_node_name(const struct state *s, uint32_t id)
{
    const struct node *n = state_node(s, id);

    return n != NULL ? n->name : "?";
}

void describe_command_event(const struct state *s, const struct event *e, char *out, size_t size);
bool describe_op_job_or_timer_event(const struct state *s, const struct event *e, char *out, size_t size);
bool describe_vm_event(const struct state *s, const struct event *e, char *out, size_t size);
bool describe_node_event(const struct state *s, const struct event *e, char *out, size_t size);
bool describe_membership_event(const struct state *s, const struct event *e, char *out, size_t size);

#endif
