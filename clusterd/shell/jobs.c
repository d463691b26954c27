#include "shell/jobs.h"

#include <stdio.h>
#include <string.h>

#include "core/copy.h"
#include "core/fence/disk_fence.h"
#include "core/site.h"
#include "core/volume_identity.h"
#include "shell/agent_output.h"
#include "shell/alerting.h"
#include "shell/cancel.h"
#include "shell/fencing.h"
#include "shell/live.h"

#define LOG_LINES_MAX 20
#define LOG_LINE_MAX  300

/* ---- starting ---- */

/* What there is of the VM, by C3's own measure: the inventory sees an agent's leftovers too, which hold its
 * lock. */
static int run_look(struct jobs *js, struct run *r, const struct vm *vm)
{
    struct event param;

    r->purpose = RUN_LOOK;
    event_init(&param, EV_NONE);
    if (r->job.kind == JOB_PROBE || r->job.kind == JOB_MIGRATE || r->job.kind == JOB_MIRROR) {
        base_put(js->base, &param, "ended", "%s %s", vm->uuid, vm->name);
        base_put(js->base, &param, "detail", "1");
    }
    return run_vm_agent(js->runs, r, vm, "inventory", AGENT_LOOK_MS, &param);
}

/* H1: what the agents need to know of the host that a VM goes to. Both may see a volume under its source's
 * name. */
static void put_away(struct jobs *js, const struct run *r, const struct vm *vm, struct event *param)
{
    const struct state *s = js->replica->st;
    const struct vm_away *w = vm->away;
    char sources[4096];
    size_t len = 0;

    sources[0] = '\0';
    for (unsigned i = 0; i < s->volumes && len < sizeof sources; i++) {
        const struct volume *v = s->volume[i];

        if (strpbrk(v->source, " =") == NULL &&
            len + strlen(v->name) + strlen(v->source) + 2 < sizeof sources) {
            len += (size_t)snprintf(sources + len, sizeof sources - len, "%s%s=%s", len > 0 ? " " : "",
                                    v->name, v->source);
        }
    }
    base_put(js->base, param, "remote_uri", "%s", vm->abroad_uri);
    base_put(js->base, param, "remote_host", "%s", w->host);
    base_put(js->base, param, "remote_pool", "%s", w->pool);
    base_put(js->base, param, "networks", "%s", w->networks);
    base_put(js->base, param, "limit", "%llu", (unsigned long long)w->limit);
    base_put(js->base, param, "tag", "%llu", (unsigned long long)w->tag);
    base_put(js->base, param, "sources", "%s", sources);
    base_put(js->base, param, "check", "%d", w->check);
    base_put(js->base, param, "force", "%d", (r->job.flags & EVF_FORCE) != 0);
}

/* The operator's own way to the target, or else all that is known of it. */
static void put_way(struct jobs *js, uint32_t to, struct event *param)
{
    const struct node *n = state_node(js->replica->st, to);
    const char *uri = js->base->cfg.migration_uri;

    if (uri != NULL && uri[0] != '\0') {
        base_put(js->base, param, "migration_uri", "%s", uri);
    } else if (n != NULL && n->address[0] != '\0') {
        base_put(js->base, param, "node_addresses", "%s", n->address);
    }
}

/* H1: it goes to another site with its memory. What it has written last has to be there before it ends. */
static void put_last_cycle(struct jobs *js, const struct vm *vm, struct event *param)
{
    const struct volume *v = vm->disks > 0 ? vm_volume(js->replica->st, vm->disk[0]) : NULL;

    if (vm_goes_to_site(vm) && v != NULL) {
        base_put(js->base, param, "last_cycle", "%s/.clusterd/replica/%s", v->path, vm->uuid);
    }
}

/* C7: its locks on the VM's disks say nothing any more. A node that has left in order may be on. */
static bool is_off(const struct state *s, const struct vm *vm, const struct node *n)
{
    return n->state == NODE_OFFLINE ? n->fenced || n->error[0] != '\0'
                                    : n->state == NODE_UNCLEAN && vm_is_cut_off(s, vm, n->id); /* D7 */
}

/* A file server may keep a lost host's locks for a while. */
static void put_nodes_off(struct jobs *js, const struct vm *vm, struct event *param)
{
    char names[NODES_MAX * NAME_SIZE] = "";
    size_t len = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(js->replica->st, id);

        if (n != NULL && is_off(js->replica->st, vm, n)) {
            len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? " " : "", n->name);
        }
    }
    if (len > 0) {
        base_put(js->base, param, "nodes_off", "%s", names);
    }
}

