/* decider.h - on the coordinator, calls the core's decision functions and proposes the resulting events. */
#ifndef CLUSTERD_SHELL_DECIDER_H
#define CLUSTERD_SHELL_DECIDER_H

#include "core/decide/rejections.h"
#include "shell/consensus/digest.h"

struct decider {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct driver *driver;
    struct digest *digest;
    bool dirty;       /* something has changed since the last round of decisions */
    uint64_t decided; /* journal index of the last proposed decision */
    /* The last round's decisions, until all are proposed or the state changes in a way that the round did not
     * foresee. They are proposed in portions, each once the one before is applied. */
    struct decisions plan;
    unsigned proposed;      /* how many of them */
    uint64_t portion_begin; /* journal index of the last portion's first decision */
    uint64_t decide_ms;     /* earliest time of the next round, after rejected decisions */
    uint64_t optimize_ms;   /* when core_decide_optimizations() is due */
    uint64_t readiness_ms;  /* when core_decide_readiness_alerts() is due */
    uint64_t review_ms;     /* when core_decide() next examines all VMs */
    /* Both are cleared when a round of decisions begins. `moved` is set when an entry is accepted.
     * `refused` is set when one of this node's decisions is rejected before any entry was accepted. */
    bool moved, refused;
    unsigned rounds_without_effect; /* consecutive rounds that changed nothing */
    struct rejections rejections;
};

/* Returns true if any decision was made. */
bool decider_make_due_decisions(struct decider *dc);
uint64_t decider_next_wakeup_ms(const struct decider *dc);
/* Requests a new round of decisions without delay, after a change outside the state. Decisions that were
 * rejected might be accepted now. */
void decider_wake(struct decider *dc);
void decider_on_event_applied(struct decider *dc, const struct event *e, const struct applied *a);
void decider_fini(struct decider *dc);

#endif
