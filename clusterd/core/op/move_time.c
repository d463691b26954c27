#include "core/op/move_time.h"

#include "common/memory_time.h"
#include "core/guest/guest.h"
#include "core/vm/xml_facts.h"

#define QUICK_MORE_MS 1000 /* overhead of a quick migration, beyond writing and reading the memory */

static uint64_t data_kib(const struct vm *vm)
{
    return vm->pace.kib != 0 ? vm->pace.kib : vm->memory_mib * 1024;
}

static uint32_t storage_ms(const struct vm *vm, uint32_t kib_s)
{
    uint64_t ms = data_kib(vm) * 1000 / (kib_s != 0 ? kib_s : GUESS_DISK_KIB_S) + vm->pace.scan_ms;

    return ms < FORECAST_NEVER / 4 ? (uint32_t)ms : FORECAST_NEVER / 4;
}

uint32_t move_time_save_or_restore_ms(const struct state *s, const struct vm *vm, uint32_t node)
{
    const struct pace *p = &state_measured(s, node)->pace;
    uint32_t writes = storage_ms(vm, p->save_kib_s), reads = storage_ms(vm, p->restore_kib_s);

    return writes > reads ? writes : reads;
}

uint32_t move_time_exit_ms(const struct state *s, const struct vm *vm)
{
    if (LEGACY_BELOW(s, 10) || vm->memory_mib < LARGE_VM_MIB) {
        return 0;
    }
    if (vm->pace.exit_ms != 0) {
        return vm->pace.exit_ms;
    }
    return (uint32_t)(vm->memory_mib * 1000 /
                      (xml_uses_small_pages(vm->xml) ? SMALL_PAGES_MIB_S : HUGE_PAGES_MIB_S));
}

void move_time_estimate(const struct state *s, const struct vm *vm, uint32_t node, bool saves_while_running,
                        struct leaving_vm *estimate)
{
    const struct pace *p = &state_measured(s, node)->pace;
    uint32_t exit_ms = move_time_exit_ms(s, vm);
    uint32_t quick_ms = QUICK_MORE_MS + exit_ms;

    estimate->kib = data_kib(vm);
    estimate->dirty_kib_s = vm->pace.dirty_kib_s;
    estimate->takes_ms[WAY_LIVE] =
        (p->begin_ms != 0 ? p->begin_ms : GUESS_BEGIN_MS) + vm->pace.scan_ms + exit_ms;
    estimate->still_ms[WAY_LIVE] = vm->pace.still_ms != 0 ? vm->pace.still_ms : GUESS_DOWNTIME_MS;
    if (exit_ms != 0 && vm_must_arrive_paused(s, vm)) {
        estimate->still_ms[WAY_LIVE] += exit_ms;
    }
    if (saves_while_running) { /* the target reads the memory while it is written */
        estimate->takes_ms[WAY_QUICK] = quick_ms + move_time_save_or_restore_ms(s, vm, node);
        estimate->still_ms[WAY_QUICK] = quick_ms;
    } else {
        estimate->takes_ms[WAY_QUICK] =
            quick_ms + storage_ms(vm, p->save_kib_s) + storage_ms(vm, p->restore_kib_s);
        estimate->still_ms[WAY_QUICK] = estimate->takes_ms[WAY_QUICK];
    }
    estimate->takes_ms[WAY_STOP] = estimate->still_ms[WAY_STOP] = GUESS_STOP_MS + exit_ms;
}

uint32_t move_time_live_ms(const struct state *s, const struct vm *vm, uint32_t node, uint64_t limit)
{
    struct leaving_vm estimate = {.way = WAY_LIVE};
    struct exit_capacity capacity = {.lanes = 1};

    pace_get_bandwidth(&state_measured(s, node)->pace, &capacity);
    if (limit != 0 && limit / 1024 < capacity.kib_s) {
        capacity.kib_s = (uint32_t)(limit / 1024);
    }
    move_time_estimate(s, vm, node, false, &estimate);
    return forecast_end_times(&estimate, 1, &capacity);
}
