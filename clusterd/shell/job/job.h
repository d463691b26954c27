/* job.h - a job of the state's that runs here, and its end: a fact, repeated until it is committed (A1). */
#ifndef CLUSTERD_SHELL_JOB_H
#define CLUSTERD_SHELL_JOB_H

#include "shell/consensus/digest.h"
#include "shell/vm/inventory.h"
#include "shell/vm/places.h"
#include "shell/host/volumes.h"

#define CODE_TIMED_OUT   124 /* as timeout(1) has them */
#define CODE_NOT_STARTED 127

/* What the modules of jobs work with. */
struct jobs {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    struct lease *lease;
    struct digest *digest;
    struct proposals *proposals;
    struct runs *runs;
    struct volumes *volumes;
    struct places *places;
    struct inventory *inventory;
    struct progress *progress;
};

/* C1: it needs the VM to exist nowhere, and brings it into being. */
bool job_is_launch(enum job_kind k);
/* What is there of its VM when it has begun nothing. */
enum obs_state job_untouched(const struct job *j);
/* For people: rc is what kept its program from being started. */
const char *job_why_not_started(int rc);
/* Its result; num: the action's code, obs: what is there of the VM. Ends r. */
void job_finish(struct jobs *js, struct run *r, uint64_t num, enum obs_state obs, const char *reason);

#endif
