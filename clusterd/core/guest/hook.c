/* hook.c - records the calls of a VM's hook and their outcomes (G5). */
#include "core/guest/hook.h"

#include <string.h>

#include "core/vm/condition.h"

#define CAPTURE_MS 120000 /* for a backup to freeze the guest and capture its disks */

const char *hook_work_key(enum hook_work work)
{
    static const char *const keys[HOOK_WORKS] = {"migrate", "stop", "backup"};

    return work < HOOK_WORKS ? keys[work] : "";
}

const char *hook_call_key(const struct vm *vm)
{
    return vm->hook.step == HOOK_BEFORE ? "before" : vm->hook.step == HOOK_AFTER ? "after" : NULL;
}

bool hook_guest_is_callable(const struct vm *vm)
{
    return vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING && vm->condition == CONDITION_NORMAL &&
           !vm->stop.forced;
}

bool hook_is_active(const struct vm *vm)
{
    return vm->hook.step != HOOK_IDLE && !vm->hook.overdue && vm->claims != 0;
}

bool hook_owes_after(const struct vm *vm)
{
    return vm->hook.step >= HOOK_PREPARED && vm->hook.owes_after && (vm->claims != 0 || vm_is_saved(vm));
}

/* Returns the unfinished operation that the hook has been called for, or NULL. */
static struct op *served_op(const struct state *s, const struct vm *vm)
{
    return vm->hook.work != HOOK_BACKUP && vm->op == vm->hook.serves ? state_op(s, vm->op) : NULL;
}

static bool work_goes_on(const struct state *s, const struct vm *vm)
{
    return vm->hook.work == HOOK_BACKUP ? vm->hook.serves != 0 : served_op(s, vm) != NULL;
}

bool hook_before_is_awaited(const struct state *s, const struct vm *vm)
{
    const struct op *o = served_op(s, vm);

    return vm->hook.step == HOOK_BEFORE && (o != NULL ? o->hook == OP_HOOK_AWAITED : work_goes_on(s, vm));
}

/* ---- steps ---- */

static void enter_step(const struct apply *a, struct vm *vm, enum hook_step step)
{
    vm->hook.step = step;
    vm->hook.since = a->index;
    vm->hook.overdue = false;
}

static void begin_before(const struct apply *a, struct vm *vm, enum hook_work work)
{
    vm->hook.work = work;
    vm->hook.serves = a->e->id;
    vm->hook.session = a->s->node[vm->claim[0].node].session;
    vm->hook.failure[0] = '\0';
    text_copy(vm->hook.program, sizeof vm->hook.program, vm->set.hook);
    enter_step(a, vm, HOOK_BEFORE);
}

static void end_work(const struct apply *a, struct vm *vm)
{
    enter_step(a, vm, vm->hook.owes_after ? HOOK_AFTER : HOOK_IDLE);
}

static void record_failure(struct vm *vm, const char *reason)
{
    text_format(vm->hook.failure, sizeof vm->hook.failure, "the hook '%s %s' failed: %s", hook_call_key(vm),
                hook_work_key(vm->hook.work), reason);
}

static void end_before(const struct apply *a, struct vm *vm, enum hook_outcome outcome, const char *reason)
{
    struct op *o = served_op(a->s, vm);

    if (outcome != HOOK_PASSED && hook_before_is_awaited(a->s, vm)) {
        record_failure(vm, reason);
    }
    if (o != NULL && o->hook == OP_HOOK_AWAITED) {
        o->hook = outcome == HOOK_PASSED ? OP_HOOK_DONE : OP_HOOK_FAILED;
        text_copy(o->hook_failure, sizeof o->hook_failure, vm->hook.failure);
    }
    vm->hook.owes_after = outcome != HOOK_NOT_STARTED;
    if (work_goes_on(a->s, vm)) {
        enter_step(a, vm, HOOK_PREPARED);
    } else {
        end_work(a, vm);
    }
}

/* A call that may not have started stays due. The failure of `before` stays visible if `after` passes. */
static void end_after(const struct apply *a, struct vm *vm, enum hook_outcome outcome, const char *reason)
{
    if (outcome != HOOK_PASSED) {
        record_failure(vm, reason);
    } else if (vm->hook.overdue) {
        vm->hook.failure[0] = '\0';
    }
    if (outcome == HOOK_PASSED || outcome == HOOK_FAILED) {
        enter_step(a, vm, HOOK_IDLE);
        return;
    }
    vm->hook.overdue = true;
    hook_handle_new_settings(vm);
}