/* S7: of the save that is to be restored. Nobody may have said whether it was one: then it entered the claim
 * here. */
static uint64_t saved_tag(const struct jobs *js, const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, js->base->cfg.self);

    return vm->saved.tag != 0 || c == NULL ? vm->saved.tag : c->index;
}

static int start_vm_job(struct jobs *js, struct run *r)
{
    const struct vm *vm = state_vm(js->replica->st, r->job.subject);
    struct event param;

    if (vm == NULL) {
        return RC_NOT_FOUND;
    }
    if (r->job.kind == JOB_PROBE) {
        return run_look(js, r, vm);
    }
    event_init(&param, EV_NONE);
    if (js->replica->st->level >= event_level(EV_VM_HOST) &&
        (r->job.kind == JOB_START || r->job.kind == JOB_MIGRATE)) { /* D1: it must still be so */
        base_put(js->base, &param, "files", "%llu",
                 (unsigned long long)(vm->files != NULL ? vm->files[js->base->cfg.self] : 0));
    }
    volume_checks_put_vm(js->volumes->checks, vm, r->job.kind, &param);
    if (r->job.kind == JOB_START && vm->cpu_model[0] != '\0') {
        base_put(js->base, &param, "cpu_model", "%s", vm->cpu_model);
    }
    if (r->job.kind == JOB_START || r->job.kind == JOB_RESTORE) {
        put_nodes_off(js, vm, &param);
    }
    if (r->job.kind == JOB_STOP && (r->job.flags & EVF_FORCE)) {
        base_put(js->base, &param, "force", "1");
    } else if (r->job.kind == JOB_SAVE) {
        base_put(js->base, &param, "state_file", "%s", vm->saved.path);
        base_put(js->base, &param, "tag", "%llu", (unsigned long long)r->job.id);
        base_put(js->base, &param, "warm", "%d", (r->job.flags & EVF_WARM) != 0);
        base_put(js->base, &param, "again", "%d", r->save_taken_over);
        put_last_cycle(js, vm, &param);
    } else if (r->job.kind == JOB_RESTORE) {
        base_put(js->base, &param, "state_file", "%s", vm->saved.path);
        base_put(js->base, &param, "tag", "%llu", (unsigned long long)saved_tag(js, vm));
        base_put(js->base, &param, "warm", "%d", (r->job.flags & EVF_WARM) != 0);
    } else if ((r->job.kind == JOB_RESUME && vm->saved.consumed) ||
               (r->job.kind == JOB_START && vm->saved.path[0] != '\0')) {
        base_put(js->base, &param, "state_file", "%s", vm->saved.path); /* spent once it runs */
        if (r->job.kind == JOB_RESUME && (r->job.flags & EVF_PAUSED) != 0) {
            base_put(js->base, &param, "stay_paused", "1");
        }
    } else if (r->job.kind == JOB_MIGRATE) {
        base_put(js->base, &param, "CRM_meta_migrate_source", "%s", js->base->cfg.name);
        base_put(js->base, &param, "CRM_meta_migrate_target", "%s",
                 replica_node_name(js->replica, r->job.to));
        put_way(js, r->job.to, &param);
        live_params(js->base, js->replica->st, &r->job, vm, &param);
        if (r->job.flags & EVF_PAUSED) {
            base_put(js->base, &param, "migrate_paused", "1");
        }
        if (vm_storage_is_shared(js->replica->st, vm, r->job.node, r->job.to) ||
            (r->job.flags & EVF_PAUSED) == 0 || (r->job.flags & EVF_LOSS) != 0) {
            /* libvirt recognises few file systems as shared. Both nodes have read the same nonce (D9);
             * without one, proven image locks show it (C5). D8: otherwise the VM would start cold on the same
             * disk. */
            base_put(js->base, &param, "migrate_unsafe", "1");
        }
    }
    if (r->job.kind == JOB_TAKE_OVER) {
        base_put(js->base, &param, "remote_uri", "%s", vm->abroad_uri);
        base_put(js->base, &param, "limit", "%llu", (unsigned long long)vm->abroad_limit);
        base_put(js->base, &param, "off", "%d", vm->wanted == WANT_STOPPED);
        base_put(js->base, &param, "stays", "%d", (r->job.flags & EVF_STAYS) != 0);
    }
    if (vm->away != NULL &&
        (r->job.kind == JOB_HAND_OVER || r->job.kind == JOB_ASK || r->job.kind == JOB_RELEASE)) {
        put_away(js, r, vm, &param);
    }
    if (r->job.kind == JOB_DELETE && vm->abroad == ABROAD_GONE) { /* H1: committed; D3: its disks go, too */
        base_put(js->base, &param, "gone", "1");
    }
    if (vm->copy != NULL && (r->job.kind == JOB_MIRROR || r->job.kind == JOB_COPY)) {
        base_put(js->base, &param, "limit", "%llu",
                 (unsigned long long)copy_limit(js->replica->st, vm->copy));
        base_put(js->base, &param, "quick", "%d", vm->copy->quick);
    }
    return run_vm_agent(js->runs, r, vm, job_row(r->job.kind)->action, r->job.timeout_ms, &param);
}

