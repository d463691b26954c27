/* drill_decide.c - decides the next step of a drill, or finishes it (N9). */
#include "core/rolling/steps.h"
#include "core/volume/volume_identity.h"

#include <string.h>

#define CANCELLED  "cancelled by the operator"
#define CANARY_MIB 32

/* ---- ending ---- */

static void end_with_failure(const struct step_context *t, const char *why)
{
    if (strcmp(why, CANCELLED) == 0) {
        decide_op_failed(t->d, t->o, why); /* that also names a cluster shutdown as the cause */
    } else {
        decide_op_end(t->d, t->o, OPS_FAILED, why);
    }
}

/* A failed power-on is not repeated, and a device that never reported OFF cannot power the host on. */
static bool host_can_be_powered_on(const struct step_context *t)
{
    return t->n->state == NODE_OFFLINE && t->u->drill.was_off && t->u->step != DRILL_BOOT &&
           t->u->step != DRILL_POWER_ON;
}

void drill_clean_up_and_end(const struct step_context *t, const char *why)
{
    const char *earlier = t->u->drill.failure;
    bool has_canary = t->u->drill.has_disk && t->u->step < DRILL_STOP;
    char failure[TEXT_SIZE];
    struct event *e;

    text_format(failure, sizeof failure, "%s%s%s", earlier, earlier[0] != '\0' ? "; then " : "", why);
    if (t->n == NULL || (!has_canary && !host_can_be_powered_on(t))) {
        end_with_failure(t, failure);
        return;
    }
    e = step_go_to(t, has_canary ? DRILL_STOP : DRILL_POWER_ON, why);
    if (e != NULL && event_put(e, "failure", failure) != 0) {
        t->d->rc = RC_NO_MEMORY;
    }
}

/* ---- before the host goes down ---- */

static bool fail_if_impossible(const struct step_context *t, node_set hosts)
{
    char why[TEXT_SIZE];
    bool impossible = drill_is_impossible(t->d->s, hosts, why);

    if (impossible) {
        step_fail(t, "%s", why);
    }
    return impossible;
}

static bool witness_is_ready(const struct step_context *t)
{
    char why[TEXT_SIZE];

    if (drill_lacks_witness(t->d->s, t->d->w, why)) {
        step_wait_or_time_out(t, why);
        return false;
    }
    return true;
}

static void decide_next_host(const struct step_context *t)
{
    node_set pending = t->u->hosts & ~t->u->done;
    struct step_context next = *t;
    uint32_t drain_ms;

    if (pending == 0) {
        decide_op_end(t->d, t->o, OPS_DONE, "each node has passed the drill");
        return;
    }
    if (step_wake_sleeping_nodes(t) || !step_cluster_is_ready(t) || fail_if_impossible(t, pending) ||
        (t->u->done == 0 && step_wait_or_fail_if_drain_blocked(t, pending, &drain_ms))) {
        return;
    }
    next.n = state_node(t->d->s, rolling_next_host(t->d->s, pending));
    if (!step_fail_if_window_too_short(&next, 0)) {
        (void)step_go_to(&next, DRILL_INSPECT, "all nodes, volumes and replicas are healthy");
    }
}

/* Runs the step's job on the executor, and goes to `next` once it has succeeded. */
static void run_job(const struct step_context *t, const struct node *executor, enum rolling_step next,
                    const char *why_next)
{
    char why[TEXT_SIZE];

    if (t->u->outcome != STEP_OPEN) {
        (void)step_go_to(t, next, why_next);
    } else if (drill_job_is_unsafe(t->d->s, t->n, rolling_table[t->u->step].job, why)) {
        step_wait_or_time_out(t, why);
    } else {
        step_emit_job(t, executor, 0);
    }
}

static void decide_inspect(const struct step_context *t)
{
    run_job(t, t->n, DRILL_POWER_ON_CHECK, "nothing on the host prevents a drill");
}

