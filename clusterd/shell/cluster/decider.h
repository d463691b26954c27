/* decider.h - on the coordinator of an open term: the core decides, and what it decides is proposed. */
#ifndef CLUSTERD_SHELL_DECIDER_H
#define CLUSTERD_SHELL_DECIDER_H

#include "shell/consensus/digest.h"

struct decider {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    struct driver *driver;
    struct digest *digest;
    bool dirty;           /* something changed since the last decision */
    uint64_t decided;     /* the last index that a decision got */
    uint64_t decide_ms;   /* not before (after decisions that were all rejected) */
    uint64_t optimize_ms; /* when core_optimize() is due */
    bool moved, refused;  /* since the last decisions: something was applied; one of them was rejected */
    unsigned rounds_without_effect; /* so many in a row of which nothing came */
};

/* True when something was decided. */
bool decider_consider(struct decider *dc);
uint64_t decider_next_ms(const struct decider *dc);
/* Something else than an event of the core's has changed: whatever was refused may be possible now. */
void decider_anew(struct decider *dc);
void decider_applied(struct decider *dc, const struct event *e, const struct applied *a);

#endif
