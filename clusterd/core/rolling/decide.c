/* decide.c - decides the next step of a rolling update, or finishes it. */
#include "common/units.h"
#include "core/op/op.h"
#include "core/rolling/steps.h"
#include "core/volume/host_storage.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define JOBS_MAX 5 /* attempts per step; a job is lost when its node's clusterd restarts */

void step_fail(const struct step_context *t, const char *fmt, ...)
{
    char why[TEXT_SIZE];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(why, sizeof why, fmt, ap);
    va_end(ap);
    if (t->u->drill.on) {
        drill_clean_up_and_end(t, why);
    } else {
        decide_op_end(t->d, t->o, OPS_FAILED, why);
    }
}

void step_wait_or_time_out(const struct step_context *t, const char *why)
{
    if (!t->u->expired) {
        decide_note(t->d, "%s", why);
    } else if (t->n == NULL) {
        step_fail(t, "the cluster is not ready for %s: %s", t->u->drill.on ? "a drill" : "an update", why);
    } else {
        step_fail(t, "step '%s' on node '%s' timed out: %s", rolling_table[t->u->step].word, t->n->name, why);
    }
}

struct event *step_go_to(const struct step_context *t, enum rolling_step step, const char *why)
{
    struct event *e = decide_emit(t->d, EV_ROLLING_STEP, "%s", why);

    if (e != NULL) {
        e->id = t->o->id;
        e->index = t->u->step_index;
        e->num = step;
        e->node = t->n->id;
    }
    return e;
}

void step_emit_job(const struct step_context *t, const struct node *executor, uint32_t canary_target)
{
    const struct rolling_row *row = &rolling_table[t->u->step];
    char why[TEXT_SIZE];
    struct event *e;

    if (t->u->jobs >= JOBS_MAX) {
        step_fail(t, "clusterd restarted %u times during step '%s' on node '%s'", JOBS_MAX, row->word,
                  t->n->name);
        return;
    }
    if (!decide_ready(t->d, executor->id)) {
        (void)rolling_node_is_unready_or_lacks_volume(t->d, executor, why);
        step_wait_or_time_out(t, why);
        return;
    }
    e = decide_emit(t->d, EV_JOB, "%s",
                    t->u->jobs != 0  ? "clusterd restarted before it reported the result of this step"
                    : t->u->drill.on ? "the drill has reached this step"
                                     : "the rolling update has reached this step");
    if (e != NULL) {
        e->num = row->job;
        e->node = executor->id;
        e->to = canary_target;
        e->id = t->o->id;
        text_copy(e->subject, sizeof e->subject, t->n->name);
    }
}

bool step_fail_if_window_too_short(const struct step_context *t, uint32_t drain_ms)
{
    bool guess;
    int64_t needs_ms = (int64_t)drain_ms + rolling_estimate_host_update_ms(t->d->s, t->n->id, &guess);
    int64_t left_ms = t->u->until_ms - t->d->s->time_ms;

    if (t->u->until_ms == 0 || needs_ms <= left_ms) {
        return false;
    }
    step_fail(t, "node '%s' was not %s, because that takes about %s and the maintenance window has %s left",
              t->n->name, t->u->drill.on ? "tested" : "updated", duration_text(needs_ms).text,
              duration_text(left_ms > 0 ? left_ms : 0).text);
    return true;
}

/* ---- before updating a host ---- */

struct drain_prediction {
    const struct rolling *u;
    uint32_t ms;
    bool soon;
    char obstacle[TEXT_SIZE];
};

static void collect_predicted_move(void *ctx, const struct rolling_move *m)
{
    struct drain_prediction *out = ctx;
    bool awaited = strcmp(out->u->blocked, "wait") == 0 && m->vm->blocks_update == out->u->op;

    if (m->kind != OP_NONE && m->end_ms > out->ms) {
        out->ms = m->end_ms;
    }
    if (m->no_room || (m->kind == OP_NONE && !awaited)) {
        out->soon = m->soon;
        text_format(out->obstacle, sizeof out->obstacle, "VM '%s' could not leave its node: %.250s",
                    m->vm->name, m->why);
    }
}

