/*
 * verify.h - a fence device's OFF report counts only if the device is verified for that node (N5).
 *
 * Some agents report OFF for every plug that they do not know, so OFF alone means nothing. A device is
 * verified for a node once it has reported ON for that node's plug while the node was up. The verification
 * is part of the cluster state, and lasts until a setting for that node changes, other than a password.
 *
 * An OFF report for a running node revokes the verification, but not immediately: a node that counts as
 * online may just have lost power, and its device is then needed most. So the report is at first only
 * recorded (said_off). The verification is revoked when the node itself replies that it is still running
 * and has not rebooted since. A failed query revokes nothing (see health.h).
 */
#ifndef CLUSTERD_CORE_FENCE_VERIFY_H
#define CLUSTERD_CORE_FENCE_VERIFY_H

#include "core/apply/apply.h"

/* Whether the device's OFF report can be trusted for this node. */
bool fence_is_verified(const struct state *s, const struct fence_device *f, uint32_t node);
/* Returns the device's nodes for which its OFF report does not count. */
node_set fence_unverified_nodes(const struct state *s, const struct fence_device *f);
/* Returns an unverified device that prevents this fence level from fencing the node, or NULL. */
const struct fence_device *fence_find_unverified_in_level(const struct state *s, uint32_t node,
                                                          uint32_t fence_level);
/* Whether at least one of the node's fence levels is fully verified. */
bool fence_node_has_verified_level(const struct state *s, uint32_t node);
/* Writes a message that explains why the device is unverified for the nodes in `node_names`. Returns out. */
const char *fence_why_unverified(const struct fence_device *f, bool reported_off_wrongly,
                                 const char *node_names, char out[TEXT_SIZE]);
/* Returns the first unverified device that makes one of the node's fence levels unusable, or NULL. */
const struct fence_device *fence_first_unverified_device(const struct state *s, uint32_t node);
/* Returns a message about the device that fence_first_unverified_device() finds, or NULL if there is none. */
const char *fence_why_device_unverified_for_node(const struct state *s, uint32_t node, char out[TEXT_SIZE]);
/* Returns the nodes whose clusterd has announced itself and is not known to have stopped. */
node_set fence_nodes_known_running(const struct state *s);

/* ---- applying events ---- */

/* Records that the device reported the node as on or off, in a query that began after entry
 * `queried_after_index`. */
void fence_record_status(struct apply *a, struct fence_device *f, uint32_t node, uint64_t queried_after_index,
                         bool powered_on);
/* Copies the verifications from the replaced device `old`, which may be NULL, for each node whose settings
 * are unchanged, apart from passwords. */
void fence_inherit_verification(struct apply *a, struct fence_device *f, const struct fence_device *old);
/* Revokes the verification of a node's devices, because the fenced node returned without having rebooted. */
void fence_revoke_verification(struct state *s, uint32_t node);
/* LEGACY: initializes the verifications when the cluster rises from below level 7. */
void fence_init_verified_from_keys(struct state *s);
/* Returns why a finished fence job does not confirm the fencing, or NULL if it does. */
const char *fence_job_failure_reason(const struct apply *a, const struct job *j, char out[TEXT_SIZE]);
int apply_fence_status_report(struct apply *a);
int apply_false_power_off_report(struct apply *a);

#endif