static void decide_power_on_check(const struct step_context *t)
{
    uint32_t drain_ms;

    if (drill_decide_power_queries(t) && step_cluster_is_ready(t) && witness_is_ready(t) &&
        !step_wait_or_fail_if_drain_blocked(t, NODE_BIT(t->n->id), &drain_ms) &&
        !step_fail_if_window_too_short(t, drain_ms)) {
        (void)step_go_to(t, ROLLING_DRAIN, "the cluster is healthy, and can do without this node");
    }
}

static void decide_record(const struct step_context *t)
{
    run_job(t, t->n, DRILL_SHUTDOWN, "the host's state is recorded");
}

/* ---- the shutdown from inside ---- */

static void take_host_down_when_safe(const struct step_context *t)
{
    char why[TEXT_SIZE];

    if (drill_job_is_unsafe(t->d->s, t->n, rolling_table[t->u->step].job, why)) {
        step_wait_or_time_out(t, why);
    } else if (step_cluster_is_ready(t) && witness_is_ready(t)) {
        step_emit_job(t, t->n, 0);
    }
}

static void decide_shutdown(const struct step_context *t)
{
    if (t->u->jobs == 0) {
        take_host_down_when_safe(t);
    } else if (t->n->state == NODE_OFFLINE || t->n->booted > t->u->step_index) {
        (void)step_go_to(t, DRILL_POWER_OFF_CHECK, "the node has left the cluster");
    } else {
        step_wait_or_time_out(t, "the host has not shut down");
    }
}

static void decide_power_off_check(const struct step_context *t)
{
    if (drill_decide_power_queries(t)) {
        (void)step_go_to(t, DRILL_BOOT, "the host's power devices, and no others, have changed to OFF (N9)");
    }
}

static void decide_boot(const struct step_context *t)
{
    if (drill_decide_boot(t)) {
        (void)step_go_to(t, DRILL_CREATE, "the host has booted and joined the cluster");
    }
}

/* ---- the canary ---- */

/* Returns the node with the most free memory that can take the canary by live migration, or 0. */
static uint32_t choose_peer(const struct step_context *t, const struct volume *v)
{
    const struct state *s = t->d->s;
    node_set nodes = t->d->open & ~t->d->live_closed & (v != NULL ? volume_usable_nodes(v) : 0);
    uint32_t best = node_set_first(nodes);

    for (; nodes != 0; nodes &= nodes - 1) {
        uint32_t id = node_set_first(nodes);

        if (node_memory_mib(s, &s->node[id]) + s->used.mib[best] >
            node_memory_mib(s, &s->node[best]) + s->used.mib[id]) {
            best = id;
        }
    }
    return best;
}

static int put_canary_definition(const struct step_context *t, const char *disk, struct event *e)
{
    char xml[sizeof DRILL_CANARY_XML + PATH_SIZE + 16];
    int rc;

    text_format(xml, sizeof xml, DRILL_CANARY_XML, t->u->drill.kvm ? "kvm" : "qemu", CANARY_MIB, disk);
    text_copy(e->subject, sizeof e->subject, DRILL_CANARY_NAME);
    rc = event_set_text(e, xml);
    rc = rc != 0 ? rc : event_put(e, "uuid", DRILL_CANARY_UUID);
    rc = rc != 0 ? rc : event_putf(e, "memory_mib", "%d", CANARY_MIB);
    rc = rc != 0 ? rc : event_put(e, "disk", disk);
    return rc != 0 ? rc : event_put(e, "balance", "no");
}

static void decide_create(const struct step_context *t)
{
    uint32_t peer = choose_peer(t, state_volume(t->d->s, t->u->drill.volume));
    char why[TEXT_SIZE], disk[PATH_SIZE];
    struct event *e;

    drill_canary_disk_path(t->d->s, disk);
    if (strpbrk(disk, "<&'") != NULL) {
        step_fail(t, "the canary's disk cannot have the path '%s'; choose another volume with --volume",
                  disk);
    } else if (drill_job_is_unsafe(t->d->s, t->n, JOB_DRILL_CREATE, why)) {
        step_fail(t, "%s", why);
    } else if (peer == 0) {
        step_wait_or_time_out(t, "no other node can take the canary by live migration");
    } else if (t->u->outcome == STEP_OPEN) {
        step_emit_job(t, t->n, 0);
    } else if ((e = step_go_to(t, DRILL_START, "the canary's disk is ready")) != NULL) {
        e->to = peer;
        t->d->rc = put_canary_definition(t, disk, e);
    }
}

