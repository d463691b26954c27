#include "shell/job/job_result.h"

#include <stdio.h>
#include <string.h>

#include "common/guest_failure.h"
#include "core/rolling/rolling.h"
#include "core/site/site.h"
#include "shell/run/agent_output.h"
#include "shell/job/alerting.h"
#include "shell/job/fencing.h"
#include "shell/job/job_params.h"
#include "shell/job/key_paths.h"
#include "core/vm/last_run.h"

#define LOG_LINES_MAX 20
#define LOG_LINE_MAX  300

static enum obs_state parse_vm_state_from_output(const struct run_result *res)
{
    char value[32];

    return output_find_value(res->output, RESULT_state, value, sizeof value) ? obs_from_key(value)
                                                                             : OBS_UNKNOWN;
}

/* Logs the agent's output, which explains more than its exit code during later troubleshooting. */
static void log_agent_output(struct jobs *js, const struct run *r, const char *output)
{
    const char *line;
    size_t len;

    for (unsigned n = 0; n < LOG_LINES_MAX && (line = output_next_line(&output, &len)) != NULL; n++) {
        if (!line_has_key(line, len, RESULT_progress) && !line_has_key(line, len, RESULT_xml) && len > 0) {
            /* A "note" line reports something unexpected, so it is a warning. */
            base_log(js->base, line_has_key(line, len, RESULT_note) ? LOG_L_WARNING : LOG_L_INFO,
                     "job %llu output: %.*s", (unsigned long long)r->job.id,
                     (int)(len < LOG_LINE_MAX ? len : LOG_LINE_MAX), line);
        }
    }
}

/*
 * Starts a second agent if the agent that was saving a VM was killed (S6, S7). Without one, libvirt would
 * finish the save and stop the VM, leaving its memory in a temporary file. The second agent only completes
 * or cancels that save, and starts no new one (C2). Returns true if it was started.
 */
static bool start_agent_to_finish_killed_save(struct jobs *js, struct run *r, const struct run_result *res)
{
    bool killed = res->started && !res->timed_out && res->code < 0;

    if ((r->job.kind != JOB_SAVE && r->job.kind != JOB_FINISH_SAVE) || !killed || r->cancelled ||
        r->save_taken_over) {
        return false;
    }
    r->save_taken_over = true;
    base_log(js->base, LOG_L_WARNING,
             "the process that was saving VM '%s' was killed (%s); starting a new process to finish the save",
             r->job.subject, res->reason);
    return job_run_vm_agent(js, r) == 0;
}

/* If this node has aborted the job, r->reason already says why (jobs.c). That replaces the name of the signal
 * that ended the agent, and precedes the agent's own message. */
static void store_reason(struct run *r, const struct run_result *res)
{
    size_t len = r->cancelled && r->code != 0 ? strlen(r->reason) : 0;

    if (len == 0) {
        text_copy(r->reason, sizeof r->reason, res->reason);
    } else if (res->code > 0) {
        text_format(r->reason + len, sizeof r->reason - len, "; %s", res->reason);
    }
}

