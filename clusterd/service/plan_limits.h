/* plan_limits.h - what a dry run says about a migration that will hit a time limit or pause its VM for long. */
#ifndef CLUSTERD_SERVICE_PLAN_LIMITS_H
#define CLUSTERD_SERVICE_PLAN_LIMITS_H

#include "core/state.h"

struct plan_limits {
    char warning[TEXT_SIZE]; /* to append to the row's reason; empty: there is none */
    char hint[TEXT_SIZE];
};

/* `kind` is the kind of operation that moves the VM off the node. */
struct plan_limits plan_limits_of_migration(const struct state *s, const struct vm *vm, uint32_t node,
                                            enum op_kind kind);

#endif
