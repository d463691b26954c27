#include "core/guest/boot.h"

#include <sys/param.h>

#include "core/age.h"

#define BOOT_MAX_MS 3600000 /* a VM that takes longer was probably repaired, so its time predicts nothing */

/* ---- whether a VM is ready ---- */

/* A VM that is being stopped does not count, because a drain might restart it elsewhere. */
static bool keeps_running(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    if (o != NULL && o->kind == OP_STOP) {
        return false;
    }
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].obs == OBS_RUNNING) {
            return true;
        }
    }
    return false;
}

static bool has_check(const struct vm *vm)
{
    return vm->set.check[0] != '\0';
}

static bool agent_is_awaited(const struct vm *vm)
{
    return vm->has_agent && vm->guest == GUEST_UNKNOWN;
}

bool boot_check_has_passed(const struct vm *vm)
{
    const struct vm_boot *boot = &vm->check.boot;

    /* Below READY_LEVEL, only passed_at is recorded. */
    return boot->check_passed || (!boot->in_progress && vm->check.passed_at != 0);
}

bool boot_check_is_awaited(const struct vm *vm)
{
    return vm->check.boot.check_proven;
}

bool boot_needs_check_report(const struct state *s, const struct vm *vm)
{
    return s->level >= READY_LEVEL && !vm->check.boot.check_passed;
}

bool vm_is_ready(const struct state *s, const struct vm *vm)
{
    return keeps_running(s, vm) && (has_check(vm) ? boot_check_has_passed(vm) : !agent_is_awaited(vm));
}

bool vm_counts_as_ready(const struct state *s, const struct vm *vm)
{
    return boot_check_is_awaited(vm) ? vm_is_ready(s, vm) : keeps_running(s, vm) && !agent_is_awaited(vm);
}

const char *boot_describe_condition(const struct vm *vm, bool awaited_only)
{
    if (awaited_only ? boot_check_is_awaited(vm) : has_check(vm)) {
        return "its application check has passed";
    }
    return vm->has_agent ? "its guest agent responds" : NULL;
}

/* ---- how long a boot takes ---- */

/* After a crash, the guest repairs its file systems and databases, beside other booting guests and with a
 * cold cache. So a faster boot since then predicts nothing, but a slower one does. */
struct boot_estimate boot_estimate_after_crash(const struct vm *vm)
{
    const struct vm_boot *boot = &vm->check.boot;

    if (!has_check(vm) && !vm->has_agent) {
        return (struct boot_estimate){.basis = BOOT_NOT_OBSERVABLE};
    }
    if (boot->took_ms == 0) {
        return (struct boot_estimate){.basis = BOOT_NOT_MEASURED};
    }
    return (struct boot_estimate){boot->crash_took_ms != 0 ? BOOT_MEASURED_AFTER_CRASH : BOOT_MEASURED,
                                  MAX(boot->took_ms, boot->crash_took_ms)};
}

/* ---- recording a boot ---- */

static void begin_boot(const struct apply *a, struct vm *vm, int64_t started_ms)
{
    if (a->s->level >= READY_LEVEL) {
        vm->check.boot.in_progress = true;
        vm->check.boot.check_passed = false;
        vm->check.boot.started_ms = started_ms;
    }
}

void boot_record_start(const struct apply *a, struct vm *vm)
{
    begin_boot(a, vm, a->e->time_ms);
}

void boot_record_reset(const struct apply *a, struct vm *vm)
{
    begin_boot(a, vm, 0);
}

void boot_record_progress(const struct apply *a, struct vm *vm)
{
    struct vm_boot *boot = &vm->check.boot;
    int64_t took_ms;

    if ((!boot->in_progress && !boot->node_lost) || !vm_is_ready(a->s, vm)) {
        return;
    }
    took_ms = age_ms(a->s, a->e->time_ms, boot->started_ms);
    if (boot->started_ms != 0 && took_ms <= BOOT_MAX_MS) {
        boot->took_ms = took_ms > 0 ? (uint32_t)took_ms : 1;
        boot->crash_took_ms = boot->node_lost ? boot->took_ms : boot->crash_took_ms;
    }
    boot->in_progress = boot->node_lost = false;
    boot->started_ms = 0;
}

void boot_record_passed_check(const struct apply *a, struct vm *vm)
{
    if (!boot_needs_check_report(a->s, vm)) {
        return;
    }
    vm->check.boot.check_passed = vm->check.boot.check_proven = true;
    a->s->room++; /* reconsider the VMs that wait for this one */
    boot_record_progress(a, vm);
}

void boot_record_first_agent_reply(struct vm *vm)
{
    if (!has_check(vm)) { /* so far, a boot has ended when QEMU ran */
        vm->check.boot.took_ms = vm->check.boot.crash_took_ms = 0;
    }
}

void boot_record_node_loss(const struct apply *a, struct vm *vm)
{
    vm->check.boot.node_lost = a->s->level >= READY_LEVEL;
}

void boot_record_exit(struct vm *vm)
{
    vm->check.boot.started_ms = 0;
    if (!vm_is_saved(vm)) {
        vm->check.boot.in_progress = vm->check.boot.check_passed = false;
    }
}
