/* release_locks.h - runs the job that releases a fenced node's storage locks (core/fence/lock_release.h). */
#ifndef CLUSTERD_SHELL_RELEASE_LOCKS_H
#define CLUSTERD_SHELL_RELEASE_LOCKS_H

#include "shell/job/job.h"

/* Starts the agent, or finishes the job immediately if the release is not safe now. */
int release_locks_start(struct jobs *js, struct run *r);
void release_locks_cancel_if_obsolete(struct jobs *js, struct run *r);

#endif
