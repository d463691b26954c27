#include "shell/job/fencing.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/fence/disk_fence.h"
#include "core/fence/fence.h"
#include "core/fence/keys.h"
#include "core/fence/policy.h"
#include "shell/run/agent_output.h"

/* A host's last write to the witness is read within this time after its end. */
#define LAST_HEARTBEAT_MS 1000

/* Adds the target's reservation key for fence_scsi, if clusterd chooses it (D7). */
static bool put_scsi_key(struct jobs *js, const struct fence_device *f, uint32_t target, struct params *param)
{
    const char *name = local_state_node_name(js->local, target);
    char key[KEY_SIZE];

    if (!fence_generate_key(f, js->base->cfg.cluster, target, name, key)) {
        return false;
    }
    params_put(param, "key", "%s", key);
    params_put(param, "plug", "%s", name);
    return true;
}

/* fence_mpath compares its key as a string with the output of mpathpersist. */
static void put_fence_param(const struct fence_device *f, const char *name, const char *value,
                            struct params *param)
{
    char key[KEY_SIZE];

    params_put(param, name, "%s", fence_is_mpath_key(f, name) && key_normalize(value, key) ? key : value);
}

/* Adds the device's parameters for this target. Returns false if the device serves several nodes and no
 * parameter selects the target. */
static bool put_fence_params(const struct fence_device *f, const char *target, struct params *param)
{
    bool told = (f->nodes & (f->nodes - 1)) == 0;

    for (unsigned i = 0; i < f->params; i++) {
        const char *key = f->param[i].key, *value = f->param[i].value;
        size_t len = strcspn(key, ".");
        char plain[NAME_SIZE];

        if (key[len] == '\0' && fence_own(f->param, f->params, key, len, target) == NULL) {
            put_fence_param(f, key, value, param);
        } else if (key[len] == '.' && strcmp(key + len + 1, target) == 0) {
            (void)snprintf(plain, sizeof plain, "%.*s", (int)len, key);
            put_fence_param(f, plain, value, param);
            told = true;
        }
    }
    return told;
}

/*
 * By default, fence_ipmilan sleeps for 2 s after its power-off command. S3 does not depend on that sleep: the
 * agent polls until the BMC reports OFF, and a separate status query must confirm it.
 */
static void disable_default_power_wait(const struct fence_device *f, const char *target, struct params *param)
{
    static const char key[] = "power_wait";
    bool is_set = fence_value(f->param, f->params, key, strlen(key), target) != NULL;

    if (!is_set && strcmp(f->agent, "fence_ipmilan") == 0) {
        params_put(param, key, "0");
    }
}

int fencing_run_agent_action(struct jobs *js, struct run *r, const char *action)
{
    const struct fence_device *f = state_fence(js->local->st, r->device);
    struct run_spec spec = {.fence = true, .action = action, .timeout_ms = r->job.timeout_ms};
    struct params param = {0};
    uint32_t target;
    bool has_target;

    if (f == NULL) {
        return RC_NOT_FOUND;
    }
    if (fence_is_message(f->agent)) {
        return RC_USAGE; /* SBD only leaves a message, so it is never trusted (N5) */
    }
    target = r->purpose == RUN_OWN_KEY ? js->base->cfg.self : r->job.to;
    has_target = put_fence_params(f, local_state_node_name(js->local, target), &param);
    if (!put_scsi_key(js, f, target, &param) && !has_target) {
        params_fini(&param);
        return RC_REFUSED;
    }
    disable_default_power_wait(f, local_state_node_name(js->local, target), &param);
    spec.agent = f->agent;
    spec.serial = f->name;
    spec.goes_on = r->job.kind == JOB_FENCE && strcmp(action, "status") == 0;
    return run_program(js->runs, r, &spec, &param);
}

/* C2: like the start of a job, each later `off` action needs quorum. */
static bool may_start_off_action(const struct jobs *js, const struct run *r)
{
    const struct job *job = state_job(js->local->st, r->job.id);

    return job != NULL && !job->orphan && js->presence->quorate;
}

int fencing_start_power_off(struct jobs *js, struct run *r)
{
    const struct fence_device *f = state_fence(js->local->st, r->device);

    if (f != NULL && fence_has_keys(js->local->st, f)) {
        r->purpose = RUN_OWN_KEY;
        return fencing_run_agent_action(js, r, "status");
    }
    return fencing_run_agent_action(js, r, "off");
}

