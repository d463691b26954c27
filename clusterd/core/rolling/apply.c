/* apply.c - applies the commands, steps and job results of a rolling update. */
#include "core/op/op.h"
#include "core/rolling/drill.h"
#include "core/volume/host_storage.h"

#include <string.h>

#define MINUTE_MS     60000
#define CHECK_WAIT_MS (5 * MINUTE_MS)  /* how long to wait for a failing check to pass */
#define BLOCKED_MS    (60 * MINUTE_MS) /* how long to wait for an operator to move or stop a VM */
#define STORAGE_MS    (60 * MINUTE_MS) /* how long to wait for the storage to recover */

const struct rolling_row rolling_table[ROLLING_STEPS] = {
    [ROLLING_CHECK] = {"check", "checking the cluster", JOB_NONE, 0},
    [ROLLING_PREPARE] = {"prepare", "preparing the update", JOB_HOST_PREPARE, 60 * MINUTE_MS},
    [ROLLING_DRAIN] = {"drain", "draining the node", JOB_NONE, 0},
    [ROLLING_BLOCKED] = {"blocked", "waiting for VMs that cannot leave", JOB_NONE, 0},
    [ROLLING_RECORD] = {"record", "recording the host's state", JOB_HOST_RECORD, 10 * MINUTE_MS},
    [ROLLING_INSTALL] = {"install", "installing the update", JOB_HOST_INSTALL, 120 * MINUTE_MS},
    [ROLLING_REBOOT] = {"reboot", "rebooting the host", JOB_HOST_REBOOT, MINUTE_MS},
    [ROLLING_VERIFY] = {"verify", "verifying the host", JOB_HOST_VERIFY, 20 * MINUTE_MS},
    [ROLLING_CANARY_IN] = {"canary-in", "migrating a canary VM to the host", JOB_CANARY, 3 * MINUTE_MS},
    [ROLLING_CANARY_OUT] = {"canary-out", "migrating the canary VM back", JOB_CANARY, 3 * MINUTE_MS},
    [ROLLING_SETTLE] = {"settle", "watching that the host stays healthy", JOB_NONE, 0},
    [DRILL_INSPECT] = {"inspect", "inspecting the host", JOB_DRILL_INSPECT, MINUTE_MS},
    [DRILL_POWER_ON_CHECK] = {"power-before", "checking that all power devices report ON", JOB_NONE, 0},
    [DRILL_SHUTDOWN] = {"shutdown", "shutting the host down", JOB_DRILL_SHUTDOWN, MINUTE_MS},
    [DRILL_POWER_OFF_CHECK] = {"power-after", "checking that only the host's power devices report OFF",
                               JOB_NONE, 0},
    [DRILL_BOOT] = {"boot", "booting the host", JOB_NONE, 0},
    [DRILL_CREATE] = {"canary-create", "creating the canary's disk", JOB_DRILL_CREATE, MINUTE_MS},
    [DRILL_START] = {"canary-start", "starting the canary on the host", JOB_NONE, 0},
    [DRILL_LIVE_OUT] = {"live-out", "moving the canary away by live migration", JOB_NONE, 0},
    [DRILL_LIVE_IN] = {"live-in", "moving the canary back by live migration", JOB_NONE, 0},
    [DRILL_QUICK_OUT] = {"quick-out", "moving the canary away by quick migration", JOB_NONE, 0},
    [DRILL_QUICK_IN] = {"quick-in", "moving the canary back by quick migration", JOB_NONE, 0},
    [DRILL_WATCH] = {"canary-check", "checking that the canary writes to its disk", JOB_DRILL_CHECK,
                     3 * MINUTE_MS},
    [DRILL_CRASH] = {"crash", "crashing the host", JOB_DRILL_CRASH, 3 * MINUTE_MS},
    [DRILL_FAILOVER] = {"failover", "waiting for fencing and the canary's restart", JOB_NONE, 0},
    [DRILL_WRITES] = {"writes", "checking that the canary has lost no write", JOB_DRILL_CHECK, 3 * MINUTE_MS},
    [DRILL_STOP] = {"canary-stop", "stopping the canary", JOB_NONE, 0},
    [DRILL_DELETE] = {"canary-delete", "deleting the canary's disk", JOB_DRILL_DELETE, MINUTE_MS},
    [DRILL_POWER_ON] = {"power-on", "powering the host on", JOB_NONE, 0},
};

