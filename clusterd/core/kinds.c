#include "core/op/op.h"

static const struct op_driver nothing;

const struct op_row op_table[] = {[OP_NONE] = {.word = "none", .driver = &nothing},
#define X(kind, number, does, ...) [kind] = {.driver = &(does), __VA_ARGS__},
                                  OP_LIST(X)
#undef X
};
const struct job_row job_table[] = {
#define X(kind, number, ...) [kind] = {__VA_ARGS__},
    JOB_LIST(X)
#undef X
};

/* The last row has the highest number. */
static_assert(sizeof op_table / sizeof op_table[0] == OP_KINDS, "order");
static_assert(sizeof job_table / sizeof job_table[0] == JOB_KINDS, "order");
