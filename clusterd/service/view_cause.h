/*
 * view_cause.h - groups the problems of `status` by their cause.
 *
 * A cause is an entry with an impact that counts all affected VMs. Its consequences follow it in the list.
 */
#ifndef CLUSTERD_SERVICE_VIEW_CAUSE_H
#define CLUSTERD_SERVICE_VIEW_CAUSE_H

#include "service/view_impl.h"

/* view_cause.c: finds or adds the causes, and sorts the list, the most severe first. */
void view_group_problems(const struct view *v, struct problems *list);

/* view_impact.c: each adds one problem for all of these nodes or volumes, and returns it. */
struct problem_entry *view_report_down_nodes(const struct view *v, node_set nodes, struct problems *list);
struct problem_entry *view_report_isolated_nodes(const struct view *v, node_set nodes, struct problems *list);
struct problem_entry *view_report_unreachable_volumes(const struct view *v, struct problems *list);
/* Whether the VM is on these nodes, is down with them, or was displaced for their VMs. */
bool view_vm_is_hit_by_nodes(const struct vm *vm, node_set nodes);
/* These write what the failure costs, or nothing. */
void view_describe_node_impact(const struct view *v, node_set nodes, char out[TEXT_SIZE]);
void view_describe_vm_count(const unsigned by_priority[PRIO_HIGH + 1], const char *one, const char *several,
                            char out[TEXT_SIZE]);

#endif