static void end_call(const struct apply *a, struct vm *vm, enum hook_outcome outcome, const char *reason)
{
    if (vm->hook.step == HOOK_BEFORE) {
        end_before(a, vm, outcome, reason);
    } else {
        end_after(a, vm, outcome, reason);
    }
}

/* ---- events ---- */

/* No `before` is called while an earlier `after` is overdue. */
static void describe_overdue_call(const struct vm *vm, char out[HOOK_FAILURE_SIZE])
{
    text_format(out, HOOK_FAILURE_SIZE, "the guest still awaits an earlier call, because %s",
                vm->hook.failure);
}

int apply_hook_call(struct apply *a)
{
    struct vm *vm = require_vm(a);
    struct op *o = vm != NULL && vm->op == a->e->id ? state_op(a->s, vm->op) : NULL;

    if (o == NULL || o->hook != OP_HOOK_NOT_CALLED || a->e->num >= HOOK_BACKUP || vm->set.hook[0] == '\0' ||
        vm->job != 0 || !hook_guest_is_callable(vm) || hook_is_active(vm)) {
        return reject(a, RC_REFUSED, "the hook of VM '%s' is not called, because the VM has changed since",
                      a->e->subject);
    }
    if (vm->hook.overdue) {
        o->hook = OP_HOOK_FAILED;
        describe_overdue_call(vm, o->hook_failure);
        return 0;
    }
    o->hook = OP_HOOK_AWAITED;
    begin_before(a, vm, (enum hook_work)a->e->num);
    return 0;
}

int apply_hook_result(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);

    if (vm == NULL || hook_call_key(vm) == NULL || e->id != vm->hook.since || e->origin != e->node ||
        e->num >= HOOK_OUTCOMES) {
        return reject(a, RC_REFUSED, "the result of the hook of VM '%s' is ignored, because it came too late",
                      e->subject);
    }
    end_call(a, vm, (enum hook_outcome)e->num, e->text != NULL ? e->text : NO_REASON(a->s));
    return 0;
}

static int end_backup(struct apply *a, struct vm *vm)
{
    if (vm->hook.work != HOOK_BACKUP || vm->hook.serves != a->e->id ||
        (vm->hook.step != HOOK_BEFORE && vm->hook.step != HOOK_PREPARED)) {
        return reject(a, RC_REFUSED, "the guest did not stay prepared until its disks were captured");
    }
    vm->hook.serves = 0;
    if (vm->hook.step == HOOK_PREPARED) {
        end_work(a, vm);
    }
    return 0;
}

int cmd_backup_hook(struct apply *a)
{
    struct vm *vm = require_vm(a);
    char why[HOOK_FAILURE_SIZE];

    if (vm == NULL) {
        return a->out->rc;
    }
    if (event_get(a->e, "captured") != NULL) {
        return end_backup(a, vm);
    }
    if (a->e->id == 0 || vm->set.hook[0] == '\0' || !hook_guest_is_callable(vm) || vm->op != 0 ||
        hook_is_active(vm)) {
        return reject(a, RC_BUSY, "the guest of VM '%s' cannot prepare for a backup during other work",
                      vm->name);
    }
    if (vm->hook.overdue) {
        describe_overdue_call(vm, why);
        return reject(a, RC_REFUSED, "%s", why);
    }
    begin_before(a, vm, HOOK_BACKUP);
    return 0;
}

/* ---- the timer ---- */

/* Every operation ends (L2), but a backup's process can die unnoticed. */
static bool needs_timer(const struct vm *vm)
{
    return hook_is_active(vm) && (vm->hook.step != HOOK_PREPARED || vm->hook.work == HOOK_BACKUP);
}

void hook_list_deadlines(const struct vm *vm, void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    const uint32_t ms =
        vm->hook.step == HOOK_PREPARED ? CAPTURE_MS : vm->set.hook_timeout_ms + HOOK_REPORT_MS;

    if (needs_timer(vm)) {
        cb(ctx, &(struct deadline){DL_HOOK, name_hash(vm->name), vm->hook.since, ms});
    }
}

