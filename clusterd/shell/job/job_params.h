/*
 * job_params.h - the parameters that each kind of job passes to its agent.
 *
 * The job_run_*() functions start the agent for r->job. They return 0, or an error code for
 * job_why_not_started().
 */
#ifndef CLUSTERD_SHELL_JOB_PARAMS_H
#define CLUSTERD_SHELL_JOB_PARAMS_H

#include "shell/job/job.h"

int job_run_vm_agent(struct jobs *js, struct run *r);
int job_run_canary_migration(struct jobs *js, struct run *r);
int job_run_volume_agent(struct jobs *js, struct run *r);
/* Determines the VM's state with the agent's inventory action (C3), which also detects leftover agents
 * that hold the VM's lock. */
int job_run_vm_state_check(struct jobs *js, struct run *r, const struct vm *vm);
/* Starts reading a VM's memory into a new QEMU on this node while r->job is still saving it on another
 * node. */
int job_run_memory_preload(struct jobs *js, struct run *r, const struct vm *vm);
/* Notifies running migration agents when their share of a network's bandwidth limit changes. */
void jobs_update_migration_bandwidth(struct jobs *js);

#endif