static int start_volume_job(struct jobs *js, struct run *r)
{
    const struct volume *v = state_volume(js->replica->st, r->job.subject);
    struct event param;

    if (v == NULL) {
        return RC_NOT_FOUND;
    }
    event_init(&param, EV_NONE);
    base_put(js->base, &param, "source", "%s", v->source);
    if (r->job.kind == JOB_VOLUME_START && v->size_bytes != 0) {
        base_put(js->base, &param, "known", "1"); /* some node has written to it before */
    }
    volume_checks_put(js->volumes->checks, v, &r->job, &param);
    if (r->job.kind == JOB_LOCK_HOLD || r->job.kind == JOB_LOCK_TRY) {
        base_put(js->base, &param, "proof", "image-%u",
                 r->job.kind == JOB_LOCK_HOLD ? r->job.node : r->job.to);
        base_put(js->base, &param, "hold_ms", "1500");
        base_put(js->base, &param, "want", "%s",
                 r->job.kind == JOB_LOCK_HOLD ? ""
                 : r->job.flags & EVF_HELD    ? "refused"
                                              : "granted");
    }
    return run_volume_agent(js->runs, r, v, job_row(r->job.kind)->action, r->job.timeout_ms, &param);
}

static int start_agent(struct jobs *js, struct run *r)
{
    switch (job_row(r->job.kind)->subject) {
    case OF_VM:
        return start_vm_job(js, r);
    case OF_VOLUME:
        return start_volume_job(js, r);
    case OF_FENCE:
        snprintf(r->device, sizeof r->device, "%s", r->job.subject);
        return r->job.kind == JOB_FENCE ? fencing_off(js, r)
                                        : fencing_run(js, r, job_row(r->job.kind)->action);
    case OF_ALERT:
        return alerting_run(js, r);
    case OF_NODE:
    case OF_NONE:
        break;
    }
    return RC_NOT_FOUND;
}

static void start_job(struct jobs *js, const struct job *job)
{
    const struct op *o = state_op(js->replica->st, job->op);
    struct run *r = run_new(js->runs, RUN_JOB);
    int rc;

    if (r == NULL) {
        return;
    }
    r->job = *job;
    r->clears_up = o != NULL && o->cancel;
    base_log(js->base, LOG_L_INFO, "job %llu, %s '%s', begins here", (unsigned long long)job->id,
             job_row(job->kind)->word, job->subject);
    /* Where libvirt hangs, so would the agent. */
    if (job_is_launch(job->kind) && js->inventory->failed) {
        job_finish(js, r, CODE_NOT_STARTED, job_untouched(job), "libvirt does not answer");
        return;
    }
    rc = start_agent(js, r);
    if (rc != 0) { /* nothing has been done; what is there is as unknown as before */
        job_finish(js, r, CODE_NOT_STARTED, job_untouched(job), job_why_not_started(rc));
    }
}

/* It is never begun; whoever waits for its end is told. */
static void refuse_job(struct jobs *js, const struct job *job, const char *why)
{
    struct run *r = run_new(js->runs, RUN_JOB);

    if (r != NULL) {
        r->job = *job;
        job_finish(js, r, CODE_NOT_STARTED, job_untouched(job), why);
    }
}

/*
 * C1: the VM is being saved elsewhere, and its claim here was entered for this: its memory is read here
 * meanwhile. Nobody waits for the end; whoever restores it looks at what there is.
 */
