/* drill_step.h - runs the jobs of a drill in the program `host` (N9). */
#ifndef CLUSTERD_SHELL_DRILL_STEP_H
#define CLUSTERD_SHELL_DRILL_STEP_H

#include "shell/job/job.h"

/* Whether this node must refuse the job, because it would take the host down and that is no longer safe. */
bool drill_step_is_refused(const struct jobs *js, const struct job *j, char why[TEXT_SIZE]);
int drill_step_run(struct jobs *js, struct run *r);

#endif