void drill_decide_canary_launch(struct decide *d, const struct vm *vm, const struct op *o)
{
    const struct place p = {.need_room = true};
    char why[TEXT_SIZE];
    bool soon = false;

    if (o->tries > 0 || o->to == 0 || vm->wanted != WANT_RUNNING) {
        decide_op_failed(d, o, "the drill no longer needs its canary");
    } else if (place_fits(d, vm, o->to, &p, &soon, why)) {
        decide_launch_on_node(d, vm, o->to, "the drill needs its canary on this node");
    } else if (soon) {
        decide_note(d, "%s", why);
    } else {
        decide_op_failed(d, o, why);
    }
}

static bool canary_runs_on(const struct vm *vm, uint32_t node)
{
    return vm != NULL && vm->op == 0 && vm->job == 0 && vm->claims == 1 && vm->claim[0].node == node &&
           vm->claim[0].obs == OBS_RUNNING;
}

/* The canary's start and each of its migrations are operations that the step has begun. */
static void decide_canary_operation(const struct step_context *t)
{
    bool leaves = t->u->step == DRILL_LIVE_OUT || t->u->step == DRILL_QUICK_OUT;

    if (t->u->outcome == STEP_DONE && canary_runs_on(drill_canary(t->d->s), leaves ? t->u->peer : t->n->id)) {
        (void)step_go_to(t, (enum rolling_step)(t->u->step + 1), "the canary is running on its target node");
    } else if (t->u->expired) {
        step_wait_or_time_out(t, "the canary is not running on its target node");
    }
}

static void decide_watch(const struct step_context *t)
{
    run_job(t, t->n, DRILL_CRASH, "the canary has kept running through its migrations");
}

/* ---- the crash ---- */

static void decide_crash(const struct step_context *t)
{
    if (t->u->drill.times.detection_ms != 0) {
        (void)step_go_to(t, DRILL_FAILOVER, "the cluster has detected the loss of the node");
    } else if (t->u->jobs > 0) {
        step_wait_or_time_out(t, "the cluster has not detected the loss of the node");
    } else if (!canary_runs_on(drill_canary(t->d->s), t->n->id)) {
        step_wait_or_time_out(t, "the canary is not running on its target node");
    } else {
        take_host_down_when_safe(t);
    }
}

/* The drill only watches here. */
static void decide_failover(const struct step_context *t)
{
    const struct vm *vm = drill_canary(t->d->s);
    const struct drill_times *times = &t->u->drill.times;

    if (times->restart_ms != 0) {
        (void)step_go_to(t, DRILL_WRITES,
                         "the host was fenced, and the canary has restarted on another node");
    } else if (t->n->state == NODE_UNCLEAN && t->n->fence_tries > 0) {
        step_fail(t, "node '%s' was not fenced: %s", t->n->name, t->n->error);
    } else if (t->n->state != NODE_UNCLEAN && times->fence_ms == 0) {
        step_fail(t, "node '%s' rejoined or was declared down before a fence device had powered it off",
                  t->n->name);
    } else if (t->u->expired) {
        step_wait_or_time_out(t, vm != NULL && vm->error[0] != '\0' ? vm->error
                                                                    : "the canary has not restarted");
    }
}

/* Returns the node that should read or delete the canary's disk, or NULL. */
static const struct node *choose_disk_reader(const struct step_context *t)
{
    const struct vm *vm = drill_canary(t->d->s);
    const struct volume *v = state_volume(t->d->s, t->u->drill.volume);
    node_set nodes = v != NULL ? volume_usable_nodes(v) & (vm != NULL ? vm_claim_set(vm) : ~(node_set)0) : 0;

    while (nodes != 0 && !decide_ready(t->d, node_set_first(nodes))) {
        nodes &= nodes - 1;
    }
    return state_node(t->d->s, node_set_first(nodes));
}