static void start_receiving(struct jobs *js, const struct job *j)
{
    const struct vm *vm = state_vm(js->replica->st, j->subject);
    const struct claim *c = vm != NULL ? vm_claim(vm, js->base->cfg.self) : NULL;
    struct run *r = c != NULL && c->index == j->id && !js->base->leaving && !js->inventory->failed
                        ? run_new(js->runs, RUN_RECEIVE)
                        : NULL;
    struct event param;

    if (r == NULL) {
        return;
    }
    r->job = *j;
    event_init(&param, EV_NONE);
    base_put(js->base, &param, "state_file", "%s", vm->saved.path);
    base_put(js->base, &param, "tag", "%llu", (unsigned long long)j->id);
    if (run_vm_agent(js->runs, r, vm, "receive", j->timeout_ms, &param) != 0) {
        run_free(js->runs, r);
    }
}

void jobs_received(struct jobs *js, struct run *r, const struct run_result *res)
{
    if (!res->started || res->timed_out || res->code != 0) {
        base_log(js->base, LOG_L_NOTICE, "VM '%s' is not read here while it is saved: %s", r->job.subject,
                 res->reason);
    }
    run_free(js->runs, r);
    inventory_ask(js->inventory, true);
}

void jobs_start(struct jobs *js)
{
    if (!replica_is_current(js->replica) || replica_self(js->replica) == NULL || lease_is_over(js->lease) ||
        js->digest->disputed) {
        return;
    }
    for (unsigned i = 0; i < js->replica->st->jobs && !js->base->failed; i++) {
        const struct job *j = &js->replica->st->job[i];

        if (j->id > js->replica->job_mark && j->kind == JOB_SAVE && (j->flags & EVF_WARM) != 0 &&
            j->to == js->base->cfg.self) {
            start_receiving(js, j);
        }
        if (j->id <= js->replica->job_mark || j->node != js->base->cfg.self ||
            j->session != js->base->cfg.session) {
            continue;
        }
        if (j->orphan) { /* N1: no fence for a loss that was before this one */
            refuse_job(js, j, "the node was lost before it began");
        } else if (!js->base->leaving) {
            start_job(js, j);
        } else if (job_row(j->kind)->subject != OF_VM || job_is_launch(j->kind)) {
            /* N2: it would keep it from being "empty, leaving" */
            refuse_job(js, j, "its clusterd is being stopped");
        }
    }
    js->replica->job_mark =
        js->replica->applied > js->replica->job_mark ? js->replica->applied : js->replica->job_mark;
}

/* ---- ending ---- */

/* S6, S7: its node was lost for a while, and with its job the result counts no more: what it saves would be
 * thrown away, and what arrives paused taken for a half. Ended now, the VM goes on. True: so it is. */
static bool cancel_unawaited(struct jobs *js, struct run *r)
{
    if (!replica_is_current(js->replica) || state_job(js->replica->st, r->job.id) != NULL) {
        return false;
    }
    if (!r->cancelled) {
        base_log(js->base, LOG_L_NOTICE, "%s '%s' is ended: nobody waits for it any more",
                 job_row(r->job.kind)->word, r->job.subject);
        run_cancel(js->runs, r);
    }
    return true;
}

/* Its save has ended, and not well. S7: one whose node is lost for a moment may have. */
static void cancel_receiving(struct jobs *js, struct run *r)
{
    const struct vm *vm = state_vm(js->replica->st, r->job.subject);
    const struct claim *source = vm != NULL ? vm_claim(vm, r->job.node) : NULL;
    bool failed = state_job(js->replica->st, r->job.id) == NULL &&
                  (vm == NULL || vm->saved.tag != r->job.id) &&
                  (source == NULL || source->obs != OBS_UNKNOWN);

    if (replica_is_current(js->replica) && (failed || cancel_ends_receiving(js, r)) && !r->cancelled) {
        run_cancel(js->runs, r);
    }
}

/* A migration towards a node that is gone, or that an operator cancels, would wait for its time-out; ended
 * now, the VM goes on at its source (S6). What became of it is looked at afterwards, as ever. */
