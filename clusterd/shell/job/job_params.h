/*
 * job_params.h - the parameters that each kind of job passes to its agent.
 *
 * The job_run_*() functions start the agent for r->job. They return 0, or why it was not started.
 */
#ifndef CLUSTERD_SHELL_JOB_PARAMS_H
#define CLUSTERD_SHELL_JOB_PARAMS_H

#include "shell/job/job.h"

int job_run_vm(struct jobs *js, struct run *r);
int job_run_canary(struct jobs *js, struct run *r);
int job_run_volume(struct jobs *js, struct run *r);
/* What there is of the VM, by C3's own measure: the inventory sees an agent's leftovers too, which hold its
 * lock. */
int job_run_look(struct jobs *js, struct run *r, const struct vm *vm);
/* Reads the memory of a VM here while r->job saves it on another node. */
int job_run_receive(struct jobs *js, struct run *r, const struct vm *vm);
/* All migrations in a network share its limit: the agents whose share is another one now are told. */
void jobs_share_networks(struct jobs *js);

#endif
