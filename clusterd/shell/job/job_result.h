/*
 * job_result.h - handles the exit of a job's program: starts the job's next program, or reports the job's
 * result.
 */
#ifndef CLUSTERD_SHELL_JOB_RESULT_H
#define CLUSTERD_SHELL_JOB_RESULT_H

#include "shell/job/job.h"

void jobs_on_agent_done(struct jobs *js, struct run *r, const struct run_result *res);
/* Handles the exit of the agent that preloaded a VM's memory. */
void jobs_on_memory_preload_done(struct jobs *js, struct run *r, const struct run_result *res);

#endif