void jobs_cancel(struct jobs *js)
{
    for (struct run *r = js->runs->first; r != NULL; r = r->next) {
        const struct node *to = state_node(js->replica->st, r->job.to);
        const struct op *o = state_op(js->replica->st, r->job.op);
        const struct vm *vm = to != NULL && job_row(r->job.kind)->subject == OF_VM
                                  ? state_vm(js->replica->st, r->job.subject)
                                  : NULL;
        bool copies = job_row(r->job.kind)->time == TIME_COPY;
        bool warm = r->job.kind == JOB_SAVE && (r->job.flags & EVF_WARM) != 0;

        if (r->purpose == RUN_RECEIVE) {
            cancel_receiving(js, r);
            continue;
        }
        if (r->purpose == RUN_JOB && (r->job.kind == JOB_SAVE || r->job.kind == JOB_MIGRATE || copies) &&
            cancel_unawaited(js, r)) {
            continue;
        }
        if (r->job.kind == JOB_FENCE) {
            fencing_cancel(js, r);
            continue;
        }
        if (r->purpose == RUN_JOB && js->base->leaving && !r->cancelled &&
            (r->job.kind == JOB_LOCK_HOLD || r->job.kind == JOB_LOCK_TRY)) {
            run_cancel(js->runs, r); /* N2: a proof that hangs must not keep the node from leaving in order */
            continue;
        }
        if (r->job.kind == JOB_ALERT) {
            alerting_cancel(js, r);
            continue;
        }
        if (r->purpose != RUN_JOB || r->cancelled) {
            continue;
        }
        if (vm != NULL && vm_storage_differs(js->replica->st, vm, to->id)) { /* D9 */
            base_log(js->base, LOG_L_NOTICE, "%s '%s' is aborted: node '%s' sees different storage",
                     job_row(r->job.kind)->word, r->job.subject, to->name);
            run_cancel(js->runs, r);
        } else if (((r->job.kind == JOB_MIGRATE || copies || warm) && to != NULL &&
                    (to->state == NODE_UNCLEAN || to->state == NODE_OFFLINE)) ||
                   cancel_interrupts(js, r) || (o != NULL && copies && o->state >= OPS_DONE)) {
            base_log(js->base, LOG_L_NOTICE, "%s '%s' is ended: %s", job_row(r->job.kind)->word,
                     r->job.subject, o != NULL && o->cancel ? "cancelled" : "that node is lost");
            run_cancel(js->runs, r);
        }
    }
}

/* ---- results ---- */

static enum obs_state output_state(const struct run_result *res)
{
    char value[32];

    return output_value(res->output, "state", value, sizeof value) ? obs_from_key(value) : OBS_UNKNOWN;
}

/* What the agent said of its work is worth more than its exit code to whoever looks for a reason later. */
static void log_output(struct jobs *js, const struct run *r, const char *output)
{
    const char *line;
    size_t len;

    for (unsigned n = 0; n < LOG_LINES_MAX && (line = output_line(&output, &len)) != NULL; n++) {
        if (strncmp(line, "progress:", 9) != 0 && strncmp(line, "xml:", 4) != 0 && len > 0) {
            /* what it notes went another way than it should */
            base_log(js->base, strncmp(line, "note:", 5) == 0 ? LOG_L_WARNING : LOG_L_INFO,
                     "job %llu says: %.*s", (unsigned long long)r->job.id,
                     (int)(len < LOG_LINE_MAX ? len : LOG_LINE_MAX), line);
        }
    }
}

/*
 * S6, S7: a save's agent was killed, maybe with all its processes: libvirt goes on then, and would end the VM
 * with its memory in a file that has no name. So another agent sees to what was begun, and begins nothing
 * itself (C2). True: it is at work.
 */
static bool save_again(struct jobs *js, struct run *r, const struct run_result *res)
{
    bool killed = res->started && !res->timed_out && res->code < 0;

    if (r->job.kind != JOB_SAVE || !killed || r->cancelled || r->save_taken_over) {
        return false;
    }
    r->save_taken_over = true;
    base_log(js->base, LOG_L_WARNING,
             "the agent that saves '%s' was killed (%s): another one takes its place", r->job.subject,
             res->reason);
    return start_vm_job(js, r) == 0;
}

