/* job_result.h - a program of a job has ended: the job continues with another one, or gets its result. */
#ifndef CLUSTERD_SHELL_JOB_RESULT_H
#define CLUSTERD_SHELL_JOB_RESULT_H

#include "shell/job/job.h"

void jobs_done(struct jobs *js, struct run *r, const struct run_result *res);
/* What has read a VM's memory here while it was saved has ended. */
void jobs_received(struct jobs *js, struct run *r, const struct run_result *res);

#endif
