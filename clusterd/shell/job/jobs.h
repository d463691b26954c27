/*
 * jobs.h - starts each job that is assigned to this node and session, at most once (C2), and cancels jobs
 * that can no longer succeed.
 */
#ifndef CLUSTERD_SHELL_JOBS_H
#define CLUSTERD_SHELL_JOBS_H

#include "shell/job/job.h"

void jobs_start(struct jobs *js);
/* Cancels running jobs that cannot succeed or are no longer needed, such as a migration to a lost node. */
void jobs_cancel(struct jobs *js);
uint64_t jobs_next_wakeup_ms(const struct jobs *js);

#endif
