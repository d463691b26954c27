#include "shell/job/jobs.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "core/exclusive/exclusive_move.h"
#include "core/op/cancel.h"
#include "core/guest/guest.h"
#include "core/rolling/rolling.h"
#include "core/vm/condition.h"
#include "core/volume/volume_identity.h"
#include "shell/base/progress.h"
#include "shell/job/alerting.h"
#include "shell/job/cancel.h"
#include "shell/job/drill_step.h"
#include "shell/job/fencing.h"
#include "shell/job/job_params.h"
#include "shell/job/key_paths.h"
#include "shell/job/release_locks.h"

/* ---- starting ---- */

/* Runs the `host` program with the job's subject as its input: to power this host off, to wake the host with
 * that address (N7), or to rescue that VM's disks (D11). */
static int run_host_action(struct jobs *js, struct run *r)
{
    struct run_spec spec = {.agent = "host",
                            .action = job_row(r->job.kind)->action,
                            .request = r->job.subject,
                            .timeout_ms = r->job.timeout_ms};
    struct params none = {0};

    return run_program(js->runs, r, &spec, &none);
}

/* Runs one step of a rolling update (N8). The request is described in agents/host/update.h. */
static int run_update_step(struct jobs *js, struct run *r)
{
    const struct state *s = js->local->st;
    const struct rolling *u = &s->rolling;
    char request[PATH_SIZE + 128];
    struct run_spec spec = {.agent = "host",
                            .action = job_row(r->job.kind)->action,
                            .request = request,
                            .timeout_ms = r->job.timeout_ms};
    struct params none = {0};

    text_format(request, sizeof request, "%llu-%lld %llu %d %u %s\n", (unsigned long long)u->op,
                (long long)u->began_ms, (unsigned long long)u->list, s->node[r->job.node].update.changed,
                u->boot_ms, u->program);
    return run_program(js->runs, r, &spec, &none);
}

/* The request is described in agents/host/creation.h. */
static int run_creation(struct jobs *js, struct run *r)
{
    const struct op *o = state_op(js->local->st, r->job.op);
    char request[64];
    struct run_spec spec = {.agent = "host",
                            .action = job_row(r->job.kind)->action,
                            .request = request,
                            .reports_progress = true,
                            .timeout_ms = r->job.timeout_ms};
    struct params none = {0};

    if (o == NULL) {
        return RC_NOT_FOUND;
    }
    text_format(request, sizeof request, "%s %llu\n", o->order, (unsigned long long)o->id);
    return run_program(js->runs, r, &spec, &none);
}

static int start_agent(struct jobs *js, struct run *r)
{
    switch (job_row(r->job.kind)->subject) {
    case OF_VM:
        return job_run_vm_agent(js, r);
    case OF_VOLUME:
        return job_run_volume_agent(js, r);
    case OF_FENCE:
        snprintf(r->device, sizeof r->device, "%s", r->job.subject);
        if (r->job.kind == JOB_KEY && (r->job.flags & EVF_REPAIR) != 0) {
            return key_paths_start_repair(js, r);
        }
        return r->job.kind == JOB_FENCE ? fencing_start_power_off(js, r)
                                        : fencing_run_agent_action(js, r, job_row(r->job.kind)->action);
    case OF_ALERT:
        return alerting_start_alert_program(js, r);
    case OF_NODE:
        if (r->job.kind == JOB_CREATE) {
            return run_creation(js, r);
        }
        if (r->job.kind == JOB_RELEASE_LOCKS) {
            return release_locks_start(js, r);
        }
        if (r->job.kind >= JOB_DRILL_INSPECT && r->job.kind <= JOB_DRILL_DELETE) {
            return drill_step_run(js, r);
        }
        return r->job.kind == JOB_CANARY        ? job_run_canary_migration(js, r)
               : job_is_of_rolling(r->job.kind) ? run_update_step(js, r)
                                                : run_host_action(js, r);
    case OF_NONE:
        break;
    }
    return RC_NOT_FOUND;
}

