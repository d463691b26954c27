#include "service/plan_limits.h"

#include <string.h>

#include "common/carrier.h"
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
        text_format(out->warning, TEXT_SIZE,
                    "; the migration needs about %s, but a host shutdown allows %s%s", duration_text(ms).text,
                    duration_text(HOST_DOWN_MS).text, unless);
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

static void warn_of_exit_time(const struct state *s, const struct vm *vm, enum op_kind kind,
                              struct plan_limits *out)
{
    uint32_t ms = move_time_exit_ms(s, vm);
    size_t len = strlen(out->warning);

    if (ms >= NOTICEABLE_PAUSE_MS && (kind == OP_QUICK || vm_must_arrive_paused(s, vm))) {
        text_format(out->warning + len, TEXT_SIZE - len,
                    "; the VM stays paused for about %s more, until its old QEMU has freed its memory (C4)",
                    duration_text(ms).text);
    }
}

static void warn_of_stp_delay(const struct state *s, const struct vm *vm, uint32_t to,
                              struct plan_limits *out)
{
    const char *network = vm_find_network_with_stp_delay(s, vm, to);
    size_t len = strlen(out->warning);
    char name[TEXT_SIZE];

    if (network == NULL) {
        return;
    }
    uplinks_format_list(network, name);
    text_format(out->warning + len, TEXT_SIZE - len,
                "; %s runs STP on node '%s', so the guest is unreachable for %s", name, s->node[to].name,
                duration_text(s->node[to].uplinks.delay_ms).text);
    len = strlen(out->hint);
    text_format(out->hint + len, TEXT_SIZE - len, "%son node '%s', " CARRIER_STP_HINT, len > 0 ? "; " : "",
                s->node[to].name);
}

struct plan_limits plan_limits_of_migration(const struct state *s, const struct vm *vm,
                                            const struct event *job, enum op_kind kind)
{
    const struct op *o = state_op(s, vm->op);
    struct plan_limits out = {"", ""};

    if (o != NULL && (kind == OP_LIVE || kind == OP_QUICK)) {
        warn_of_time_limit(s, vm, o, longest_job_ms(s, vm, o, job->node, kind), &out);
        warn_of_exit_time(s, vm, kind, &out);
    }
    warn_of_stp_delay(s, vm, job->to, &out);
    return out;
}
