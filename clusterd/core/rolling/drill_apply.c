/* drill_apply.c - applies the steps of a drill, adds and removes its canary, and measures the times (N9). */
#include "core/node/losses.h"
#include "core/rolling/drill.h"
#include "core/volume/default_volume.h"

#include <string.h>

static bool can_store_canary(const struct volume *v)
{
    return v != NULL && volume_has_files(v) && !volume_is_exclusive(v);
}

int drill_read_command(struct apply *a, struct drill *drill)
{
    const char *asked = event_get(a->e, "volume"), *name = asked != NULL ? asked : default_volume(a->s, 0);
    const struct volume *v = name != NULL ? state_volume(a->s, name) : NULL;

    v = asked == NULL && !can_store_canary(v) ? first_directory_volume(a->s) : v;
    if (!can_store_canary(v)) {
        (void)reject(a, RC_REFUSED, "the canary of a drill needs a volume of type directory");
        advise(a, "list the volumes: clusterctl volume list");
        return RC_REFUSED;
    }
    text_copy(drill->volume, sizeof drill->volume, v->name);
    return 0;
}

/* Returns at least 1, because 0 means "not measured", and the clocks of two coordinators may differ. */
static uint32_t elapsed_ms(const struct apply *a, int64_t since_ms)
{
    int64_t ms = a->e->time_ms - since_ms;

    return ms < 1 ? 1 : ms < INT32_MAX ? (uint32_t)ms : INT32_MAX;
}

/* ---- the canary ---- */

static void adopt_canary_op(const struct apply *a, struct op *o, uint32_t from, uint32_t to)
{
    o->parent = a->s->rolling.op;
    o->from = from;
    o->to = to;
    o->mode = o->kind == OP_LIVE ? MIG_LIVE : MIG_AUTO; /* no fallback to quick migration */
}

/* The event has the canary's definition, as EV_CMD_VM_ADD would. */
static int add_and_start_canary(struct apply *a, const struct node *n)
{
    const char *uuid = event_get(a->e, "uuid");
    struct vm *vm;

    if (!a->s->rolling.drill.has_disk || uuid == NULL || strcmp(uuid, DRILL_CANARY_UUID) != 0) {
        return reject(a, RC_REFUSED, "the drill has no canary that could take this step");
    }
    vm = cmd_vm_add(a) == 0 ? drill_canary(a->s) : NULL;
    if (vm == NULL || vm_begin_start_op(a, vm, n->id) != 0) {
        return a->out->rc;
    }
    adopt_canary_op(a, state_op(a->s, vm->op), 0, n->id);
    return 0;
}

static int migrate_canary(struct apply *a, enum op_kind kind, uint32_t from, uint32_t to)
{
    struct vm *vm = drill_canary(a->s);
    struct op *o;

    if (vm == NULL || vm->op != 0 || vm->job != 0 || vm->claims != 1 || vm->claim[0].node != from) {
        return reject(a, RC_REFUSED, "the drill has no canary that could take this step");
    }
    o = vm_begin_op(a, vm, kind);
    if (o == NULL) {
        return a->out->rc;
    }
    adopt_canary_op(a, o, from, to);
    return 0;
}

/* Keeps no record of its images, which would displace that of a real VM (D10). */
static int remove_canary(struct apply *a)
{
    struct vm *vm = drill_canary(a->s);

    if (vm != NULL && (vm->claims != 0 || vm->op != 0 || vm->job != 0)) {
        return reject(a, RC_REFUSED, "the drill has no canary that could take this step");
    }
    if (vm != NULL) {
        state_remove_vm(a->s, vm);
    }
    return 0;
}

static void record_longer(uint32_t *longest_ms, uint32_t ms)
{
    *longest_ms = ms > *longest_ms ? ms : *longest_ms;
}

bool drill_handle_canary_op_end(const struct apply *a, const struct op *o)
{
    struct rolling *u = &a->s->rolling;
    struct drill_times *times = &u->drill.times;
    const struct vm *vm = drill_canary(a->s);

    if (vm == NULL || vm->op != o->id) {
        return false;
    }
    if (o->id == u->step_index) {
        u->outcome = o->state == OPS_DONE ? STEP_DONE : STEP_FAILED;
        text_copy(u->error, sizeof u->error, o->error);
        rolling_restart_step_timer(a);
    }
    if (o->state == OPS_DONE && op_row(o->kind)->moves) {
        record_longer(o->kind == OP_LIVE ? &times->live_ms : &times->quick_ms, elapsed_ms(a, o->started_ms));
        record_longer(o->kind == OP_LIVE ? &times->live_downtime_ms : &times->quick_downtime_ms, o->stood_ms);
    }
    if (o->state == OPS_DONE && o->kind == OP_START && times->fence_ms != 0 && times->restart_ms == 0) {
        times->restart_ms = elapsed_ms(a, u->drill.event_ms);
    }
    return true;
}