static void start_job(struct jobs *js, const struct job *job)
{
    const struct op *o = state_op(js->local->st, job->op);
    struct run *r = run_new(js->runs, RUN_JOB);
    int rc;

    if (r == NULL) {
        return;
    }
    r->job = *job;
    r->clears_up = o != NULL && o->cancel && o->state < OPS_DONE;
    base_log(js->base, LOG_L_INFO, "started job %llu (%s '%s') on this node as one step of an operation",
             (unsigned long long)job->id, job_row(job->kind)->word, job->subject);
    /* Fail a start or restore while libvirt is not responding, because the agent would hang too. */
    if (job_creates_vm_on_node(job->kind) && js->inventory->failed) {
        job_finish(js, r, CODE_NOT_STARTED, job_vm_state_if_not_started(job), "libvirt is not responding");
        return;
    }
    rc = start_agent(js, r);
    if (rc != 0) { /* nothing was done, so the VM's state is unchanged */
        job_finish(js, r, CODE_NOT_STARTED, job_vm_state_if_not_started(job), job_why_not_started(rc));
    }
}

/* Reports the job as failed without starting it. */
static void refuse_job(struct jobs *js, const struct job *job, const char *why)
{
    struct run *r = run_new(js->runs, RUN_JOB);

    if (r != NULL) {
        r->job = *job;
        job_finish(js, r, CODE_NOT_STARTED, job_vm_state_if_not_started(job), why);
    }
}

/*
 * Starts reading a VM's memory on this node while job `j` is still saving it on another node, if that job
 * created a claim here (C1). No job waits for this preload; the restore job checks what was loaded.
 * It starts even after a failed inventory: libvirt may be back, and the source waits for this node's reply.
 */
static void start_memory_preload(struct jobs *js, const struct job *j)
{
    const struct vm *vm = state_vm(js->local->st, j->subject);
    const struct claim *c = vm != NULL ? vm_claim(vm, js->base->cfg.self) : NULL;
    struct run *r =
        c != NULL && c->index == j->id && !js->base->leaving ? run_new(js->runs, RUN_RECEIVE) : NULL;

    if (r == NULL) {
        return;
    }
    r->job = *j;
    if (job_run_memory_preload(js, r, vm) != 0) {
        run_free(js->runs, r);
    }
}

void jobs_start(struct jobs *js)
{
    if (!local_state_may_act(js->local) || lease_is_expired(js->lease) || js->digest->disputed) {
        return;
    }
    if (!journal_heard_lately(js->local->j, js->base->now)) {
        return; /* C2: between rare heartbeats, a delayed job waits for the next one */
    }
    for (unsigned i = 0; i < js->local->st->jobs && !js->base->failed; i++) {
        const struct job *j = &js->local->st->job[i];
        char why[TEXT_SIZE];

        if (j->id > js->local->job_mark && j->kind == JOB_SAVE && (j->flags & EVF_WARM) != 0 &&
            j->to == js->base->cfg.self) {
            start_memory_preload(js, j);
        }
        if (j->id <= js->local->job_mark || j->node != js->base->cfg.self ||
            j->session != js->base->cfg.session) {
            continue;
        }
        if (j->orphan) { /* a fence job from before this node lost contact; it must not run now (N1) */
            refuse_job(js, j,
                       "the action was not started because the node that was to run it had lost contact with "
                       "the cluster");
        } else if (drill_step_is_refused(js, j, why)) {
            refuse_job(js, j, why);
        } else if (!js->base->leaving) {
            start_job(js, j);
        } else if (job_is_of_rolling(j->kind)) {
            continue; /* the next daemon on this node repeats this rolling update step */
        } else if (job_row(j->kind)->subject != OF_VM || job_creates_vm_on_node(j->kind)) {
            /* A pending job would keep this node from leaving cleanly (N2). */
            refuse_job(js, j, "clusterd is stopping on the node that was to perform this action");
        }
    }
    js->local->job_mark = js->local->applied > js->local->job_mark ? js->local->applied : js->local->job_mark;
}

/* ---- cancelling ---- */

