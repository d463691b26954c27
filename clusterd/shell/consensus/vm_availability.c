#include "shell/consensus/vm_availability.h"

#include "common/guest_failure.h"
#include "common/replica_lag.h"
#include "core/guest/boot.h"
#include "core/shutdown/shutdown.h"
#include "core/vm/condition.h"

static struct vm_verdict down(enum downtime_cause cause, const char *detail)
{
    return (struct vm_verdict){.state = downtime_cause_state(cause), .cause = cause, .detail = detail};
}

static struct vm_verdict in_state(enum availability_state state)
{
    return (struct vm_verdict){.state = state};
}

/* A live migration has measured its downtime. The wait for the target's first report does not add to it. */
static bool has_arrived_live(const struct state *s, const struct vm *vm, const struct claim *c)
{
    const struct op *o = c->arrived != 0 ? state_op(s, vm->op) : NULL;

    return o != NULL && o->kind == OP_LIVE && o->stood_ms != 0;
}

/* The copy of the VM that runs, or else one that has run. */
static const struct claim *find_serving_claim(const struct state *s, const struct vm *vm)
{
    const struct claim *found = NULL;

    for (const struct claim *c = vm->claim; c < vm->claim + vm->claims; c++) {
        if (c->obs == OBS_RUNNING || has_arrived_live(s, vm, c)) {
            return c;
        }
        found = c->ran && (found == NULL || c->node == vm->owner) ? c : found;
    }
    return found;
}

/* Whether the VM's job takes the guest down. Without a job, a VM whose operation waits still serves. */
static bool is_being_stopped(const struct state *s, const struct vm *vm)
{
    const struct job *j = state_job(s, vm->job);

    return j != NULL && (j->kind == JOB_STOP || j->kind == JOB_SAVE || j->kind == JOB_RESET);
}

static struct vm_verdict judge_interruption(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    if (shutdown_holds_starts(s) || vm->room.awaited_host != 0) {
        return down(DOWNTIME_SHUTDOWN, NULL);
    }
    if (o != NULL && o->kind != OP_START && (o->flags & EVF_LOSS) != 0) {
        return down(DOWNTIME_STORAGE, NULL);
    }
    if (vm->claims == 0 && (vm->told_down || (o == NULL && vm->error[0] != '\0'))) {
        return down(DOWNTIME_START, vm->error);
    }
    return down(o != NULL && (op_row(o->kind)->moves || o->kind == OP_STORAGE) ? DOWNTIME_MIGRATION
                                                                               : DOWNTIME_RESTART,
                NULL);
}

static struct vm_verdict judge_paused_vm(const struct state *s, const struct vm *vm)
{
    if (vm_is_halted(vm)) {
        return down(DOWNTIME_QUORUM, NULL);
    }
    if (vm->failure.unrecovered) {
        return down(DOWNTIME_CRASHED, guest_failure_text(vm->failure.kind));
    }
    if (vm->suspended || vm->wanted == WANT_PAUSED) {
        return down(DOWNTIME_SUSPENDED, NULL);
    }
    return vm->op != 0 && state_op(s, vm->op)->kind != OP_START ? judge_interruption(s, vm)
                                                                : down(DOWNTIME_PAUSED, NULL);
}

/* A check that has never passed is ignored, because it may be mistyped. */
static struct vm_verdict judge_application(const struct state *s, const struct vm *vm)
{
    const bool has_check = boot_check_is_awaited(vm);
    struct vm_verdict verdict;

    if (has_check && vm->check.state == CHECK_FAILED) {
        verdict = down(DOWNTIME_CHECK, vm->check.answer);
        verdict.detection_ms = ((int64_t)vm->set.check_failures - 1) * vm->set.check_interval_ms;
        return verdict;
    }
    if (vm->check.boot.in_progress && !vm_counts_as_ready(s, vm)) {
        return judge_interruption(s, vm);
    }
    if (has_check && vm->check.state == CHECK_UNKNOWN && vm->check.answer[0] != '\0') {
        return in_state(AVAILABILITY_UNKNOWN); /* the check does not pass, but has no result */
    }
    return in_state(AVAILABILITY_UP);
}