static struct vm *find_vm_of_timer(const struct state *s, const struct event *e)
{
    unsigned n;
    struct vm *const *timed = state_subset(s, VMS_TIMED, &n);

    for (unsigned i = 0; i < n; i++) {
        if (needs_timer(timed[i]) && timed[i]->hook.since == e->index && name_hash(timed[i]->name) == e->id) {
            return timed[i];
        }
    }
    return NULL;
}

int apply_hook_timeout(struct apply *a)
{
    struct vm *vm = find_vm_of_timer(a->s, a->e);

    if (vm == NULL) {
        return reject(a, RC_REFUSED, "the timer is obsolete, because its operation no longer waits for it");
    }
    state_touch(a->s, vm);
    if (vm->hook.step == HOOK_PREPARED) {
        end_work(a, vm);
    } else {
        end_call(a, vm, HOOK_UNKNOWN, "no node has reported its result in time");
    }
    return 0;
}

/* ---- what else happens to the VM ---- */

void hook_record_job_start(const struct apply *a, struct vm *vm, enum job_kind kind)
{
    struct op *o = state_op(a->s, vm->op);
    const bool is_cleanup = kind == JOB_STOP && (a->e->flags & EVF_FORCE) != 0;

    /* Once the work has begun, it is too late to prepare for it or to refuse it. */
    if (o != NULL && hook_is_about_job(kind) && !is_cleanup &&
        (vm->set.hook[0] != '\0' || o->hook != OP_HOOK_NOT_CALLED)) {
        o->hook = OP_HOOK_DONE;
    }
    if (kind == JOB_START) {
        hook_record_boot(vm);
    }
}

void hook_handle_op_end(const struct apply *a, struct vm *vm, const struct op *o)
{
    if (o->state == OPS_FAILED && hook_refuses(a->s, vm, o)) {
        vm->hook.refused_ms = a->e->time_ms;
        vm->hook.refused_in = o->parent;
        if (o->kind == OP_STOP && o->parent == 0) {
            vm_set_wanted_running(vm); /* or the cluster would stop the VM without asking */
        }
    } else if (o->state == OPS_DONE) {
        vm->hook.refused_ms = 0;
    }
    if (vm->hook.step == HOOK_PREPARED && vm->hook.work != HOOK_BACKUP && vm->hook.serves == o->id) {
        end_work(a, vm);
    }
}

/* Removing the hook gives up an `after` that cannot be called. */
void hook_handle_new_settings(struct vm *vm)
{
    if (vm->hook.overdue && vm->set.hook[0] == '\0') {
        vm->hook = (struct vm_hook){.step = HOOK_IDLE};
    }
}

void hook_record_boot(struct vm *vm)
{
    vm->hook = (struct vm_hook){.step = HOOK_IDLE};
}

/* ---- texts ---- */

static void describe_result(const struct vm *vm, const struct event *e, char *out, size_t size)
{
    char call[32] = "";

    if (vm != NULL && vm->hook.since == e->id && hook_call_key(vm) != NULL) {
        text_format(call, sizeof call, " '%s %s'", hook_call_key(vm), hook_work_key(vm->hook.work));
    }
    text_format(out, size, "the hook%s of VM '%s' has %s%s", call, e->subject,
                e->num == HOOK_PASSED ? "passed" : "failed: ", e->text != NULL ? e->text : "");
}

bool hook_describe_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    if (e->kind == EV_HOOK_RESULT) {
        describe_result(state_vm(s, e->subject), e, out, size);
    } else if (e->kind == EV_CMD_BACKUP_HOOK && event_get(e, "captured") != NULL) {
        text_format(out, size, "the backup of VM '%s' no longer needs a prepared guest", e->subject);
    } else if (e->kind == EV_HOOK_CALL || e->kind == EV_CMD_BACKUP_HOOK) {
        text_format(out, size, "call the hook 'before %s' of VM '%s'",
                    hook_work_key(e->kind == EV_HOOK_CALL ? (enum hook_work)e->num : HOOK_BACKUP),
                    e->subject);
    } else {
        return false;
    }
    return true;
}
