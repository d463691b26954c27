/*
 * tally.h - counters for monitoring, which cover the time since the state was created or loaded. They are
 * not stored, are not part of the digest, and affect no decision.
 */
#ifndef CLUSTERD_CORE_TALLY_H
#define CLUSTERD_CORE_TALLY_H

#include <stdint.h>

#include "core/kinds.h"

/* Upper bounds of the histogram buckets for recovery times, in ms. */
#define TALLY_BOUNDS(X)                                                                                      \
    X(1000) X(2000) X(5000) X(10000) X(20000) X(30000) X(60000) X(120000) X(300000) X(900000)
enum {
#define X(ms) +1
    TALLY_BOUND_COUNT = 0 TALLY_BOUNDS(X)
#undef X
};
extern const uint32_t tally_bounds[TALLY_BOUND_COUNT];

/* What a VM recovered from: the loss of its node (TALLY_NODE), or its own unexpected stop (TALLY_VM). */
enum tally_cause { TALLY_NODE, TALLY_VM, TALLY_CAUSES };

#define TALLY_OP_STATES 6 /* equals OPS_STATES */

/* Must contain only uint64_t values, because tally_add_difference() treats it as an array. */
struct tally {
    uint64_t ended[OP_KINDS][TALLY_OP_STATES]; /* finished operations, by kind and final state */
    uint64_t losses;                           /* node losses */
    uint64_t fences[2];                        /* finished fence jobs: [0] failed, [1] succeeded */
    /* Recovery times, from the node's loss or the VM's stop until the VM ran again: their number, their
     * sum, and a non-cumulative histogram. */
    struct tally_times {
        uint64_t n, ms, within[TALLY_BOUND_COUNT];
    } recovered[TALLY_CAUSES];
};

/* sum += more - less */
void tally_add_difference(struct tally *sum, const struct tally *minuend, const struct tally *subtrahend);

struct apply;
struct node;
struct op;
struct vm;
void tally_record_node_loss(struct apply *a, const struct node *n);
void tally_record_vm_outage_start(struct apply *a, struct vm *vm);
void tally_count_finished_op(struct apply *a, const struct op *o);

#endif
