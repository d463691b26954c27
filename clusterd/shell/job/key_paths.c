#include "shell/job/key_paths.h"

#include <string.h>

#include "core/fence/fence.h"
#include "core/fence/keys.h"
#include "core/fence/paths.h"
#include "shell/run/agent_output.h"

#define CHECK_MS  10000
#define RETRY_MS  60000   /* the interval while a path cannot be repaired */
#define FORGET_MS 3600000 /* after this time, even unchanged paths are tested again */

/* The request is described in agents/host/paths.h. */
static int run_path_action(struct jobs *js, struct run *r, const char *action, const char *fingerprint)
{
    const struct fence_device *f = state_fence(js->local->st, r->device);
    const struct node *self = local_state_self(js->local);
    char key[KEY_SIZE], serial[2 * NAME_SIZE], request[EVENT_VALUE_MAX + 128];
    struct run_spec spec = {.agent = "host",
                            .action = action,
                            .request = request,
                            .serial = serial,
                            .urgent = r->purpose == RUN_PATH_REPAIR,
                            .bars_node = r->purpose == RUN_PATH_REPAIR,
                            .timeout_ms = js->local->st->opt.fence_timeout_ms};
    struct params none = {0};
    const char *devices;

    if (f == NULL || self == NULL) {
        return RC_NOT_FOUND;
    }
    devices = fence_value(f->param, f->params, "devices", strlen("devices"), self->name);
    text_format(serial, sizeof serial, "%s %s", action, f->name);
    text_format(request, sizeof request, "%s %s %s\n",
                fence_find_key(f, js->base->cfg.cluster, self, key) ? key : "-",
                fingerprint != NULL ? fingerprint : "-", devices != NULL ? devices : "");
    return run_program(js->runs, r, &spec, &none);
}

static bool has_succeeded(const struct run_result *res)
{
    return res->started && !res->timed_out && res->code == 0;
}

/* ---- the repair ---- */

/* D20: returns why this node must not register a path now, or NULL. */
static const char *why_obsolete(const struct jobs *js, const struct run *r)
{
    if (state_job(js->local->st, r->job.id) == NULL) {
        return "the cluster is no longer waiting for the registration";
    }
    if (lease_is_expired(js->lease) || presence_has_lost_quorum(js->presence)) {
        return "the node has lost contact with the cluster, and might have been fenced (D20)";
    }
    return js->base->leaving ? "clusterd is stopping on this node" : NULL;
}

void key_paths_cancel_if_obsolete(struct jobs *js, struct run *r)
{
    const char *why = why_obsolete(js, r);

    if (why != NULL && !r->cancelled) {
        text_copy(r->reason, sizeof r->reason, why);
        run_cancel(js->runs, r);
    }
}

int key_paths_start_repair(struct jobs *js, struct run *r)
{
    r->purpose = RUN_PATH_REPAIR;
    return run_path_action(js, r, "repair-paths", NULL);
}

void key_paths_continue_registration(struct jobs *js, struct run *r)
{
    const char *why = r->cancelled ? "the registration was cancelled" : why_obsolete(js, r);
    int rc = why == NULL ? key_paths_start_repair(js, r) : 0;

    if (why != NULL || rc != 0) {
        job_finish(js, r, CODE_NOT_STARTED, OBS_UNKNOWN, why != NULL ? why : job_why_not_started(rc));
    }
}

void key_paths_on_repair_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    const struct runner_port *port = &js->base->p.run;
    bool is_repair = (r->job.flags & EVF_REPAIR) != 0;
    char why[TEXT_SIZE];

    if (!has_succeeded(res)) {
        text_format(why, sizeof why, "the registration of the paths did not finish: %.300s",
                    r->cancelled ? r->reason : res->reason);
        job_finish(js, r, res->timed_out ? CODE_TIMED_OUT : 1, OBS_UNKNOWN, why);
    } else if (port->fence_orphans(port->ctx)) {
        job_finish(js, r, 1, OBS_UNKNOWN,
                   "a fence agent that an earlier clusterd started is still running (D20)");
    } else if (!is_repair && output_find_value(res->output, RESULT_unwritable, why, sizeof why)) {
        job_finish(js, r, 1, OBS_UNKNOWN, why);
    } else {
        bool lacks_key = output_find_value(res->output, RESULT_unregistered, why, sizeof why);

        run_copy_output_to_result_event(js->runs, r, res);
        job_finish(js, r, 0, OBS_UNKNOWN, lacks_key ? why : "");
    }
}