static void action_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    const struct vm *vm =
        job_row(r->job.kind)->subject == OF_VM ? state_vm(js->replica->st, r->job.subject) : NULL;
    enum obs_state obs = res->started && !res->timed_out && res->code == 0 ? output_state(res) : OBS_UNKNOWN;
    char begun[8], cold[300];

    if (save_again(js, r, res)) {
        return;
    }
    r->code = !res->started ? CODE_NOT_STARTED : res->timed_out ? CODE_TIMED_OUT : res->code;
    snprintf(r->reason, sizeof r->reason, "%s", res->reason);
    if (r->code == 0 && (r->job.flags & EVF_WARM) != 0 &&
        output_value(res->output, "cold", cold, sizeof cold)) {
        snprintf(r->reason, sizeof r->reason, "not while it runs: %s", cold);
    }
    if (r->code == 0 && r->job.kind == JOB_SAVE && r->save_taken_over) {
        snprintf(r->reason, sizeof r->reason, "its agent was killed, and another one took its place");
    }
    if (r->job.kind == JOB_FENCE_STATUS && r->code == 2 && !fencing_says_off(res)) {
        r->code = 1;
        snprintf(r->reason, sizeof r->reason, "%s", fencing_why_unread(res));
    }
    run_keep_output(js->runs, r, res);
    log_output(js, r, res->output);
    live_result(js->base, js->replica->st, r, res->output);
    if (res->started && !res->timed_out && res->code != 0 &&
        output_value(res->output, "begun", begun, sizeof begun) && strcmp(begun, "no") == 0) {
        obs = job_untouched(&r->job);
        inventory_ask(js->inventory, true); /* does libvirt answer? */
    }
    if (vm != NULL && r->code != 0 &&
        (job_is_launch(r->job.kind) || r->job.kind == JOB_RESUME ||
         event_get(&r->result, "different") != NULL)) {
        volumes_doubt(js->volumes, vm);
    }
    if (vm != NULL && r->code != 0 && job_is_launch(r->job.kind)) {
        places_doubt(js->places, vm);
    }
    if (vm != NULL && obs == OBS_UNKNOWN && run_look(js, r, vm) == 0) {
        return; /* what became of it? */
    }
    if (r->job.kind == JOB_FENCE) {
        /* Only its status proves it (S3). It is also read after an `off` that failed: see repeat_off(). */
        r->purpose = RUN_STATUS;
        if (fencing_run(js, r, "status") == 0) {
            return;
        }
        r->code = r->code ? r->code : CODE_NOT_STARTED;
    }
    job_finish(js, r, (uint64_t)(int64_t)r->code, obs, r->reason);
}

/* Its host knows of no end of the VM, which was never seen to run there: it was on its way, and has not come.
 */
static bool never_came(const struct vm *vm, uint32_t self, const struct listed_vm *end)
{
    const struct claim *c = vm != NULL ? vm_claim(vm, self) : NULL;

    return c != NULL && !c->ran && strcmp(end->cause, "unknown") == 0;
}

static void look_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    const struct vm *vm = state_vm(js->replica->st, r->job.subject);
    enum obs_state obs = OBS_UNKNOWN;
    struct listing list;

    if (res->started && !res->timed_out && res->code == 0 && listing_parse(res->output, &list, NULL) == 0) {
        const struct listed_vm *end = list.reachable ? listing_ended(&list, r->uuid) : NULL;

        obs = list.reachable ? listing_obs(&list, r->uuid) : OBS_UNKNOWN;
        if (list.reachable && listing_shut_down(&list, r->uuid)) {
            base_put(js->base, &r->result, "ended", "shutdown");
        }
        if (end != NULL && js->replica->st->level >= 3 && !never_came(vm, js->base->cfg.self, end)) {
            base_put(js->base, &r->result, "cause", "%s", end->cause);
            base_put(js->base, &r->result, "why", "%s", end->why);
        }
        listing_fini(&list);
    }
    if (r->job.kind == JOB_PROBE) {
        if (js->replica->st->level < 2 && vm != NULL && vm->changed > r->job.id) {
            obs = OBS_UNKNOWN; /* C1: the other end has spoken since, and no state of this level minds that */
        }
        r->code = obs == OBS_UNKNOWN ? 1 : 0;
        snprintf(r->reason, sizeof r->reason, "%s", obs == OBS_UNKNOWN ? "libvirt cannot tell" : "");
    }
    job_finish(js, r, (uint64_t)(int64_t)r->code, obs, r->reason);
}

void jobs_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    if (r->cancelled && r->job.kind == JOB_FENCE) { /* nothing more of it is begun */
        fencing_failed(
            js, r, js->base->leaving ? "its clusterd is being stopped" : "the node was not lost any more");
    } else if (r->job.kind == JOB_ALERT) {
        alerting_done(js, r, res);
    } else if (r->purpose == RUN_LAST_SYNC) {
        job_finish(js, r, (uint64_t)(int64_t)r->code,
                   writes_synced(js->inventory->writes, r, res) ? OBS_ABSENT : OBS_UNKNOWN, r->reason);
    } else if (r->purpose == RUN_LOOK) {
        look_done(js, r, res);
    } else if (r->purpose == RUN_OWN_KEY) {
        fencing_own_key_done(js, r, res);
    } else if (r->purpose == RUN_STATUS) {
        fencing_status_done(js, r, res);
    } else {
        action_done(js, r, res);
    }
}
