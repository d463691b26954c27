/*
 * health.h - tracks whether fence devices still answer.
 *
 * The daemons query each device regularly (shell/job/fence_probe.h). A device is *failing* for a node after
 * two failed queries in a row, or after a failed `fence test`. Its next answer ends that.
 *
 * Only forecasts, problems and alerts depend on this. Fencing still tries a failing device, and its
 * verification (N5) is not affected.
 */
#ifndef CLUSTERD_CORE_FENCE_HEALTH_H
#define CLUSTERD_CORE_FENCE_HEALTH_H

#include "core/apply/apply.h"

/* Whether all of the device's nodes are reached through one address and account, as with a PDU. */
bool fence_has_one_login(const struct fence_device *f);
/* Whether an agent's error might mean that the device has rejected the login. Most agents give the same
 * message for some other failures. */
bool fence_error_might_be_rejected_login(const struct fence_device *f, const char *error);
/* Whether such an error is one that agents also give if they cannot reach the device. */
bool fence_error_might_be_outage(const char *error);
/* Returns the nodes for which the device fails if a query about `node` ends with this error. */
node_set fence_nodes_affected_by_error(const struct fence_device *f, uint32_t node, const char *error);

/* Whether the fence level is verified for the node, and none of its devices is failing or has failed to
 * register the node's key. */
bool fence_level_works(const struct state *s, uint32_t node, uint32_t fence_level);
/* Whether the node has such a level, and that level cuts the power. */
bool fence_node_has_working_power_level(const struct state *s, uint32_t node);
/* Whether the node has such a level, and that level blocks its disk access. */
bool fence_node_has_working_disk_level(const struct state *s, uint32_t node);
/* Returns the online nodes that could not be fenced at present, because their devices are failing. */
node_set fence_nodes_unprotected_by_failures(const struct state *s);

/* ---- applying events ---- */

/* Records a failed query about the node. If `is_conclusive` is set, no second failure is awaited. */
void fence_record_failure(struct apply *a, struct fence_device *f, uint32_t node, const char *error,
                          bool is_conclusive);
/* Records that the device has answered a query about the node. */
void fence_record_answer(struct fence_device *f, uint32_t node);
/* Records that all devices of the named device's level have answered, because they have fenced the node. */
void fence_record_fencing(struct apply *a, const char *device, uint32_t node);
/* Drops the device's failures for these nodes. */
void fence_clear_failures(struct fence_device *f, node_set nodes);

#endif