static struct vm_verdict judge_running_vm(const struct state *s, const struct vm *vm)
{
    struct vm_verdict verdict;

    if (vm_runs_without_storage(s, vm)) {
        return down(DOWNTIME_STORAGE, NULL);
    }
    if (vm->condition != CONDITION_NORMAL) {
        return down(vm_is_frozen(vm) ? DOWNTIME_FROZEN : DOWNTIME_SLEEPING, NULL);
    }
    if (vm->failure.unrecovered && guest_failure_outcome(vm->failure.kind) == GUEST_NEEDS_RESET) {
        return down(DOWNTIME_CRASHED, guest_failure_text(vm->failure.kind));
    }
    if (vm->guest == GUEST_HANGS) {
        verdict = down(DOWNTIME_HUNG, NULL);
        verdict.detection_ms = s->opt.guest_hang_ms;
        return verdict;
    }
    return judge_application(s, vm);
}

static bool node_reports(const struct state *s, const struct claim *c)
{
    const struct node *n = &s->node[c->node];

    if (n->state != NODE_ONLINE) {
        return n->state == NODE_JOINING && c->obs != OBS_UNKNOWN;
    }
    return !s->startup || node_has_come(s, n);
}

static struct vm_verdict judge(const struct state *s, const struct vm *vm, const struct claim *c)
{
    const bool is_meant_to_run = vm->wanted == WANT_RUNNING || vm->wanted == WANT_PAUSED;
    const bool is_lost = c != NULL && s->node[c->node].state == NODE_UNCLEAN;

    if (c == NULL || is_being_stopped(s, vm) || (is_lost && !is_meant_to_run)) {
        return is_meant_to_run && vm->abroad == ABROAD_NO
                   ? judge_interruption(s, vm)
                   : (struct vm_verdict){.state = AVAILABILITY_OFF, .cause = DOWNTIME_STOPPED};
    }
    if (is_lost) {
        return down(DOWNTIME_NODE, NULL);
    }
    if (!node_reports(s, c) || (c->obs == OBS_UNKNOWN && vm->unclear_looks != 0)) {
        return in_state(AVAILABILITY_UNKNOWN);
    }
    return c->obs == OBS_PAUSED ? judge_paused_vm(s, vm) : judge_running_vm(s, vm);
}

struct vm_verdict vm_availability_judge(const struct state *s, const struct vm *vm)
{
    const struct claim *c = find_serving_claim(s, vm);
    struct vm_verdict verdict = judge(s, vm, c);

    verdict.claim = c;
    return verdict;
}

int64_t vm_availability_backup_time(const struct vm *vm)
{
    int64_t newest_ms = vm->backup.done_ms;

    for (unsigned i = 0; i < vm->backup.results; i++) {
        newest_ms = MAX(newest_ms, vm->backup.result[i].point_ms);
    }
    return newest_ms;
}

struct copy_age vm_availability_replica_age(const struct state *s, const struct vm *vm)
{
    const struct vm_replica *r = vm->replica;
    struct copy_age age = {COPY_NONE, 0};

    if (r == NULL || r->health == REPLICA_NEW || r->taken_over) {
        return age;
    }
    age.ms = replica_lag_limit_ms(r->every_ms);
    if (r->health == REPLICA_OK || r->health == REPLICA_UNPROVEN) {
        age.trend = r->paused ? COPY_AGING : COPY_CURRENT;
        return age;
    }
    age.trend = r->health == REPLICA_BEHIND ? COPY_AGING : COPY_AGING_IF_ANY; /* it may be the first copy */
    age.ms += MAX(s->time_ms - r->since_ms, 0);
    return age;
}