static void handle_job_action_result(struct jobs *js, struct run *r, const struct run_result *res)
{
    const struct vm *vm =
        job_row(r->job.kind)->subject == OF_VM ? state_vm(js->local->st, r->job.subject) : NULL;
    enum obs_state obs =
        res->started && !res->timed_out && res->code == 0 ? parse_vm_state_from_output(res) : OBS_UNKNOWN;
    char begun[8], cold[300];

    if (start_agent_to_finish_killed_save(js, r, res)) {
        return;
    }
    r->code = !res->started ? CODE_NOT_STARTED : res->timed_out ? CODE_TIMED_OUT : res->code;
    store_reason(r, res);
    if (r->code == 0 && (r->job.flags & EVF_WARM) != 0 &&
        output_find_value(res->output, RESULT_cold, cold, sizeof cold)) {
        snprintf(r->reason, sizeof r->reason,
                 "the downtime was longer because the VM's memory could not be copied in advance: %s", cold);
    }
    if (r->code == 0 && r->job.kind == JOB_SAVE && r->save_taken_over) {
        snprintf(r->reason, sizeof r->reason,
                 "the save agent was killed, and another agent finished the save");
    }
    if (r->job.kind == JOB_FENCE_STATUS && r->code == 2 && !fencing_reports_off(res)) {
        r->code = 1;
        snprintf(r->reason, sizeof r->reason, "%s", fencing_status_error(res));
    }
    /* Fence agents first query the power, and succeed with this line if there is nothing to do. */
    if (r->job.kind == JOB_POWER_ON && r->code == 0 && strstr(res->output, "Success: Already ON") != NULL) {
        base_add_event_field(js->base, &r->result, "already_on", "yes");
    }
    run_copy_output_to_result_event(js->runs, r, res);
    log_agent_output(js, r, res->output);
    /* D16: the agent did not run, or it has refused the configuration before it called libvirt. */
    if (r->job.kind == JOB_START && (!res->started || r->code == CODE_NOT_CONFIGURED) &&
        event_get(&r->result, "ran") == NULL) {
        base_add_event_field(js->base, &r->result, "ran", "no");
    }
    if (r->job.kind == JOB_VOLUME_LOOK && (!res->started || res->timed_out)) {
        base_add_event_field(js->base, &r->result, "unfinished", "yes");
    }
    if (res->started && !res->timed_out && res->code != 0 &&
        output_find_value(res->output, RESULT_begun, begun, sizeof begun) && strcmp(begun, "no") == 0) {
        obs = job_vm_state_if_not_started(&r->job);
        inventory_request_refresh(js->inventory, true); /* check whether libvirt responds */
    }
    if (vm != NULL && r->code != 0 &&
        (job_creates_vm_on_node(r->job.kind) || r->job.kind == JOB_RESUME ||
         event_get(&r->result, "different") != NULL)) {
        volumes_check_for_vm(js->volumes, vm);
    }
    if (vm != NULL && r->code != 0 && job_creates_vm_on_node(r->job.kind)) {
        places_recheck_vm(js->places, vm);
    }
    if (obs == OBS_PAUSED && job_reports_suspension(js->local->st, r->job.kind)) {
        obs = OBS_UNKNOWN; /* the state check finds out why the VM is paused */
    }
    if (vm != NULL && obs == OBS_UNKNOWN && job_run_vm_state_check(js, r, vm) == 0) {
        return; /* the job finishes after the state check */
    }
    if (r->job.kind == JOB_KEY && r->code == 0) {
        key_paths_continue_registration(js, r);
        return;
    }
    if (r->job.kind == JOB_FENCE) {
        /* Only a status query proves that the node is off (S3). The query is made even after a failed
         * `off`; see retry_power_off_once(). */
        r->purpose = RUN_STATUS;
        if (fencing_run_agent_action(js, r, "status") == 0) {
            return;
        }
        r->code = r->code ? r->code : CODE_NOT_STARTED;
    }
    job_finish(js, r, (uint64_t)(int64_t)r->code, obs, r->reason);
}

/* Some jobs stop the VM themselves, at least when they fail, and the host would attribute that stop to an
 * operator. After these, the cause of a stop is relevant only if it lies in the guest. */
static bool stop_cause_is_relevant_to_job(const struct job *job, const struct listed_vm *stopped_vm)
{
    bool can_stop_vm = job->kind == JOB_SAVE || job->kind == JOB_FINISH_SAVE || job->kind == JOB_RESUME ||
                       job->kind == JOB_START || job->kind == JOB_HAND_OVER;

    return !can_stop_vm || strcmp(stopped_vm->cause, "internal-error") == 0 ||
           cause_is_watchdog_or_panic(stopped_vm->cause) || stopped_vm->shut_down;
}

/* Returns true if an incoming VM never arrived: it was never seen running here, and the host knows no
 * cause for its stop. */
static bool vm_never_arrived(const struct vm *vm, uint32_t self, const struct listed_vm *stopped_vm)
{
    const struct claim *c = vm != NULL ? vm_claim(vm, self) : NULL;

    return c != NULL && !c->ran && strcmp(stopped_vm->cause, "unknown") == 0;
}