bool step_wait_or_fail_if_drain_blocked(const struct step_context *t, node_set nodes, uint32_t *drain_ms)
{
    struct drain_prediction out = {.u = t->u};

    for (; nodes != 0 && out.obstacle[0] == '\0' && t->d->rc == 0; nodes &= nodes - 1) {
        t->d->rc =
            rolling_predict_drain(t->d->s, t->d->w, node_set_first(nodes), collect_predicted_move, &out);
    }
    if (out.obstacle[0] != '\0' && out.soon) {
        step_wait_or_time_out(t, out.obstacle);
    } else if (out.obstacle[0] != '\0') {
        step_fail(t, "the cluster is not ready for %s: %s", t->u->drill.on ? "a drill" : "an update",
                  out.obstacle);
    }
    *drain_ms = out.ms;
    return out.obstacle[0] != '\0' || t->d->rc != 0;
}

bool step_cluster_is_ready(const struct step_context *t)
{
    char why[TEXT_SIZE];

    if (rolling_cluster_is_not_ready(t->d, false, why)) {
        step_wait_or_time_out(t, why);
        return false;
    }
    return t->d->out == NULL || t->d->out->n == 0;
}

bool step_waits_for_storage(const struct step_context *t)
{
    char why[TEXT_SIZE];
    bool waits = storage_gate_is_closed(t->d->s, why);

    if (waits) {
        step_wait_or_time_out(t, why);
    }
    return waits;
}

bool step_wake_sleeping_nodes(const struct step_context *t)
{
    bool some = false;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &t->d->s->node[id];
        bool sleeps = n->sleep.state == SLEEP_EMPTYING || (n->sleep.state == SLEEP_OFF && n->op == 0);
        struct event *e =
            sleeps ? decide_emit(t->d, EV_OP_BEGIN, "a %s needs all nodes", rolling_title(t->d->s)) : NULL;

        if (e != NULL) {
            e->num = OP_WAKE;
            e->node = id;
        }
        some = some || sleeps || n->sleep.state == SLEEP_WAKING;
    }
    return some;
}

static void finish_update(const struct step_context *t)
{
    const struct rolling *u = t->u;
    int updated = __builtin_popcountll(u->done & ~u->skipped);
    char why[TEXT_SIZE], longest[TEXT_SIZE] = "";

    if (u->still_ms != 0) {
        text_format(longest, sizeof longest, "; VM '%s' had the longest downtime, %s (planned: %s)",
                    u->still_vm, duration_text(u->still_ms).text, duration_text(u->planned_still_ms).text);
    }
    text_format(why, sizeof why,
                "updated %d of %d nodes in %s (planned: %s), with %u migrations (planned: %u)%s", updated,
                __builtin_popcountll(u->hosts), duration_text(t->d->s->time_ms - u->began_ms).text,
                duration_text(u->planned_ms).text, u->moves, u->planned_moves, longest);
    decide_op_end(t->d, t->o, OPS_DONE, why);
}

static void decide_cluster_check_step(const struct step_context *t)
{
    node_set pending = t->u->hosts & ~t->u->done;
    struct step_context next = *t;
    uint32_t drain_ms;

    if (pending == 0) {
        finish_update(t);
        return;
    }
    if (step_wake_sleeping_nodes(t) || !step_cluster_is_ready(t)) {
        return;
    }
    /* Before updating the first host, check that the VMs of every host could be drained. */
    if (t->u->done == 0 && step_wait_or_fail_if_drain_blocked(t, pending, &drain_ms)) {
        return;
    }
    next.n = state_node(t->d->s, rolling_next_host(t->d->s, pending));
    if (!step_fail_if_window_too_short(&next, 0)) {
        (void)step_go_to(&next, ROLLING_PREPARE, "all nodes, volumes and replicas are healthy");
    }
}

static void decide_prepare_step(const struct step_context *t)
{
    uint32_t drain_ms;

    if (t->u->outcome == STEP_OPEN) {
        step_emit_job(t, t->n, 0);
    } else if (rolling_skips_host(t->u, t->n)) {
        (void)step_go_to(t, ROLLING_CHECK, "the host has nothing to install and needs no reboot");
    } else if (step_cluster_is_ready(t) &&
               !step_wait_or_fail_if_drain_blocked(t, NODE_BIT(t->n->id), &drain_ms) &&
               !step_fail_if_window_too_short(t, drain_ms)) {
        (void)step_go_to(t, ROLLING_DRAIN, "the cluster is healthy, and can do without this node");
    }
}