const char *rolling_noun(const struct state *s)
{
    return s->rolling.drill.on ? "drill" : "update";
}

const char *rolling_title(const struct state *s)
{
    return s->rolling.drill.on ? "drill" : "rolling update";
}

struct op *rolling_unfinished_op(const struct state *s)
{
    struct op *o = s->rolling.op != 0 ? state_op(s, s->rolling.op) : NULL;

    return o != NULL && o->state < OPS_DONE ? o : NULL;
}

struct op *rolling_running_op(const struct state *s)
{
    struct op *o = rolling_unfinished_op(s);

    return o != NULL && o->state == OPS_RUNNING ? o : NULL;
}

node_set rolling_pending_nodes(const struct state *s)
{
    return rolling_running_op(s) != NULL ? s->rolling.hosts & ~s->rolling.done : 0;
}

bool rolling_owns_drain(const struct state *s, const struct op *drain)
{
    return drain != NULL && drain->parent != 0 && drain->parent == s->rolling.op;
}

bool rolling_may_stop_vm(const struct state *s, const struct vm *vm)
{
    return vm->blocks_update != 0 && vm->blocks_update == s->rolling.op &&
           strcmp(s->rolling.blocked, "shutdown") == 0;
}

bool rolling_blocks_feature_level_raise(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].update.held) {
            return true;
        }
    }
    return rolling_running_op(s) != NULL;
}

/* Returns the host that is being updated, or NULL between two hosts or without a running update. */
static struct node *host_being_updated(const struct state *s)
{
    return rolling_running_op(s) != NULL ? state_node(s, s->rolling.node) : NULL;
}

/* ---- beginning and finishing an update ---- */

void rolling_restart_step_timer(const struct apply *a)
{
    a->s->rolling.timer = a->index;
    a->s->rolling.expired = false;
}

static void enter_step(const struct apply *a, enum rolling_step step)
{
    struct rolling *u = &a->s->rolling;

    u->step = step;
    u->step_index = a->index;
    u->outcome = STEP_OPEN;
    u->jobs = 0;
    u->error[0] = '\0';
    rolling_restart_step_timer(a);
}

static void start_scheduled_rolling_update(struct apply *a, struct op *o, const char *why_too_late)
{
    (void)o;
    enter_step(a, ROLLING_CHECK);
    a->s->rolling.began_ms = a->e->time_ms;
    /* A late start is fine within a maintenance window. */
    if (why_too_late != NULL && a->s->rolling.until_ms == 0) {
        text_copy(a->s->rolling.abort, sizeof a->s->rolling.abort, why_too_late);
    }
}

static uint32_t get_event_duration_ms(const struct event *e, const char *key, uint32_t dflt)
{
    uint64_t ms = event_get_u64(e, key, dflt);

    return ms < INT32_MAX ? (uint32_t)ms : INT32_MAX;
}

static void read_rolling_update_settings(const struct event *e, struct rolling *u)
{
    const char *reboot = event_get(e, "reboot");

    text_copy(u->program, sizeof u->program, event_get(e, "program"));
    text_copy(u->blocked, sizeof u->blocked, event_get(e, "blocked"));
    u->reboot = reboot == NULL                  ? REBOOT_AUTO
                : strcmp(reboot, "always") == 0 ? REBOOT_ALWAYS
                : strcmp(reboot, "never") == 0  ? REBOOT_NEVER
                                                : REBOOT_AUTO;
    u->settle_ms = get_event_duration_ms(e, "settle_ms", ROLLING_SETTLE_MS);
    u->boot_ms = get_event_duration_ms(e, "boot_ms", ROLLING_BOOT_MS);
    u->list = event_get_u64(e, "list", 0);
    u->until_ms = (int64_t)(event_get_u64(e, "until_ms", 0) & INT64_MAX);
    u->planned_ms = get_event_duration_ms(e, "planned_ms", 0);
    u->planned_moves = get_event_duration_ms(e, "planned_moves", 0);
    u->planned_still_ms = get_event_duration_ms(e, "planned_still_ms", 0);
}

