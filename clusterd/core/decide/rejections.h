/*
 * rejections.h - fails an operation on a VM if core_apply() keeps rejecting its next step (L2).
 *
 * core_decide() and core_apply() check their conditions separately. Where they disagree, the coordinator
 * proposes the same step forever, and no deadline applies, because no job exists. A rejected event leaves no
 * trace in the state, so the coordinator counts the rejections in its own memory.
 */
#ifndef CLUSTERD_CORE_REJECTIONS_H
#define CLUSTERD_CORE_REJECTIONS_H

#include "core/core.h"

#define REJECTED_OPS_MAX 64 /* further operations are tracked after these have ended */

struct rejected_op {
    uint64_t op; /* 0 if this entry is unused */
    uint64_t first_ms, last_ms;
    unsigned count;
    char reason[TEXT_SIZE]; /* of the last rejection */
};

struct rejections {
    struct rejected_op ops[REJECTED_OPS_MAX];
};

/* Records the result of one of this coordinator's decisions. Returns true if its operation is now stuck. */
bool rejections_record(struct rejections *r, const struct state *s, const struct event *e,
                       const struct applied *result, uint64_t now_ms);
/* Replaces the next step of each stuck operation with its failure. Returns 0 or RC_NO_MEMORY. */
int rejections_fail_stuck_ops(struct rejections *r, const struct state *s, uint64_t now_ms,
                              struct decisions *decisions);

#endif