static void run_disk_job(const struct step_context *t, enum rolling_step next, const char *why_next)
{
    const struct node *reader = choose_disk_reader(t);

    if (reader == NULL && t->u->outcome == STEP_OPEN) {
        step_wait_or_time_out(t, "no node can access the canary's disk");
    } else {
        run_job(t, reader, next, why_next);
    }
}

static void decide_writes(const struct step_context *t)
{
    run_disk_job(t, DRILL_STOP, "the canary has every write that it had acknowledged");
}

/* ---- afterwards ---- */

static void decide_stop(const struct step_context *t)
{
    const struct vm *vm = drill_canary(t->d->s);

    if (vm == NULL || (vm->claims == 0 && vm->op == 0 && vm->job == 0)) {
        (void)step_go_to(t, DRILL_DELETE, "the canary has stopped");
    } else if (t->u->expired) {
        step_wait_or_time_out(t, "VM '" DRILL_CANARY_NAME "' has not stopped; remove it with its disk later");
    }
}

static void decide_delete(const struct step_context *t)
{
    run_disk_job(t, DRILL_POWER_ON, "the canary and its disk are removed");
}

static void decide_power_on(const struct step_context *t)
{
    const char *failure = t->u->drill.failure;

    if (failure[0] != '\0' && t->n->state != NODE_OFFLINE) {
        end_with_failure(t, failure);
    } else if (drill_decide_boot(t)) {
        (void)step_go_to(t, ROLLING_VERIFY, "the host has booted and joined the cluster");
    }
}

static void decide_verify(const struct step_context *t)
{
    char why[TEXT_SIZE];

    if (rolling_any_node_is_not_ready(t->d, why)) {
        step_wait_or_time_out(t, why);
    } else {
        run_job(t, t->n, ROLLING_SETTLE, "the host is intact");
    }
}

void drill_decide_next_step(const struct step_context *t)
{
    static void (*const steps[ROLLING_STEPS])(const struct step_context *t) = {
        [ROLLING_CHECK] = decide_next_host,
        [DRILL_INSPECT] = decide_inspect,
        [DRILL_POWER_ON_CHECK] = decide_power_on_check,
        [ROLLING_DRAIN] = step_decide_drain,
        [ROLLING_RECORD] = decide_record,
        [DRILL_SHUTDOWN] = decide_shutdown,
        [DRILL_POWER_OFF_CHECK] = decide_power_off_check,
        [DRILL_BOOT] = decide_boot,
        [DRILL_CREATE] = decide_create,
        [DRILL_START] = decide_canary_operation,
        [DRILL_LIVE_OUT] = decide_canary_operation,
        [DRILL_LIVE_IN] = decide_canary_operation,
        [DRILL_QUICK_OUT] = decide_canary_operation,
        [DRILL_QUICK_IN] = decide_canary_operation,
        [DRILL_WATCH] = decide_watch,
        [DRILL_CRASH] = decide_crash,
        [DRILL_FAILOVER] = decide_failover,
        [DRILL_WRITES] = decide_writes,
        [DRILL_STOP] = decide_stop,
        [DRILL_DELETE] = decide_delete,
        [DRILL_POWER_ON] = decide_power_on,
        [ROLLING_VERIFY] = decide_verify,
        [ROLLING_SETTLE] = step_decide_settle};
    const struct rolling *u = t->u;
    bool must_continue = drill_must_continue(t->d->s);
    bool is_restoring = u->step == DRILL_BOOT || u->step >= DRILL_STOP;

    if ((t->n == NULL && u->step != ROLLING_CHECK) || steps[u->step] == NULL ||
        (u->abort[0] != '\0' && !is_restoring)) {
        step_fail(t, "%s", u->abort);
    } else if (u->outcome == STEP_FAILED && u->step != ROLLING_DRAIN && u->step != ROLLING_CHECK) {
        step_fail(t, "step '%s' failed on node '%s': %s", rolling_table[u->step].word, t->n->name, u->error);
    } else if (t->o->cancel && !must_continue) {
        drill_clean_up_and_end(t, CANCELLED);
    } else if ((!u->paused || must_continue) && !step_waits_for_storage(t)) {
        steps[u->step](t);
    }
}