void fencing_on_own_key_check_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    char why[TEXT_SIZE];
    int rc;

    if (res->started && !res->timed_out && res->code == 0) {
        if (!may_start_off_action(js, r)) {
            fencing_finish_job_as_failed(js, r,
                                         "the node's disk access was not blocked: either fencing timed out, "
                                         "or the node that was doing the fencing lost quorum");
            return;
        }
        r->purpose = RUN_OFF;
        rc = fencing_run_agent_action(js, r, "off");
        if (rc != 0) {
            fencing_finish_job_as_failed(js, r, job_why_not_started(rc));
        }
        return;
    }
    if (res->started && !res->timed_out && fencing_reports_off(res)) {
        base_add_event_field(js->base, &r->result, "keys", "lost");
        fencing_finish_job_as_failed(
            js, r,
            "this node's SCSI reservation key is no longer registered on the disks, so disk "
            "fencing has no effect; all nodes will register their keys again (D7)");
        return;
    }
    snprintf(why, sizeof why,
             "cannot check whether this node's SCSI reservation key is registered on the disks: %.290s (D7)",
             fencing_status_error(res));
    fencing_finish_job_as_failed(js, r, why);
}

/* Cancels fencing in two cases. If the target has rejoined or is known to be down, a late agent could
 * reach a BMC that was unreachable, and power off a host that has just returned (N1). If this daemon is
 * stopping, it cannot announce its departure while an agent runs, so it leaves the fencing to other nodes
 * (N2). */
void fencing_cancel_if_obsolete(struct jobs *js, struct run *r)
{
    const struct node *to = state_node(js->local->st, r->job.to);
    bool over = to == NULL || to->loss != r->job.loss;
    bool leaves = js->base->leaving && js->base->now + LEAVE_MS / 2 >= js->base->leave_ms;
    const char *why = NULL;

    if (over) {
        why = "the node has rejoined or is known to be down";
    } else if (leaves) {
        why = "clusterd is stopping on this node";
    } else if (presence_has_lost_quorum(js->presence)) {
        why = "this node has lost quorum"; /* K8: the power-off might arrive after the network is repaired */
    }
    if (!r->cancelled && why != NULL) {
        base_log(js->base, LOG_L_NOTICE, "cancelling the fencing of node '%s': %s",
                 local_state_node_name(js->local, r->job.to), why);
        run_cancel(js->runs, r);
    }
}

/*
 * Exit status 2 means "off", but a shell also exits with 2 for a broken script, and Python for a missing
 * one. The output must therefore confirm it, as standard fence agents do ("Status: OFF").
 */
bool fencing_reports_off(const struct run_result *res)
{
    const char *at = res->output, *line;
    size_t len;

    while (res->code == 2 && (line = output_next_line(&at, &len)) != NULL) {
        if (len >= 3 && strncasecmp(line + len - 3, "off", 3) == 0 &&
            (len == 3 || !isalnum((unsigned char)line[len - 4]))) {
            return true;
        }
    }
    return false;
}

const char *fencing_status_error(const struct run_result *res)
{
    return res->reason[0] == '\0' && res->code == 2
               ? "the fence agent exited with status 2 (powered off), but its output does not confirm this: "
                 "no line ends with \"off\""
               : res->reason;
}

void fencing_finish_job_as_failed(struct jobs *js, struct run *r, const char *why)
{
    char text[TEXT_SIZE];

    snprintf(text, sizeof text, "'%s': %.300s", r->device, why);
    job_finish(js, r, 1, OBS_UNKNOWN, strcmp(r->device, r->job.subject) == 0 ? why : text);
}

/*
 * K4: finishes the job once all devices report OFF, unless the target still writes to the witness. A wrong
 * plug would otherwise start a second copy of VMs that the target keeps running. While the last heartbeat
 * might predate the power-off, the device is queried again.
 */
