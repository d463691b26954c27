/*
 * jobs.h - jobs in the state that name this node and this session are started, once, under C2's conditions;
 * what cannot come to anything any more is ended.
 */
#ifndef CLUSTERD_SHELL_JOBS_H
#define CLUSTERD_SHELL_JOBS_H

#include "shell/job/job.h"

void jobs_start(struct jobs *js);
/* Ends migrations, and what else nobody waits for. */
void jobs_cancel(struct jobs *js);

#endif