static int begin_rolling_update(struct apply *a)
{
    const struct event *e = a->e;
    const char *names = event_get(e, "nodes");
    node_set hosts = 0, wanted = names != NULL ? nodes_parse(names) : ~(node_set)0;
    struct op *o = rolling_unfinished_op(a->s);
    struct drill drill = {.on = e->kind == EV_CMD_DRILL};

    if (o != NULL) {
        (void)reject(a, RC_REFUSED, "another %s is already %s", rolling_noun(a->s),
                     op_is_scheduled(o) ? "scheduled" : "running");
        advise(a, "wait for the operation, or cancel it: clusterctl ops cancel %llu",
               (unsigned long long)o->id);
        return RC_REFUSED;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        hosts |= state_node(a->s, id) != NULL ? NODE_BIT(id) : 0;
    }
    if (drill.on && drill_read_command(a, &drill) != 0) {
        return a->out->rc;
    }
    if ((hosts & wanted) == 0 || (hosts & (hosts - 1)) == 0) {
        return reject(a, RC_REFUSED, "a rolling update needs a node to update, and another one for its VMs");
    }
    o = op_new(a, drill.on ? OP_DRILL : OP_ROLLING, "");
    if (o == NULL) {
        return a->out->rc;
    }
    a->s->rolling = (struct rolling){.op = o->id, .hosts = hosts & wanted, .drill = drill};
    read_rolling_update_settings(e, &a->s->rolling);
    a->s->rolling.ignores_storage = !LEGACY_BELOW(a->s, 9) && event_get(e, "ignore_storage") != NULL;
    for (unsigned i = 0; i < e->kvs; i++) {
        struct vm *vm = strcmp(e->kv[i].key, "vm") == 0 ? state_vm(a->s, e->kv[i].value) : NULL;

        if (vm != NULL) {
            vm->blocks_update = o->id;
        }
    }
    if (!schedule_op_if_time_given(a, o)) {
        op_become(a, o, OPS_RUNNING);
        start_scheduled_rolling_update(a, o, NULL);
    }
    return 0;
}

/* Handles `ops cancel` by only unpausing the update. decide.c then ends the update once no job is running,
 * because an update's jobs are never interrupted. */
static int unpause_update_for_cancel(struct apply *a, struct op *o)
{
    (void)o;
    a->s->rolling.paused = false;
    return 0;
}

static void return_to_service(const struct apply *a, struct node *n)
{
    if (n->update.held) {
        resume_node(a, n, failback_is_pending(a->s, n));
    }
    n->update.changed = false;
}

static void handle_rolling_update_end(struct apply *a, const struct op *o)
{
    struct rolling *u = &a->s->rolling;
    struct node *n = state_node(a->s, u->node);
    struct op *drain = n != NULL ? state_op(a->s, n->op) : NULL;
    bool drain_failed = o->state == OPS_FAILED && u->abort[0] == '\0' &&
                        (u->step == ROLLING_DRAIN || u->step == ROLLING_BLOCKED);

    if (rolling_owns_drain(a->s, drain)) {
        op_finish(a, drain, OPS_CANCELLED, "the update has ended");
    }
    /* A host on which an installation or reboot has begun stays drained (N8). An untouched host is
     * resumed, because it might be needed, for example after another node crashed. */
    if (n != NULL && n->state == NODE_ONLINE && n->op == 0 && !n->update.changed && !drain_failed) {
        return_to_service(a, n);
    }
    u->failed_ms = o->state == OPS_FAILED ? o->ended_ms : 0;
    text_copy(u->error, sizeof u->error, o->error);
}

