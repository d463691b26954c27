/* cancel.h - the agents of cancelled operations are interrupted where that is safe (L2). */
#ifndef CLUSTERD_SHELL_CANCEL_H
#define CLUSTERD_SHELL_CANCEL_H

#include "shell/job/job.h"

/* The run is the job of a cancelled operation, and is to be interrupted. */
bool cancel_interrupts(const struct jobs *js, const struct run *r);
/* The run receives the memory of a VM that is saved by now, for an operation that no longer needs it. */
bool cancel_ends_receiving(const struct jobs *js, const struct run *r);

#endif
