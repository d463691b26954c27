/* plan_limits.h - what a dry run says about a migration that will hit a time limit or interrupt its guest. */
#ifndef CLUSTERD_SERVICE_PLAN_LIMITS_H
#define CLUSTERD_SERVICE_PLAN_LIMITS_H

#include "core/state.h"

struct plan_limits {
    char warning[TEXT_SIZE]; /* to append to the row's reason; empty: there is none */
    char hint[TEXT_SIZE];
};

/* `job` is the decision that begins to move the VM, and `kind` the kind of its operation. */
struct plan_limits plan_limits_of_migration(const struct state *s, const struct vm *vm,
                                            const struct event *job, enum op_kind kind);

#endif
