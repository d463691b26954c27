/* cancel.h - decides when the agent of a cancelled operation can be interrupted safely (L2). */
#ifndef CLUSTERD_SHELL_CANCEL_H
#define CLUSTERD_SHELL_CANCEL_H

#include "shell/job/job.h"

/* Returns true if the run belongs to a cancelled operation and should be interrupted. */
bool cancel_should_interrupt_agent(const struct jobs *js, const struct run *r);
/* For a run that loads a VM's memory ahead of its restore: returns true if the save has completed, and the
 * operation has ended or was cancelled, so that the run is no longer needed. */
bool cancel_should_stop_memory_preload(const struct jobs *js, const struct run *r);

#endif
