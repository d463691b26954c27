/* cancel.h - decides when the agent of a cancelled operation can be interrupted safely (L2). */
#ifndef CLUSTERD_SHELL_CANCEL_H
#define CLUSTERD_SHELL_CANCEL_H

#include "shell/job/job.h"

/* Returns true if the run belongs to a cancelled operation and should be interrupted. */
bool cancel_should_interrupt_agent(const struct jobs *js, const struct run *r);
/* Returns true if the run is preloading a VM's memory, the save has completed, and the operation no longer
 * needs the preload. */
bool cancel_should_stop_preload(const struct jobs *js, const struct run *r);

#endif
