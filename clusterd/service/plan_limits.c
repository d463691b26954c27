#include "service/plan_limits.h"

#include <string.h>

#include "common/units.h"
#include "core/core.h"
#include "core/guest/guest.h"
#include "core/op/move_time.h"

#define NOTICEABLE_PAUSE_MS 500
#define TIMEOUT_MAX_MIN     1440

static uint32_t longest_job_ms(const struct state *s, const struct vm *vm, const struct op *o, uint32_t node,
                               enum op_kind kind)
{
    uint32_t alone;

    if (kind == OP_QUICK) {
        return move_time_save_or_restore_ms(s, vm, node);
    }
    alone = move_time_live_ms(s, vm, node, o->limit);
    return vm->leaves.way == WAY_LIVE && vm->leaves.takes_ms > alone ? vm->leaves.takes_ms : alone;
}

static void warn_of_time_limit(const struct state *s, const struct vm *vm, const struct op *o, uint32_t ms,
                               struct plan_limits *out)
{
    const struct op *drain = state_op(s, o->parent);
    const char *unless = vm->pace.kib == 0 ? ", unless much of the memory is empty" : "";
    uint64_t minutes = (uint64_t)ms * 2 / 60000 + 1;

    if (drain != NULL && drain->kind == OP_DRAIN && drain->phase != DRAIN_HOST_STAYS && ms > HOST_DOWN_MS) {
        text_format(out->warning, TEXT_SIZE, "; the migration needs about %s, but a host shutdown allows %s%s",
                    duration_text(ms).text, duration_text(HOST_DOWN_MS).text, unless);
        text_format(out->hint, TEXT_SIZE, "drain the node before the shutdown: clusterctl node drain %s",
                    s->node[drain->node].name);
    } else if (ms > vm->set.migrate_timeout_ms) {
        text_format(out->warning, TEXT_SIZE,
                    "; the migration needs about %s and will exceed migrate_timeout_ms (%s)%s",
                    duration_text(ms).text, duration_text(vm->set.migrate_timeout_ms).text, unless);
        text_format(out->hint, TEXT_SIZE, "allow more time: clusterctl vm set %s migrate_timeout_ms=%umin",
                    vm->name, minutes < TIMEOUT_MAX_MIN ? (unsigned)minutes : TIMEOUT_MAX_MIN);
    }
}

struct plan_limits plan_limits_of_migration(const struct state *s, const struct vm *vm, uint32_t node,
                                            enum op_kind kind)
{
    const struct op *o = state_op(s, vm->op);
    uint32_t exit_ms = move_time_exit_ms(s, vm);
    struct plan_limits out = {"", ""};
    size_t len;

    if (o == NULL || (kind != OP_LIVE && kind != OP_QUICK)) {
        return out;
    }
    warn_of_time_limit(s, vm, o, longest_job_ms(s, vm, o, node, kind), &out);
    len = strlen(out.warning);
    if (exit_ms >= NOTICEABLE_PAUSE_MS && (kind == OP_QUICK || vm_must_arrive_paused(s, vm))) {
        text_format(out.warning + len, TEXT_SIZE - len,
                    "; the VM stays paused for about %s more, until its old QEMU has freed its memory (C4)",
                    duration_text(exit_ms).text);
    }
    return out;
}
