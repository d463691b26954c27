#include "core/op/stop_wait.h"

#include <string.h>

#include "common/memory_time.h"
#include "core/room/room.h"
#include "core/shutdown/shutdown.h"

#define WAIT_MINUTES 30
#define ROUND_MS     (STOP_TIMEOUT_DEFAULT_MS - stop_force_ms(STOP_TIMEOUT_DEFAULT_MS))
#define ROUNDS       (WAIT_MINUTES * UINT64_C(60000) / ROUND_MS)

/* ---- deciding ---- */

/* A drain's deadline must leave time for a round, and for the ordinary stop after it. */
static bool drain_leaves_time(const struct state *s, uint32_t node)
{
    const struct op *drain = state_op(s, s->node[node].op);

    if (drain == NULL || drain->kind != OP_DRAIN) {
        return true;
    }
    if (drain->phase != DRAIN_HOST_STAYS) {
        return false;
    }
    return drain->by_ms == 0 || strcmp(drain->blocked, "shutdown") != 0 ||
           drain->by_ms - s->time_ms >= 2 * (int64_t)STOP_TIMEOUT_DEFAULT_MS;
}

bool stop_wait_applies(const struct state *s, const struct vm *vm, const struct op *o)
{
    if (s->level < STOP_WAIT_LEVEL || vm->set.stop_timeout_ms != STOP_TIMEOUT_DEFAULT_MS) {
        return false;
    }
    if ((o->flags & (EVF_FORCE | EVF_CHECK)) != 0 || room_owns_op(s, o)) {
        return false; /* forced, or a service is down until the VM has stopped */
    }
    if (shutdown_is_active(s)) { /* the hosts power off in any case */
        return s->shutdown.off_ms == 0 && !stop_wait_is_over(vm);
    }
    return drain_leaves_time(s, vm->claim[0].node);
}

bool stop_wait_is_over(const struct vm *vm)
{
    return vm->stop_wait.rounds >= ROUNDS;
}

bool stop_wait_left_vm_running(const struct vm *vm)
{
    return vm->wanted == WANT_STOPPED && stop_wait_is_over(vm);
}

static bool has_waited(const struct vm *vm, const struct op *o)
{
    return vm->stop_wait.op == o->id && vm->stop_wait.rounds > 0;
}

static void fail_after_wait(struct decide *d, const struct vm *vm, const struct op *o)
{
    char why[TEXT_SIZE];

    text_format(why, sizeof why,
                "the guest has not shut down within %d min, and was left running because it is still "
                "writing to its disks; if it powers off later, the VM %s; to power it off now: clusterctl vm "
                "stop --force %s",
                WAIT_MINUTES, vm->wanted == WANT_RUNNING ? "starts again" : "stays stopped", vm->name);
    decide_op_end(d, o, OPS_FAILED, why);
}

struct event *stop_wait_decide_shutdown(struct decide *d, const struct vm *vm, const struct op *o,
                                        uint32_t node, const char *why)
{
    bool waits = stop_wait_applies(d->s, vm, o);
    struct event *e;

    if (waits && has_waited(vm, o) && stop_wait_is_over(vm)) {
        fail_after_wait(d, vm, o);
        return NULL;
    }
    if (has_waited(vm, o)) {
        why = waits ? "the guest is still writing, so it gets more time to shut down"
                    : "the guest is still writing, but a time limit ends the wait for it";
    }
    e = decide_emit_job(d, vm, JOB_STOP, node, why);
    if (e != NULL) {
        e->flags = vm->stop.forced ? EVF_FORCE : waits ? EVF_PATIENT : 0;
    }
    return e;
}

bool stop_wait_describe(const struct state *s, const struct vm *vm, const struct op *o, char out[TEXT_SIZE])
{
    if (!has_waited(vm, o) || vm->claims == 0 || !stop_wait_applies(s, vm, o)) {
        return false;
    }
    text_format(out, TEXT_SIZE,
                "the guest is still writing to its disks, so it gets up to %d min to shut down; to power it "
                "off now: clusterctl vm stop --force %s",
                WAIT_MINUTES, vm->name);
    return true;
}

/* ---- applying ---- */

void stop_wait_record_job(struct vm *vm, const struct job *j)
{
    if (j->kind == JOB_START) {
        stop_wait_clear(vm);
    } else if (j->kind == JOB_STOP && (j->flags & EVF_PATIENT) != 0 && vm->stop_wait.op != j->op) {
        vm->stop_wait = (struct vm_stop_wait){.op = j->op};
    }
}

bool stop_wait_record_job_result(const struct apply *a, struct vm *vm, const struct job *j)
{
    if (j->kind != JOB_STOP || (j->flags & EVF_PATIENT) == 0 || event_get(a->e, "writing") == NULL ||
        event_get(a->e, "killed") != NULL) {
        return false;
    }
    vm->stop_wait.rounds += vm->stop_wait.op == j->op;
    return true;
}

bool stop_wait_expects_power_off(const struct vm *vm)
{
    return vm->stop_wait.op != 0;
}

void stop_wait_clear(struct vm *vm)
{
    vm->stop_wait = (struct vm_stop_wait){.op = 0};
}
