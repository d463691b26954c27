/* fallback.c - a failed live migration continues as a quick migration (REQ-Q3). */
#include "core/volume/lost_path.h"
#include "core/op/op.h"

#include <string.h>

/* Returns the name of the most specific setting or option that requests quick migration after a failed
 * live migration, or NULL. `dirties_too_fast` means that the guest dirties its memory too fast. */
static const char *setting_requesting_fallback(const struct state *s, const struct vm *vm,
                                               const struct op *parent, bool dirties_too_fast)
{
    if (!LEGACY_BELOW(s, 7) && parent != NULL && strcmp(parent->blocked, "quick") == 0) {
        return "--blocked quick";
    }
    if (dirties_too_fast && vm->set.on_busy == VM_BUSY_STAY) {
        return NULL;
    }
    if (dirties_too_fast && (vm->set.on_busy == VM_BUSY_QUICK || s->opt.on_busy == BUSY_QUICK)) {
        return "on_busy=quick";
    }
    return vm->set.on_live_failed == LIVE_FAILED_QUICK ? "on_live_failed=quick" : NULL;
}

/* Whether the parent operation rules out a fallback. A volume drain does, because it needs the live
 * migration to move the firmware state (D4). */
static bool parent_op_forbids_fallback(const struct op *parent)
{
    return parent->cancel || parent->kind == OP_VOLUME_DRAIN ||
           (parent->kind == OP_DRAIN && parent->phase == DRAIN_HOST_LATE);
}

const char *fallback_find_enabling_setting(const struct state *s, const struct vm *vm, const struct op *o,
                                           bool dirties_too_fast)
{
    const struct op *parent = state_op(s, o->parent);
    bool only_live =
        vm->set.migration != MIG_AUTO || o->mode == MIG_LIVE || (parent != NULL && parent->mode == MIG_LIVE);

    if (o->kind != OP_LIVE || o->cancel || only_live || (o->flags & EVF_LOSS) != 0 ||
        !vm_moves_saved(s, vm)) {
        return NULL;
    }
    if (!LEGACY_BELOW(s, 7) && ((parent != NULL && parent_op_forbids_fallback(parent)) ||
                                vm_find_volume_lost_on_node(s, vm, o->from) != NULL)) {
        return NULL;
    }
    return setting_requesting_fallback(s, vm, parent, dirties_too_fast);
}

static bool result_has_value(const struct event *result, const char *key, const char *value)
{
    const char *said = event_get(result, key);

    return said != NULL && strcmp(said, value) == 0;
}

/* Whether the agent confirms that the migration has failed. It is not enough that the VM still runs on the
 * source: if the agent died, libvirt might still complete the migration (C5, S6). */
static bool migration_certainly_failed(const struct event *result)
{
    return result->obs == OBS_RUNNING &&
           (result_has_value(result, "stayed", "yes") || result_has_value(result, "begun", "no") ||
            result_has_value(result, "switched", "no"));
}

bool fallback_try_quick_migration(struct apply *a, const struct vm *vm, const struct job *j,
                                  const char *error)
{
    struct op *o = state_op(a->s, j->op);
    bool busy = event_get(a->e, "busy") != NULL;
    const char *cause =
        o != NULL && o->id == vm->op ? fallback_find_enabling_setting(a->s, vm, o, busy) : NULL;

    if (cause == NULL || !(busy || migration_certainly_failed(a->e))) {
        return false;
    }
    o->kind = OP_QUICK; /* the save waits until the VM's claim on the target is released (S1) */
    o->to = o->to != 0 ? o->to : j->to;
    if (!LEGACY_BELOW(a->s, 7)) {
        text_format(o->why, sizeof o->why, "live migration failed, so quick migration is used (%s): %.300s",
                    cause, error);
    } else {
        text_format(o->why, sizeof o->why, "%s", error);
    }
    return true;
}