static void finish_unless_target_is_alive(struct jobs *js, struct run *r)
{
    const struct node *target = state_node(js->local->st, r->job.to);
    const struct fence_device *f = state_fence(js->local->st, r->device);
    bool cut_power = f != NULL && fence_next_power_device(js->local->st, r->job.to, f->level, "") != NULL;
    bool keeps = cut_power && target != NULL && node_might_keep_vms(js->local->st, target);
    uint64_t beat_ms = keeps ? presence_recent_witness_heartbeat_ms(js->presence, target->id) : 0;
    int rc;

    r->off_ms = r->off_ms != 0 ? r->off_ms : js->base->now;
    if (beat_ms == 0) {
        job_finish(js, r, 0, OBS_UNKNOWN, r->reason);
        return;
    }
    if (beat_ms > r->off_ms + LAST_HEARTBEAT_MS) {
        fencing_finish_job_as_failed(js, r,
                                     "the device reports OFF, but the node still writes its heartbeat to the "
                                     "witness; check that the device controls this host (K4)");
        return;
    }
    rc = r->cancelled ? RC_FAILED : fencing_run_agent_action(js, r, "status");
    if (rc != 0) {
        fencing_finish_job_as_failed(js, r, job_why_not_started(rc));
    }
}

/*
 * Continues after r->device has reported OFF. Other devices of its level might also power the node (two
 * supplies on two PDUs), so each cuts the power in turn. A device that has cut the power might have
 * restored it meanwhile, so all but the last are then queried once more (S3).
 */
static void continue_fencing_with_next_device(struct jobs *js, struct run *r)
{
    const struct state *st = js->local->st;
    const struct fence_device *f = state_fence(st, r->device), *next;
    uint32_t node = r->job.to;
    int rc = RC_NOT_FOUND;

    next = f != NULL ? state_fence_next(st, node, f->level, f->name) : NULL;
    if (f != NULL && next == NULL && !r->status_only) {
        r->status_only = true;
        next = state_fence_next(st, node, f->level, "");
    }
    if (next != NULL && r->status_only && state_fence_next(st, node, next->level, next->name) == NULL) {
        finish_unless_target_is_alive(js, r);
        return;
    }
    if (!r->status_only && !may_start_off_action(js, r)) {
        fencing_finish_job_as_failed(
            js, r,
            "the remaining fence devices were not tried: either fencing timed out, or the node "
            "that was doing the fencing lost contact with the cluster");
        return;
    }
    if (next != NULL) {
        snprintf(r->device, sizeof r->device, "%s", next->name);
        r->purpose = r->status_only ? RUN_STATUS : RUN_OFF;
        r->code = 0;
        r->off_repeated = false;
        rc = r->status_only ? fencing_run_agent_action(js, r, "status") : fencing_start_power_off(js, r);
    }
    if (rc != 0) {
        fencing_finish_job_as_failed(js, r, job_why_not_started(rc));
    }
}

/*
 * Repeats the `off` action once if it failed although the device then reports OFF (N5). If the device was
 * only slow, the second `off` succeeds. If the device reports OFF only because it no longer knows the node
 * (fence_virt), `off` fails again.
 */
static void retry_power_off_once(struct jobs *js, struct run *r)
{
    char why[TEXT_SIZE];

    if (!r->off_repeated && may_start_off_action(js, r)) {
        r->off_repeated = true;
        r->purpose = RUN_OFF;
        if (fencing_run_agent_action(js, r, "off") == 0) {
            return;
        }
    }
    snprintf(why, sizeof why,
             "the device reports OFF, but this is not trusted because the power-off command failed: %.250s",
             r->reason);
    fencing_finish_job_as_failed(js, r, why);
}

void fencing_on_status_query_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    char reason[TEXT_SIZE];

    if (res->started && !res->timed_out && fencing_reports_off(res)) {
        if (r->off_ms != 0) {
            finish_unless_target_is_alive(js, r);
        } else if (r->code == 0) {
            continue_fencing_with_next_device(js, r);
        } else {
            retry_power_off_once(js, r);
        }
        return;
    }
    if (r->code != 0) {
        fencing_finish_job_as_failed(js, r, r->reason);
        return;
    }
    snprintf(reason, sizeof reason, "the power-off command succeeded, but the status check %s: %.180s",
             res->started && !res->timed_out && res->code == 0 ? "reports that the node is still on"
                                                               : "failed",
             fencing_status_error(res));
    fencing_finish_job_as_failed(js, r, reason);
}
