/* cancel.h - what `ops cancel` does to the job that an operation has in flight (L2). */
#ifndef CLUSTERD_CORE_CANCEL_H
#define CLUSTERD_CORE_CANCEL_H

#include "core/state.h"

enum cancel_effect {
    CANCEL_INTERRUPTS, /* the agent is terminated and undoes its work */
    /* The job runs to its end or its deadline, because: */
    CANCEL_AWAITS_STEP,     /* it is one step that cannot be undone halfway */
    CANCEL_AWAITS_SHUTDOWN, /* the guest is shutting down, and the cluster must know that it asked for that */
    CANCEL_AWAITS_MEMORY,   /* S7: it may hold the only known copy of the VM's memory */
    CANCEL_AWAITS_POST_COPY /* C5: the VM runs on its target already; only the shell knows this case */
};

enum cancel_effect cancel_effect_on(const struct state *s, const struct job *j);

#endif