void step_decide_drain(const struct step_context *t)
{
    if (t->u->outcome == STEP_DONE) {
        (void)step_go_to(t, ROLLING_RECORD, "the node is empty");
    } else if (t->u->outcome == STEP_FAILED && strcmp(t->u->blocked, "wait") == 0 &&
               t->n->mode == MODE_DRAINING && node_holds_vms(t->d->s, t->n->id)) {
        (void)step_go_to(t, ROLLING_BLOCKED, t->u->error);
    } else if (t->u->outcome == STEP_FAILED) {
        step_fail(t, "node '%s' could not be drained: %s", t->n->name, t->u->error);
    }
}

static void decide_step_waiting_for_blocked_vms(const struct step_context *t)
{
    if (node_holds_vms(t->d->s, t->n->id) || t->n->op != 0 || !decide_ready(t->d, t->n->id)) {
        step_wait_or_time_out(t,
                              "VMs are still on the node; migrate or stop them to let the update continue");
    } else {
        (void)step_go_to(t, ROLLING_DRAIN, "the VMs that could not be migrated have left the node");
    }
}

/* ---- updating the host ---- */

static void decide_record_host_state_step(const struct step_context *t)
{
    if (t->u->outcome == STEP_OPEN) {
        step_emit_job(t, t->n, 0);
    } else {
        (void)step_go_to(t, ROLLING_INSTALL, "the host's state is recorded");
    }
}

static void emit_step_job_once_host_can_go_down(const struct step_context *t)
{
    char why[TEXT_SIZE];

    if (rolling_host_is_unsafe_to_take_down(t->d->s, t->n,
                                            why)) { /* the host must be empty, and all nodes online (N8) */
        step_wait_or_time_out(t, why);
    } else {
        step_emit_job(t, t->n, 0);
    }
}

static void decide_install_step(const struct step_context *t)
{
    const struct rolling *u = t->u;
    bool needs_reboot = u->outcome == STEP_NEEDS_REBOOT;

    if (u->outcome == STEP_OPEN) {
        if (u->jobs > 0 || !step_fail_if_window_too_short(t, 0)) {
            emit_step_job_once_host_can_go_down(t);
        }
    } else if (u->reboot == REBOOT_ALWAYS || (needs_reboot && u->reboot == REBOOT_AUTO)) {
        (void)step_go_to(t, ROLLING_REBOOT, needs_reboot ? "the update needs a reboot" : "--reboot always");
    } else {
        (void)step_go_to(t, ROLLING_VERIFY,
                         needs_reboot
                             ? "the update needs a reboot, which is left to the operator (--reboot never)"
                             : "the update needs no reboot");
    }
}

static void decide_reboot_step(const struct step_context *t)
{
    bool booted = t->n->booted > t->u->step_index;

    if (booted && decide_ready(t->d, t->n->id)) {
        (void)step_go_to(t, ROLLING_VERIFY, "the host has rebooted and joined the cluster");
    } else if (booted || t->n->state == NODE_OFFLINE) {
        step_wait_or_time_out(t, "the host has not joined the cluster after its reboot");
    } else if (t->u->outcome != STEP_OPEN) {
        step_wait_or_time_out(t, "the host has not shut down for its reboot");
    } else {
        emit_step_job_once_host_can_go_down(t);
    }
}

/* ---- after updating a host ---- */

/* Returns the node that sends the canary VM, or 0. Prefers a host that is not updated yet, because the
 * real VMs will come from such hosts. */
static uint32_t choose_canary_source_node(const struct step_context *t)
{
    node_set peers = (t->d->live_closed & NODE_BIT(t->n->id)) == 0 ? t->d->open & ~t->d->live_closed : 0;

    return node_set_first((peers & ~t->u->done) != 0 ? peers & ~t->u->done : peers);
}

static void decide_verify_step(const struct step_context *t)
{
    char why[TEXT_SIZE];
    struct event *e;

    /* The host must have its volumes only if the update will resume it. If an operator had drained it,
     * only its vote is needed. */
    if ((t->n->update.held && rolling_node_is_unready_or_lacks_volume(t->d, t->n, why)) ||
        rolling_any_node_is_not_ready(t->d, why)) {
        step_wait_or_time_out(t, why);
    } else if (t->u->outcome == STEP_OPEN) {
        step_emit_job(t, t->n, 0);
    } else if (choose_canary_source_node(t) == 0 || !t->n->update.held) {
        (void)step_go_to(t, ROLLING_SETTLE, "the host is intact; no VMs will be live-migrated to it");
    } else if ((e = step_go_to(t, ROLLING_CANARY_IN, "the host is intact")) != NULL) {
        e->to = choose_canary_source_node(t);
    }
}