const struct op_driver op_rolling = {.command = EV_CMD_ROLLING_UPDATE,
                                     .begin = begin_rolling_update,
                                     .due = start_scheduled_rolling_update,
                                     .cancel = unpause_update_for_cancel,
                                     .ended = handle_rolling_update_end,
                                     .next = rolling_decide_next_step};

const struct op_driver op_drill = {.command = EV_CMD_DRILL,
                                   .begin = begin_rolling_update,
                                   .due = start_scheduled_rolling_update,
                                   .cancel = unpause_update_for_cancel,
                                   .ended = handle_rolling_update_end,
                                   .power = drill_handle_power_status,
                                   .next = rolling_decide_next_step};

int cmd_op_pause(struct apply *a)
{
    const struct op *o = rolling_unfinished_op(a->s);
    bool pause = a->e->kind == EV_CMD_OP_PAUSE;

    if (o == NULL || o->id != a->e->id || o->cancel) {
        return reject(a, RC_REFUSED, "operation %llu is not a rolling update that is scheduled or running",
                      (unsigned long long)a->e->id);
    }
    if (a->s->rolling.paused != pause) {
        a->s->rolling.paused = pause;
        rolling_restart_step_timer(a);
    }
    a->out->op = o->id;
    return 0;
}

void rolling_abort_update(struct state *s, const struct node *n, const char *what_happened_to_node)
{
    if (rolling_running_op(s) != NULL && s->rolling.abort[0] == '\0') {
        text_format(s->rolling.abort, sizeof s->rolling.abort, "node '%s' %s during the %s", n->name,
                    what_happened_to_node, rolling_noun(s));
    }
}

int rolling_reject_if_node_is_updating(struct apply *a, const struct node *n)
{
    if (host_being_updated(a->s) != n || a->s->rolling.step == ROLLING_PREPARE) {
        return 0;
    }
    (void)reject(a, RC_REFUSED,
                 a->s->rolling.drill.on ? "node '%s' is being tested by a drill (N9)"
                                        : "node '%s' is being updated (N8)",
                 n->name);
    advise(a, "wait for the operation, or cancel it: clusterctl ops cancel %llu",
           (unsigned long long)a->s->rolling.op);
    return RC_REFUSED;
}

/* ---- steps ---- */

static int begin_drain(struct apply *a, struct node *n)
{
    const struct rolling *u = &a->s->rolling;
    bool in_service = n->mode == MODE_ACTIVE || n->until_boot;
    bool fails_back_later = failback_is_pending(a->s, n);
    struct op *o;

    if (n->op != 0 || n->state != NODE_ONLINE || n->sleep.state != SLEEP_AWAKE) {
        return reject(a, RC_REFUSED, "node '%s' is busy or not online", n->name);
    }
    o = op_begin_node(a, n, OP_DRAIN);
    if (o == NULL) {
        return a->out->rc;
    }
    o->parent = u->op;
    o->mode = u->drill.on ? MIG_LIVE : MIG_AUTO;
    text_copy(o->blocked, sizeof o->blocked, u->blocked[0] != '\0' ? u->blocked : "wait");
    drain_start(a, n, o, false);
    n->home_later = fails_back_later;
    n->update.held = n->update.held || in_service; /* resume it later, unless already drained */
    return 0;
}

static bool step_change_event_is_still_valid(const struct apply *a, const struct op *o, const struct node *n)
{
    const struct rolling *u = &a->s->rolling;

    if (o->id != a->e->id || u->step_index != a->e->index ||
        a->e->num >= (u->drill.on ? ROLLING_STEPS : DRILL_INSPECT)) {
        return false;
    }
    if (u->node != 0 && u->node != n->id) {
        return false;
    }
    return !op_has_job(a->s, o->id);
}

