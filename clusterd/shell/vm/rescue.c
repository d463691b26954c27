#include "shell/vm/rescue.h"

#include <sys/param.h>

#include "common/units.h"
#include "core/state_edit.h"
#include "core/vm/images.h"

#define SOON_MS  200
#define RETRY_MS 20000
/* After a failure, the pause is at least this many times as long as the attempt, to spare the storage. */
#define RETRY_FACTOR 3

/* A volume that is not online might be other storage than the VM's (D9). */
static bool can_be_rescued_here(const struct rescue *rs, const struct vm *vm)
{
    const struct state *s = rs->local->st;
    uint32_t self = rs->base->cfg.self;

    return vm->images.lost_on == self && vm_holds_last_copy_of_image(s, vm, NULL) &&
           (vm_nodes_with_volumes_online(s, vm) & NODE_BIT(self)) != 0;
}

static void start_rescue(struct rescue *rs, const struct vm *vm)
{
    /* The agent gives up a copy that makes no progress. */
    struct run_spec spec = {
        .agent = "host", .action = "rescue-disks", .request = vm->name, .timeout_ms = 7 * DAY_MS};
    struct run *r = run_new(rs->runs, RUN_RESCUE);
    struct params none = {0};

    if (r == NULL) {
        return;
    }
    text_copy(r->job.subject, sizeof r->job.subject, vm->name);
    if (run_program(rs->runs, r, &spec, &none) != 0) {
        run_free(rs->runs, r);
        rs->due_ms = rs->base->now + RETRY_MS;
    }
}

static void rescue_next_vm_if_due(void *module)
{
    struct rescue *rs = module;
    const struct vm *next = NULL;
    uint64_t next_ms = NEVER;
    struct vm *const *here;
    unsigned n;

    if (rs->base->now < rs->due_ms) {
        return;
    }
    here = state_on(rs->local->st, rs->base->cfg.self, &n);
    for (unsigned i = 0; i < n; i++) {
        const struct vm *vm = here[i];

        if (can_be_rescued_here(rs, vm) && noted_get_vm_value(&rs->retry_ms, vm->uuid) < next_ms) {
            next = vm;
            next_ms = noted_get_vm_value(&rs->retry_ms, vm->uuid);
        }
    }
    rs->due_ms = next_ms;
    if (next == NULL) {
        rs->retry_ms.vms = 0;
    } else if (next_ms <= rs->base->now) {
        start_rescue(rs, next);
    }
}

static uint64_t rescue_next_wakeup_ms(const void *module)
{
    const struct rescue *rs = module;

    return rs->due_ms;
}

static void rescue_on_event_applied(void *module, const struct event *e)
{
    struct rescue *rs = module;

    (void)e;
    rs->due_ms = MIN(rs->due_ms, rs->base->now + SOON_MS);
}

static void rescue_on_program_done(void *module, struct run *r, const struct run_result *res)
{
    struct rescue *rs = module;
    const struct vm *vm = state_vm(rs->local->st, r->job.subject);
    uint64_t now = rs->base->now, pause_ms = RETRY_MS;

    if (!res->started || res->timed_out || res->code != 0) {
        base_log(rs->base, LOG_L_ERROR, "the deleted disks of VM '%s' were not rescued: %s", r->job.subject,
                 res->reason);
        pause_ms = MAX(pause_ms, RETRY_FACTOR * (now - r->created_ms));
    }
    if (vm != NULL) {
        noted_set_vm_value(&rs->retry_ms, vm->uuid, now + pause_ms);
    }
    rs->due_ms = now;
    run_free(rs->runs, r);
}

static void rescue_fini(void *module)
{
    struct rescue *rs = module;

    noted_fini(&rs->retry_ms);
}

const struct probe rescue_probe = {
    .purpose = RUN_RESCUE,
    .one_at_a_time = true,
    .consider = rescue_next_vm_if_due,
    .next_ms = rescue_next_wakeup_ms,
    .applied = rescue_on_event_applied,
    .done = rescue_on_program_done,
    .fini = rescue_fini,
};