static void decide_canary_step(const struct step_context *t)
{
    const struct node *peer = &t->d->s->node[t->u->peer];
    bool in = t->u->step == ROLLING_CANARY_IN;

    if (t->u->outcome == STEP_OPEN) {
        step_emit_job(t, in ? peer : t->n, in ? t->n->id : peer->id);
    } else {
        (void)step_go_to(t, in ? ROLLING_CANARY_OUT : ROLLING_SETTLE, "the canary VM has migrated");
    }
}

void step_decide_settle(const struct step_context *t)
{
    const char *ailment = core_ailment(t->d->w, t->n->id);
    bool ready = decide_ready(t->d, t->n->id); /* briefly false after each election */
    char why[TEXT_SIZE];

    if (t->n->state != NODE_ONLINE || t->n->session != t->u->session) {
        step_fail(t, "node '%s' did not stay healthy: its clusterd stopped or restarted", t->n->name);
    } else if ((ailment != NULL || (ready && t->n->update.held)) &&
               rolling_node_is_unready_or_lacks_volume(t->d, t->n, why)) {
        step_fail(t, "node '%s' did not stay healthy: %s", t->n->name, why);
    } else if (ready && t->u->expired) {
        (void)step_go_to(t, ROLLING_CHECK, "the host has passed all checks");
    }
}

/* ---- common to all steps ---- */

/* Whether the canary VM is on the host. It must migrate back even if the update is paused or cancelled. */
static bool canary_vm_is_on_host(const struct rolling *u)
{
    return (u->step == ROLLING_CANARY_IN && u->outcome != STEP_OPEN) ||
           (u->step == ROLLING_CANARY_OUT && u->outcome == STEP_OPEN && u->jobs == 0);
}

void rolling_decide_next_step(struct decide *d, const struct op *o)
{
    static void (*const steps[ROLLING_STEPS])(const struct step_context *t) = {
        [ROLLING_CHECK] = decide_cluster_check_step,
        [ROLLING_PREPARE] = decide_prepare_step,
        [ROLLING_DRAIN] = step_decide_drain,
        [ROLLING_BLOCKED] = decide_step_waiting_for_blocked_vms,
        [ROLLING_RECORD] = decide_record_host_state_step,
        [ROLLING_INSTALL] = decide_install_step,
        [ROLLING_REBOOT] = decide_reboot_step,
        [ROLLING_VERIFY] = decide_verify_step,
        [ROLLING_CANARY_IN] = decide_canary_step,
        [ROLLING_CANARY_OUT] = decide_canary_step,
        [ROLLING_SETTLE] = step_decide_settle};
    const struct rolling *u = &d->s->rolling;
    const struct step_context t = {d, o, u, state_node(d->s, u->node)};
    const struct rolling_row *row = &rolling_table[u->step];

    if (op_has_job(d->s, o->id)) {
        return;
    }
    if (u->drill.on) {
        drill_decide_next_step(&t);
    } else if (u->abort[0] != '\0' || (t.n == NULL && u->step != ROLLING_CHECK) || steps[u->step] == NULL) {
        step_fail(&t, "%s", u->abort);
    } else if (u->outcome == STEP_FAILED && row->job != JOB_NONE) {
        step_fail(&t, "step '%s' failed on node '%s': %s", row->word, t.n->name, u->error);
    } else if (o->cancel && !canary_vm_is_on_host(u)) {
        decide_op_failed(d, o, "");
    } else if ((!u->paused || canary_vm_is_on_host(u)) && !step_waits_for_storage(&t)) {
        steps[u->step](&t);
    }
}

void rolling_describe_wait_reason(const struct state *s, const struct world *w, char why[TEXT_SIZE])
{
    const struct op *o = rolling_running_op(s);
    struct decide d;

    decide_init(&d, s, w, NULL);
    if (o != NULL) {
        rolling_decide_next_step(&d, o);
    }
    text_copy(why, TEXT_SIZE, d.note);
    decide_fini(&d);
}