int apply_rolling_step(struct apply *a)
{
    const struct event *e = a->e;
    struct rolling *u = &a->s->rolling;
    struct node *n = state_node(a->s, e->node);
    struct op *o = rolling_running_op(a->s);

    if (o == NULL || n == NULL || !step_change_event_is_still_valid(a, o, n)) {
        return reject(a, RC_REFUSED, "the update is no longer at the step that this decision follows");
    }
    if (e->num == ROLLING_DRAIN && begin_drain(a, n) != 0) {
        return a->out->rc;
    }
    if (u->drill.on && drill_enter_step(a, n) != 0) {
        return a->out->rc;
    }
    if (e->num == ROLLING_SETTLE && !u->drill.on) {
        int64_t ms = e->time_ms - u->install_ms;

        n->update.took_ms = ms < 1 ? 1 : ms < INT32_MAX ? (uint32_t)ms : INT32_MAX;
    }
    u->session = e->num == ROLLING_SETTLE ? n->session : u->session;
    if (e->num == ROLLING_CHECK) {
        u->done |= NODE_BIT(n->id);
        u->skipped |= u->step == ROLLING_PREPARE ? NODE_BIT(n->id) : 0;
        return_to_service(a, n);
    }
    u->rebooted |= u->step == ROLLING_REBOOT ? NODE_BIT(n->id) : 0;
    u->install_ms = e->num == ROLLING_INSTALL ? e->time_ms : u->install_ms;
    u->peer = e->num == ROLLING_CANARY_IN || e->num == DRILL_START ? e->to : u->peer;
    u->node = e->num == ROLLING_CHECK ? 0 : n->id;
    /* `o` might be dangling, because adding the drain can reallocate the operations. */
    state_op(a->s, u->op)->node = u->node;
    enter_step(a, (enum rolling_step)e->num);
    return 0;
}

void rolling_handle_child_op_end(struct apply *a, const struct op *o)
{
    struct rolling *u = &a->s->rolling;

    if (drill_handle_canary_op_end(a, o) || o->parent == 0 || rolling_running_op(a->s) == NULL) {
        return;
    }
    if (rolling_owns_drain(a->s, o)) {
        u->outcome = o->state == OPS_DONE ? STEP_DONE : STEP_FAILED;
        text_copy(u->error, sizeof u->error, o->error);
        rolling_restart_step_timer(a);
    } else if (rolling_owns_drain(a->s, state_op(a->s, o->parent)) && op_row(o->kind)->moves &&
               o->state == OPS_DONE) {
        u->moves++;
        if (o->stood_ms > u->still_ms) {
            u->still_ms = o->stood_ms;
            text_copy(u->still_vm, sizeof u->still_vm, o->subject);
        }
    }
}

/* ---- jobs ---- */

bool job_is_of_rolling(enum job_kind kind)
{
    return job_row(kind)->time == TIME_UPDATE;
}

/* Whether the current step still needs this job. `n` is the host being updated, or NULL. */
static bool job_matches_step(const struct apply *a, const struct node *n, enum job_kind kind)
{
    const struct rolling *u = &a->s->rolling;

    if (n == NULL || a->e->id != u->op || rolling_table[u->step].job != kind) {
        return false;
    }
    if (u->outcome != STEP_OPEN || op_has_job(a->s, u->op)) {
        return false;
    }
    if (kind != JOB_CANARY && kind != JOB_DRILL_CHECK && kind != JOB_DRILL_DELETE && a->e->node != n->id) {
        return false;
    }
    return kind != JOB_HOST_REBOOT || n->booted <= u->step_index;
}

