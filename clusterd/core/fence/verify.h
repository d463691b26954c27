/*
 * fence/verify.h - N5: the OFF of a fence device counts only for a node for which the device is verified.
 *
 * Some agents report OFF for every plug that they do not know, so an OFF alone proves nothing. A device is
 * verified for a node once it has reported ON for that node's plug while the node was up. That is part of the
 * state, and lasts until the settings for that node change.
 *
 * An OFF for a node that is alive revokes it. A node that counts as online may have lost its power a moment
 * ago, and then its device is needed most. So the OFF is only recorded (said_off), and the node itself
 * refutes it: it can do that only if it has not booted since. A query that fails changes nothing.
 */
#ifndef CLUSTERD_CORE_FENCE_VERIFY_H
#define CLUSTERD_CORE_FENCE_VERIFY_H

#include "core/apply/apply.h"

#define FENCE_VERIFY_LEVEL 7

/* Below FENCE_VERIFY_LEVEL every device counts as verified. */
bool fence_is_verified(const struct state *s, const struct fence_device *f, uint32_t node);
/* The members that the device reaches, and for which it confirms nothing. */
node_set fence_unverified(const struct state *s, const struct fence_device *f);
/* The device that keeps this level from confirming a fence of the node; NULL: the level counts. */
const struct fence_device *fence_level_unverified(const struct state *s, uint32_t node, uint32_t level);
/* Some level of the node's devices counts. */
bool fence_is_possible(const struct state *s, uint32_t node);
/* Why the device confirms nothing for these nodes (their names), for people. Returns out. */
const char *fence_why_unverified(const struct fence_device *f, bool refuted, const char *names,
                                 char out[TEXT_SIZE]);
/* The first device that keeps a level of the node from counting; NULL: all levels count. */
const struct fence_device *fence_first_unverified(const struct state *s, uint32_t node);
/* Why that device confirms nothing, for people; NULL: there is none. */
const char *fence_node_unverified(const struct state *s, uint32_t node, char out[TEXT_SIZE]);
/* The nodes whose daemon has announced itself, and is not known to be gone. */
node_set fence_nodes_up(const struct state *s);

/* ---- facts ---- */

/* The device has reported the node as on, or off, to a query that began after entry `since`. */
void fence_saw(struct apply *a, struct fence_device *f, uint32_t node, uint64_t since, bool on);
/* A new device keeps the verifications of the one that it replaces (or NULL) where the settings are equal. */
void fence_inherit(struct apply *a, struct fence_device *f, const struct fence_device *old);
/* A node that was confirmed fenced is back with the same boot: its devices have to be verified again. */
void fence_distrust(struct state *s, uint32_t node);
/* The cluster rises to FENCE_VERIFY_LEVEL. */
void fence_verify_begins(struct state *s);
/* Why a fence job that has ended confirms nothing; NULL: it does. */
const char *fence_failure(const struct apply *a, const struct job *j, char out[TEXT_SIZE]);
int apply_fence_seen(struct apply *a);
int apply_fence_refuted(struct apply *a);

#endif