static void handle_vm_state_check_result(struct jobs *js, struct run *r, const struct run_result *res)
{
    const struct vm *vm = state_vm(js->local->st, r->job.subject);
    enum obs_state obs = OBS_UNKNOWN;
    char why_unknown[TEXT_SIZE];
    struct listing list;

    text_copy(why_unknown, sizeof why_unknown,
              res->reason[0] != '\0' ? res->reason : "libvirt cannot determine the state of the VM");
    if (res->started && !res->timed_out && res->code == 0 && listing_parse(res->output, &list, NULL) == 0) {
        const struct listed_vm *end = list.reachable ? listing_find_stopped_vm(&list, r->uuid) : NULL;

        obs = list.reachable ? listing_obs(&list, r->uuid) : OBS_UNKNOWN;
        if (list.reachable && listing_vm_was_shut_down(&list, r->uuid)) {
            base_add_event_field(js->base, &r->result, "ended", "shutdown");
        }
        if (list.reachable && listing_vm_was_sent(&list, r->uuid)) {
            base_add_event_field(js->base, &r->result, "sent", "yes");
        }
        if (list.reachable && vm != NULL &&
            (vm_is_failing_over_live(js->local->st, vm) ||
             job_reports_suspension(js->local->st, r->job.kind)) &&
            listing_vm_is_suspended(&list, r->uuid)) {
            base_add_event_field(js->base, &r->result, "suspended", "yes");
        }
        if (end != NULL && stop_cause_is_relevant_to_job(&r->job, end) &&
            !vm_never_arrived(vm, js->base->cfg.self, end)) {
            base_add_event_field(js->base, &r->result, "cause", "%s", end->cause);
            base_add_event_field(js->base, &r->result, "why", "%s", end->why);
        }
        if (listing_why_vm_is_unknown(&list, r->uuid) != NULL) {
            text_copy(why_unknown, sizeof why_unknown, listing_why_vm_is_unknown(&list, r->uuid));
        }
        listing_fini(&list);
    }
    if (r->job.kind == JOB_PROBE) {
        r->code = obs == OBS_UNKNOWN ? 1 : 0;
        text_copy(r->reason, sizeof r->reason, obs == OBS_UNKNOWN ? why_unknown : "");
    }
    job_finish(js, r, (uint64_t)(int64_t)r->code, obs, r->reason);
}

void jobs_on_agent_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    if (r->cancelled && r->job.kind == JOB_FENCE) { /* no further fencing step is started */
        fencing_finish_job_as_failed(
            js, r,
            js->base->leaving ? "clusterd is stopping on the node that was to perform this action"
            : presence_has_lost_quorum(js->presence)
                ? "fencing was cancelled because the node that ran it lost quorum (K8)"
                : "fencing was cancelled because it is no longer needed: the node "
                  "has rejoined or is known to be down");
    } else if (js->base->leaving && job_is_of_rolling(r->job.kind) && (r->cancelled || res->code != 0)) {
        run_free(js->runs, r); /* the next daemon repeats this update step; a package install continues */
    } else if (r->job.kind == JOB_ALERT) {
        alerting_on_program_done(js, r, res);
    } else if (r->purpose == RUN_LAST_SYNC) {
        job_finish(js, r, (uint64_t)(int64_t)r->code,
                   writes_handle_flush_result(js->inventory->writes, r, res) ? OBS_ABSENT : OBS_UNKNOWN,
                   r->reason);
    } else if (r->purpose == RUN_LOOK) {
        handle_vm_state_check_result(js, r, res);
    } else if (r->purpose == RUN_OWN_KEY) {
        fencing_on_own_key_check_done(js, r, res);
    } else if (r->purpose == RUN_PATH_REPAIR) {
        key_paths_on_repair_done(js, r, res);
    } else if (r->purpose == RUN_STATUS) {
        fencing_on_status_query_done(js, r, res);
    } else {
        handle_job_action_result(js, r, res);
    }
}

void jobs_on_memory_preload_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    if (!res->started || res->timed_out || res->code != 0) {
        base_log(js->base, LOG_L_NOTICE,
                 "failed to preload the memory of VM '%s' on this node (preloading reads it while the source "
                 "node is still saving it): %s",
                 r->job.subject, res->reason);
    }
    run_free(js->runs, r);
    inventory_request_refresh(js->inventory, true);
}