int rolling_apply_job_start(struct apply *a, enum job_kind kind)
{
    struct rolling *u = &a->s->rolling;
    struct node *n = host_being_updated(a->s);
    bool changes = kind == JOB_HOST_INSTALL || kind == JOB_HOST_REBOOT;
    char why[TEXT_SIZE];

    if (!job_matches_step(a, n, kind)) {
        return reject(a, RC_REFUSED, "the update is no longer at the step that this decision follows");
    }
    /* Check again, because the state might have changed since the job was decided (N8). */
    if (changes && rolling_host_is_unsafe_to_take_down(a->s, n, why)) {
        return reject(a, RC_REFUSED, "%.300s (N8)", why);
    }
    if (u->drill.on && drill_job_is_unsafe(a->s, n, kind, why)) {
        return reject(a, RC_REFUSED, "%.300s (N9)", why);
    }
    if (storage_gate_is_closed(a->s, why)) {
        return reject(a, RC_REFUSED, "%.370s (N10)", why);
    }
    if (state_add_job(a->s, a->index, kind) == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    drill_record_job_start(a, n, kind);
    n->update.changed = n->update.changed || changes;
    u->jobs++;
    rolling_restart_step_timer(a);
    return 0;
}

void rolling_handle_job_end(struct apply *a, const struct job *j, const char *failure)
{
    struct rolling *u = &a->s->rolling;
    const char *found = event_get(a->e, "update");

    if (rolling_running_op(a->s) == NULL || j->op != u->op) {
        return;
    }
    drill_record_job_end(a, j, failure);
    u->outcome = failure != NULL                                 ? STEP_FAILED
                 : found != NULL && strcmp(found, "none") == 0   ? STEP_NO_UPDATE
                 : found != NULL && strcmp(found, "reboot") == 0 ? STEP_NEEDS_REBOOT
                                                                 : STEP_DONE;
    text_copy(u->error, sizeof u->error, failure);
    rolling_restart_step_timer(a);
}

/* ---- timeouts (L2) ---- */

/* Whether the current step needs the update's timer to limit its wait. It does not while a job, drain or
 * wake-up is running, because those have their own deadlines. */
static bool step_needs_timer(const struct state *s)
{
    const struct rolling *u = &s->rolling;

    if (rolling_running_op(s) == NULL || (u->paused && !drill_must_continue(s)) || u->expired) {
        return false;
    }
    for (uint32_t id = 1; id <= NODES_MAX && u->step == ROLLING_CHECK; id++) {
        if (s->node[id].sleep.state == SLEEP_WAKING) {
            return false;
        }
    }
    return !op_has_job(s, u->op) && (u->step != ROLLING_DRAIN || u->outcome != STEP_OPEN);
}

uint32_t rolling_patience_ms(const struct rolling *u)
{
    return u->boot_ms < CHECK_WAIT_MS ? u->boot_ms : CHECK_WAIT_MS;
}

void rolling_list_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    const struct rolling *u = &s->rolling;
    uint32_t ms = u->step == ROLLING_SETTLE                                 ? u->settle_ms
                  : u->step == ROLLING_BLOCKED                              ? BLOCKED_MS
                  : u->step == ROLLING_INSTALL || u->step == ROLLING_REBOOT ? u->boot_ms
                                                                            : rolling_patience_ms(u);

    ms = u->drill.on ? drill_step_timer_ms(u, ms) : ms;
    ms = storage_gate_asks(s, state_node(s, u->node)) && ms < STORAGE_MS ? STORAGE_MS : ms;
    if (step_needs_timer(s)) {
        cb(ctx, &(struct deadline){DL_ROLLING, u->op, u->timer, ms});
    }
}

int apply_rolling_step_timeout(struct apply *a)
{
    struct rolling *u = &a->s->rolling;

    if (!step_needs_timer(a->s) || a->e->id != u->op || a->e->index != u->timer) {
        return reject(a, RC_REFUSED, "the timer is obsolete, because its operation no longer waits for it");
    }
    if (u->drill.pausing) {
        u->drill.pausing = false;
        u->drill.pauses++;
        rolling_restart_step_timer(a);
        return 0;
    }
    u->expired = true;
    return 0;
}
