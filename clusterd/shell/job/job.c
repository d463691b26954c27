#include "shell/job/job.h"

#include <stdio.h>
#include <string.h>

#include "core/fence/fence.h"

bool job_creates_vm_on_node(enum job_kind k)
{
    return job_row(k)->needs == NEEDS_NOWHERE;
}

/* A job that starts or restores a VM runs only if the VM exists on no node. If such a job did nothing,
 * reporting the VM as absent releases its claim, so that another node can be tried (C1). */
enum obs_state job_vm_state_if_not_started(const struct job *j)
{
    /* With EVF_WARM, a QEMU that loaded the VM's memory in advance might still exist here (C6). */
    return job_creates_vm_on_node(j->kind) && (j->flags & EVF_WARM) == 0 ? OBS_ABSENT : OBS_UNKNOWN;
}

const char *job_why_not_started(int rc)
{
    return rc == RC_NOT_FOUND
               ? "the VM, volume or fence device that this action needs no longer exists in the cluster"
           : rc == RC_REFUSED ? "the fence device serves several nodes, but has no parameter that selects "
                                "the node to fence (S1)"
           : rc == RC_USAGE   ? FENCE_MESSAGE_WHY " (N5)"
                              : rc_key(rc);
}

/* Starts flushing the VM's writes from this host's page cache before the result is reported (C4). Returns
 * false if no flush was started. */
static bool start_flush_before_result(struct jobs *js, struct run *r, uint64_t exit_code, const char *reason)
{
    const struct vm *vm =
        job_row(r->job.kind)->subject == OF_VM ? state_vm(js->local->st, r->job.subject) : NULL;

    if (vm == NULL || !writes_are_unflushed(js->inventory->writes, vm)) {
        return false;
    }
    r->purpose = RUN_LAST_SYNC;
    r->code = (int)(int64_t)exit_code;
    memmove(r->reason, reason, strnlen(reason, sizeof r->reason - 1) + 1);
    r->reason[sizeof r->reason - 1] = '\0';
    return writes_run_flush_agent(js->inventory->writes, r, vm) == 0;
}

void job_finish(struct jobs *js, struct run *r, uint64_t exit_code, enum obs_state obs, const char *reason)
{
    struct event *e = &r->result;

    /* A QEMU that has migrated away has no writes in flight (D8). */
    bool moved = r->job.kind == JOB_MIGRATE && exit_code == 0;

    if (obs == OBS_ABSENT && r->purpose != RUN_LAST_SYNC && !moved) {
        if (start_flush_before_result(js, r, exit_code, reason)) {
            return;
        }
        obs = r->purpose == RUN_LAST_SYNC ? OBS_UNKNOWN : obs; /* the flush could not be started */
    }

    base_log(js->base, LOG_L_INFO, "action %llu (%s '%s') finished on this node with result code %llu",
             (unsigned long long)r->job.id, job_row(r->job.kind)->word, r->job.subject,
             (unsigned long long)exit_code);
    e->id = r->job.id;
    e->node = js->base->cfg.self;
    e->num = exit_code;
    e->obs = obs;
    snprintf(e->subject, sizeof e->subject, "%s", r->job.subject);
    if (exit_code == 0 && (r->job.kind == JOB_SAVE || (r->job.kind == JOB_MIGRATE && obs == OBS_ABSENT))) {
        base_add_event_field(js->base, e, "memory", "%s", r->job.kind == JOB_SAVE ? "saved" : "arrived");
    }
    if (r->told && (r->job.kind == JOB_MIRROR || r->job.kind == JOB_SETTLE ||
                    (r->job.flags & EVF_FOLLOWS) != 0)) { /* report which disk files the VM now uses (D2) */
        char hash[33];

        hash_hex(r->xml_hash, hash);
        base_add_event_field(js->base, e, "definition", "%s", hash);
    }
    if (event_set_text(e, reason) != 0 || propose_event(js->proposals, e, 0) != 0) {
        base_fail_fatally(js->base, "cannot report the result of action %llu to the cluster",
                          (unsigned long long)r->job.id);
    }
    run_free(js->runs, r);
}
