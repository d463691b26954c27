/* cancel.h - how `ops cancel` affects the running job of an operation (L2). */
#ifndef CLUSTERD_CORE_CANCEL_H
#define CLUSTERD_CORE_CANCEL_H

#include "core/state.h"

enum cancel_effect {
    CANCEL_INTERRUPTS, /* the agent is terminated and undoes its work */
    /* In the other cases, the job runs until it finishes or times out: */
    CANCEL_AWAITS_STEP, /* the step cannot be undone halfway */
    /* The guest is shutting down. The job must finish, so that the cluster knows that it requested the
     * shutdown. */
    CANCEL_AWAITS_SHUTDOWN,
    CANCEL_AWAITS_MEMORY,   /* the job might hold the only copy of the VM's memory (S7) */
    CANCEL_AWAITS_POST_COPY /* The VM already runs on the target (C5). Only the shell can detect this case. */
};

enum cancel_effect cancel_effect_on_job(const struct state *s, const struct job *j);
/* Whether the job waits for a guest to shut down, although a forced stop has replaced its operation. */
bool cancel_shutdown_is_overtaken(const struct state *s, const struct job *j);

#endif
