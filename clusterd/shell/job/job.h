/*
 * job.h - what the job modules share, and how a job finishes: its result is proposed until it is committed
 * (A1).
 */
#ifndef CLUSTERD_SHELL_JOB_H
#define CLUSTERD_SHELL_JOB_H

#include "shell/consensus/digest.h"
#include "shell/vm/inventory.h"
#include "shell/vm/other_disks.h"
#include "shell/vm/places.h"
#include "shell/host/volumes.h"

#define CODE_TIMED_OUT      124 /* exit codes as in timeout(1) */
#define CODE_NOT_CONFIGURED 6   /* OCF_ERR_CONFIGURED */
#define CODE_NOT_STARTED    127

/* The modules that the job code uses. */
struct jobs {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct lease *lease;
    struct digest *digest;
    struct proposals *proposals;
    struct runs *runs;
    struct volumes *volumes;
    struct places *places;
    const struct other_disks *other_disks;
    struct inventory *inventory;
    struct progress *progress;
};

/* Returns true if the job creates a VM that must not exist on any node yet, as a start or restore does
 * (C1). */
bool job_creates_vm_on_node(enum job_kind k);
/* Returns the VM state to report for a job that did nothing. */
enum obs_state job_vm_state_if_not_started(const struct job *j);
/* Describes the error rc that kept a job's program from starting. */
const char *job_why_not_started(int rc);
/* Proposes the job's result and frees r. `exit_code` is the action's exit code, and `obs` the VM's observed
 * state. */
void job_finish(struct jobs *js, struct run *r, uint64_t exit_code, enum obs_state obs, const char *reason);

#endif
