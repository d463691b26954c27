#include "core/guest/crash.h"

#include "core/age.h"
#include "core/guest/boot.h"
#include "core/op/op.h"

static uint32_t failures_in_event(const struct event *e)
{
    uint64_t count = event_get_u64(e, "count", 1);

    return count < UINT32_MAX ? (uint32_t)count : UINT32_MAX;
}

/* A guest that hangs again after a reset begins a new series, because it needs attention again. */
static bool continues_series(const struct apply *a, const struct vm_failure *last, bool unrecovered)
{
    if (last->time_ms == 0 || age_ms(a->s, a->e->time_ms, last->time_ms) > GUEST_FAILURE_SERIES_MS) {
        return false;
    }
    if (failures_in_event(a->e) == 0) { /* the next step after the same failure */
        return true;
    }
    return last->kind == a->e->num && last->unrecovered == unrecovered;
}

static bool failure_has_rebooted_guest(const struct event *e, const struct vm *vm)
{
    return guest_failure_outcome(e->num) == GUEST_RECOVERS && vm->claims != 0 &&
           e->index >= vm->failure.run_ended;
}

int apply_guest_failure(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);
    uint32_t count = failures_in_event(e);
    struct vm_failure *last;
    bool unrecovered;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (e->origin != e->node || e->num >= GUEST_FAILURES) {
        return reject(a, RC_BAD_INPUT, "the report on a failure of VM '%s' is invalid, and is ignored",
                      vm->name);
    }
    last = &vm->failure;
    /* A report can arrive after the guest has been restarted, which must not be reset again. */
    unrecovered = guest_failure_outcome(e->num) != GUEST_RECOVERS && e->index >= last->run_ended;
    if (!continues_series(a, last, unrecovered)) {
        last->count = 0;
    }
    last->count += count < UINT32_MAX - last->count ? count : UINT32_MAX - last->count;
    last->kind = (uint32_t)e->num;
    last->time_ms = e->time_ms;
    last->index = e->index;
    last->unrecovered = unrecovered;
    if (failure_has_rebooted_guest(e, vm) && vm->set.check[0] != '\0') {
        boot_record_reset(a, vm); /* the application must pass its check again */
    }
    return 0;
}

void guest_failure_record_job_result(const struct apply *a, struct vm *vm, const struct job *j)
{
    bool ends_run = j->kind == JOB_START || j->kind == JOB_STOP || j->kind == JOB_RESET;

    if (a->s->level >= GUEST_FAILURE_LEVEL && ends_run && a->e->num == 0) {
        vm->failure.unrecovered = false;
        vm->failure.run_ended = a->index;
    }
}

bool guest_failure_needs_reset(const struct vm *vm)
{
    return vm->failure.unrecovered && guest_failure_outcome(vm->failure.kind) == GUEST_NEEDS_RESET;
}

bool failed_guest_was_resumed(const struct vm *vm)
{
    if (!guest_failure_needs_reset(vm) || vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING) {
        return false;
    }
    /* A pause can be reported before the inventory that sees it. Only a later job proves that the VM runs. */
    return vm->failure.kind != GUEST_WATCHDOG_PAUSE || vm->changed > vm->failure.index;
}

bool guest_failure_is_new(const struct event *e, const struct vm *vm)
{
    return vm->failure.count > 0 && vm->failure.count == failures_in_event(e);
}

void guest_failure_describe_event(const struct event *e, const char *node_name, char *out, size_t size)
{
    char repeats[48] = "";

    if (failures_in_event(e) > 1) {
        text_format(repeats, sizeof repeats, " (the last of %u failures)", failures_in_event(e));
    }
    text_format(out, size, "VM '%s' on node '%s': %s%s", e->subject, node_name, guest_failure_text(e->num),
                repeats);
}