/* ---- the regular check ---- */

static bool needs_check(const struct fence_device *f, uint32_t self)
{
    return (f->keyed & ~f->busy & NODE_BIT(self)) != 0;
}

static uint64_t next_check_ms(const void *module)
{
    const struct key_paths *k = module;
    const struct state *s = k->jobs->local->st;

    if (s->level < PATHS_LEVEL || proposal_waits(k->jobs->proposals, EV_FENCE_PATHS)) {
        return NEVER;
    }
    for (unsigned i = 0; i < s->fences; i++) {
        if (needs_check(s->fence[i], k->jobs->base->cfg.self)) {
            return k->due_ms;
        }
    }
    return NEVER;
}

static void forget_fingerprints(void *module)
{
    struct key_paths *k = module;

    if (k->fingerprints != NULL) {
        g_hash_table_unref(k->fingerprints);
        k->fingerprints = NULL;
    }
}

static void start_check(struct key_paths *k, const struct fence_device *f)
{
    struct jobs *js = k->jobs;
    struct run *r = run_new(js->runs, RUN_PATH_CHECK);

    if (r == NULL) {
        return;
    }
    if (k->fingerprints == NULL || js->base->now >= k->forget_ms) {
        forget_fingerprints(k);
        k->fingerprints = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        k->forget_ms = js->base->now + FORGET_MS;
    }
    text_copy(r->device, sizeof r->device, f->name);
    if (run_path_action(js, r, "check-paths", g_hash_table_lookup(k->fingerprints, f->name)) != 0) {
        run_free(js->runs, r); /* the next round tries again */
    }
}

static void check_next_device(void *module)
{
    struct key_paths *k = module;
    const struct base *base = k->jobs->base;
    const struct state *s = k->jobs->local->st;
    node_set unrepaired = 0;

    if (base->now < next_check_ms(k)) {
        return;
    }
    while (k->next < s->fences) {
        const struct fence_device *f = s->fence[k->next++];

        if (needs_check(f, base->cfg.self)) {
            start_check(k, f);
            return;
        }
    }
    for (unsigned i = 0; i < s->fences; i++) {
        unrepaired |= s->fence[i]->unrepaired;
    }
    k->next = 0;
    k->due_ms = base->now + ((unrepaired & NODE_BIT(base->cfg.self)) != 0 ? RETRY_MS : CHECK_MS);
}

static void report_check(struct key_paths *k, const struct run *r, const char *output)
{
    struct jobs *js = k->jobs;
    const struct fence_device *f = state_fence(js->local->st, r->device);
    char path[TEXT_SIZE], word[32];
    bool lacks_key = output_find_value(output, RESULT_unregistered, path, sizeof path);
    bool multipath = output_find_value(output, RESULT_multipath, word, sizeof word);
    struct event e = {.kind = EV_FENCE_PATHS, .index = r->index, .num = multipath};

    if (output_find_value(output, RESULT_fingerprint, word, sizeof word)) {
        g_hash_table_insert(k->fingerprints, g_strdup(r->device), g_strdup(word));
    } else {
        g_hash_table_remove(k->fingerprints, r->device);
    }
    if (f != NULL && needs_check(f, js->base->cfg.self) &&
        path_report_is_news(f, js->base->cfg.self, multipath, lacks_key)) {
        /* If the proposal fails, the next check reports it again. */
        (void)propose_event_about_subject(js->proposals, f->name, &e, lacks_key ? path : NULL);
    }
}

/* A check that hangs asks for no repair, which would hang too, and keep disk fencing from counting. */
static void on_check_done(void *module, struct run *r, const struct run_result *res)
{
    struct key_paths *k = module;

    if (has_succeeded(res)) {
        report_check(k, r, res->output);
    } else if (!r->cancelled) {
        base_log(k->jobs->base, LOG_L_WARNING, "cannot check the paths to the disks of fence device '%s': %s",
                 r->device, res->reason);
    }
    run_free(k->jobs->runs, r);
}

const struct probe key_paths_probe = {
    .purpose = RUN_PATH_CHECK,
    .one_at_a_time = true,
    .consider = check_next_device,
    .next_ms = next_check_ms,
    .done = on_check_done,
    .fini = forget_fingerprints,
};