/* ---- steps ---- */

static void begin_host(const struct apply *a)
{
    struct drill *drill = &a->s->rolling.drill;
    struct drill fresh = {.on = true, .began_ms = a->e->time_ms};

    text_copy(fresh.volume, sizeof fresh.volume, drill->volume);
    *drill = fresh;
}

static int record_pass(struct apply *a, struct node *n)
{
    const struct rolling *u = &a->s->rolling;

    if (u->step != ROLLING_SETTLE || u->drill.times.restart_ms == 0 || u->drill.failure[0] != '\0') {
        return reject(a, RC_REFUSED, "node '%s' has not passed the drill", n->name);
    }
    n->drill.passed_ms = a->e->time_ms;
    n->drill.times = u->drill.times;
    losses_clear_node_history(n); /* the crash says nothing about the host's stability */
    return 0;
}

static int apply_step_action(struct apply *a, struct node *n)
{
    struct rolling *u = &a->s->rolling;
    struct vm *canary = drill_canary(a->s);

    switch (a->e->num) {
    case DRILL_INSPECT:
        begin_host(a);
        return 0;
    case DRILL_START:
        return add_and_start_canary(a, n);
    case DRILL_LIVE_OUT:
    case DRILL_QUICK_OUT:
        return migrate_canary(a, a->e->num == DRILL_LIVE_OUT ? OP_LIVE : OP_QUICK, n->id, u->peer);
    case DRILL_LIVE_IN:
    case DRILL_QUICK_IN:
        return migrate_canary(a, a->e->num == DRILL_LIVE_IN ? OP_LIVE : OP_QUICK, u->peer, n->id);
    case DRILL_STOP:
        if (canary != NULL) {
            canary->wanted = WANT_STOPPED;
            vm_reset_failures(canary);
        }
        return 0;
    case DRILL_DELETE:
        return remove_canary(a);
    case ROLLING_SETTLE:
        u->drill.times.total_ms = elapsed_ms(a, u->drill.began_ms);
        return 0;
    case ROLLING_CHECK:
        return record_pass(a, n);
    default:
        return 0;
    }
}

int drill_enter_step(struct apply *a, struct node *n)
{
    struct drill *drill = &a->s->rolling.drill;
    const char *failure = event_get(a->e, "failure");

    if (apply_step_action(a, n) != 0) {
        return a->out->rc;
    }
    if (failure != NULL) {
        text_copy(drill->failure, sizeof drill->failure, failure);
    }
    drill->answers = drill->pauses = 0;
    drill->pausing = false;
    return 0;
}

/* ---- jobs, and the crash ---- */

void drill_record_job_start(const struct apply *a, struct node *n, enum job_kind kind)
{
    struct drill *drill = &a->s->rolling.drill;

    if (kind == JOB_DRILL_SHUTDOWN) {
        n->update.changed = true; /* it stays drained until it has passed the checks (N8) */
        n->drill.devices_in_doubt = true;
        drill->power = POWER_SHUT_DOWN;
    } else if (kind == JOB_DRILL_CREATE) {
        drill->has_disk = true;
    } else if (kind == JOB_DRILL_CRASH) {
        drill->event_ms = a->e->time_ms;
    }
}

void drill_record_job_end(const struct apply *a, const struct job *j, const char *failure)
{
    struct drill *drill = &a->s->rolling.drill;
    const char *type = event_get(a->e, "domain_type");

    if (j->kind == JOB_DRILL_INSPECT) {
        drill->kvm = type != NULL && strcmp(type, "kvm") == 0;
    } else if (j->kind == JOB_DRILL_DELETE && failure == NULL) {
        drill->has_disk = false;
    }
}

bool drill_record_expected_loss(const struct apply *a, const struct node *n)
{
    struct rolling *u = &a->s->rolling;

    if (drill_running_op(a->s) == NULL || u->node != n->id || u->step != DRILL_CRASH || u->jobs == 0 ||
        u->drill.times.detection_ms != 0) {
        return false;
    }
    u->drill.times.detection_ms = elapsed_ms(a, u->drill.event_ms);
    u->drill.event_ms = a->e->time_ms;
    return true;
}

void drill_record_fencing(const struct apply *a, const struct node *n)
{
    struct drill *drill = &a->s->rolling.drill;

    if (drill_running_op(a->s) != NULL && a->s->rolling.node == n->id && drill->times.detection_ms != 0 &&
        drill->times.fence_ms == 0) {
        drill->times.fence_ms = elapsed_ms(a, drill->event_ms);
        drill->event_ms = a->e->time_ms;
    }
}