/* Cancels the job's agent, and stores the cause for the job's result. */
static void abort_job(struct jobs *js, struct run *r, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
static void abort_job(struct jobs *js, struct run *r, const char *fmt, ...)
{
    char cause[TEXT_SIZE];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(cause, sizeof cause, fmt, ap);
    va_end(ap);
    base_log(js->base, LOG_L_NOTICE, "aborting job %s '%s': %s", job_row(r->job.kind)->word, r->job.subject,
             cause);
    text_format(r->reason, sizeof r->reason, "aborted, because %s", cause);
    run_cancel(js->runs, r);
}

/* Cancels a save, migration or copy whose job is no longer in the state, for example because this node was
 * lost for a while. Its result would be ignored: saved memory would be discarded, and a VM that arrived
 * paused on the target would count as incomplete. After the cancellation, the VM keeps running here (S6,
 * S7). Returns true if the job is gone. */
static bool cancel_if_job_is_gone(struct jobs *js, struct run *r)
{
    if (!local_state_is_current(js->local) || state_job(js->local->st, r->job.id) != NULL) {
        return false;
    }
    if (!r->cancelled) {
        abort_job(js, r, "the cluster is no longer waiting for its result");
    }
    return true;
}

/* Cancels the agent that reads a VM's memory during its save, if the save has failed or the memory is no
 * longer needed here. While the VM's state on the source node is unknown, the save does not count as
 * failed, because it might have succeeded (S7). */
static void cancel_memory_preload_if_unneeded(struct jobs *js, struct run *r)
{
    const struct vm *vm = state_vm(js->local->st, r->job.subject);
    const struct claim *source = vm != NULL ? vm_claim(vm, r->job.node) : NULL;
    bool failed = state_job(js->local->st, r->job.id) == NULL && (vm == NULL || vm->saved.tag != r->job.id) &&
                  (source == NULL || source->obs != OBS_UNKNOWN);

    if (local_state_is_current(js->local) && (failed || cancel_should_stop_memory_preload(js, r)) &&
        !r->cancelled) {
        run_cancel(js->runs, r);
    }
}

/* Cancels a disk copy that delays the remount of a failed volume (D9). The copy could take hours, and the
 * node's other VMs on the volume would stay paused for that long. */
static bool cancel_copy_blocking_remount(struct jobs *js, struct run *r)
{
    const struct volume *v = copy_find_unmounted_job_volume(js->local->st, &r->job);

    if (v != NULL) {
        abort_job(js, r, "volume '%s' has failed on this node (D9)", v->name);
    }
    return v != NULL;
}

static bool job_sends_data_to_lost_node(const struct run *r, const struct node *target)
{
    bool copies = job_row(r->job.kind)->time == TIME_COPY;
    bool warm = r->job.kind == JOB_SAVE && (r->job.flags & EVF_WARM) != 0;

    if (r->job.kind != JOB_MIGRATE && !copies && !warm) {
        return false;
    }
    return target != NULL && (target->state == NODE_UNCLEAN || target->state == NODE_OFFLINE);
}

/* Whether the job keeps an operator's forced stop from killing the frozen QEMU on this node. */
static bool job_delays_kill(const struct jobs *js, const struct run *r, const struct vm *vm)
{
    return frozen_vm_must_be_killed(js->local->st, vm) && vm->claim[0].node == js->base->cfg.self &&
           r->job.op != vm->op;
}

/* Returns when the job runs out of time, if a cluster shutdown has shortened its timeout since it began. */
static uint64_t shortened_end_ms(const struct jobs *js, const struct run *r)
{
    const struct job *j = r->purpose == RUN_JOB && !r->cancelled ? state_job(js->local->st, r->job.id) : NULL;

    return j != NULL && j->timeout_ms < r->job.timeout_ms ? r->created_ms + j->timeout_ms : NEVER;
}

uint64_t jobs_next_wakeup_ms(const struct jobs *js)
{
    uint64_t next = NEVER;

    for (const struct run *r = js->runs->first; r != NULL; r = r->next) {
        next = MIN(next, shortened_end_ms(js, r));
    }
    return next;
}

static void abort_job_if_futile(struct jobs *js, struct run *r)
{
    const struct state *st = js->local->st;
    const struct node *to = state_node(st, r->job.to);
    const struct op *o = state_op(st, r->job.op);
    const struct vm *vm = job_row(r->job.kind)->subject == OF_VM ? state_vm(st, r->job.subject) : NULL;
    bool moves = vm != NULL && to != NULL;

    if (moves && vm_has_different_storage_on_node(st, vm, to->id)) {
        abort_job(js, r, "node '%s' and the other nodes use different storage for the VM's volume (D9)",
                  to->name);
    } else if (moves && (r->job.flags & EVF_VOLUME) != 0 &&
               exclusive_move_is_blocked_by_other_vm(st, vm, r->job.node)) {
        abort_job(js, r, "another VM on its exclusive volume is staying");
    } else if (job_sends_data_to_lost_node(r, to)) {
        abort_job(js, r, "the target node '%s' was lost", to->name);
    } else if (moves && migration_job_takes_vm_off_network(st, vm, &r->job) &&
               !progress_is_post_copy(progress_get_live_migration(js->progress, r->job.op))) {
        abort_job(js, r, "the target node '%s' has lost the uplink of one of the VM's networks", to->name);
    } else if (cancel_should_interrupt_agent(js, r)) {
        abort_job(js, r,
                  vm != NULL && vm->stop.forced ? "a forced stop was requested"
                                                : "the operation was cancelled");
    } else if (js->base->now >= shortened_end_ms(js, r)) {
        abort_job(js, r, "the deadline of the cluster shutdown leaves no more time");
    } else if (vm != NULL && job_delays_kill(js, r, vm)) {
        abort_job(js, r, "the VM is frozen, and a forced stop was requested");
    } else if (cancel_shutdown_is_overtaken(st, &r->job)) {
        abort_job(js, r, "a forced stop was requested");
    } else if (o != NULL && job_row(r->job.kind)->time == TIME_COPY && o->state >= OPS_DONE) {
        abort_job(js, r, "its operation has ended");
    }
}

/* Cancels running jobs that cannot succeed or are no longer needed. For example, a migration whose target
 * is lost or whose operation was cancelled would otherwise run until its timeout. Cancelling it lets the
 * VM continue on the source (S6). The VM's state is checked afterwards as usual. */
void jobs_cancel(struct jobs *js)
{
    for (struct run *r = js->runs->first; r != NULL; r = r->next) {
        bool copies = job_row(r->job.kind)->time == TIME_COPY;

        if (r->purpose == RUN_RECEIVE) {
            cancel_memory_preload_if_unneeded(js, r);
            continue;
        }
        if (r->purpose == RUN_JOB && (r->job.kind == JOB_SAVE || r->job.kind == JOB_MIGRATE || copies) &&
            cancel_if_job_is_gone(js, r)) {
            continue;
        }
        if (r->job.kind == JOB_FENCE) {
            fencing_cancel_if_obsolete(js, r);
            continue;
        }
        if (r->purpose == RUN_JOB && js->base->leaving && !r->cancelled &&
            (r->job.kind == JOB_LOCK_HOLD || r->job.kind == JOB_LOCK_TRY || r->job.kind == JOB_CREATE ||
             job_is_of_rolling(r->job.kind))) {
            abort_job(js, r, "clusterd is stopping on this node"); /* a job must not delay that (N2) */
            continue;
        }
        if (r->job.kind == JOB_RELEASE_LOCKS) {
            release_locks_cancel_if_obsolete(js, r);
            continue;
        }
        if (r->job.kind == JOB_KEY) {
            key_paths_cancel_if_obsolete(js, r);
            continue;
        }
        if (r->job.kind == JOB_ALERT) {
            alerting_cancel_if_exiting(js, r);
            continue;
        }
        if (r->purpose == RUN_JOB && !r->cancelled && !cancel_copy_blocking_remount(js, r)) {
            abort_job_if_futile(js, r);
        }
    }
}
