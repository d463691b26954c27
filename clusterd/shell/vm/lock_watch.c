#include "shell/vm/lock_watch.h"

#include <string.h>

#include "common/cleanup.h"
#include "core/vm/lock_wait.h"
#include "shell/run/agent_output.h"

#define INTERVAL_MS 2000
#define TIMEOUT_MS  10000
#define LISTED_MAX  1024                                   /* paths that the agent accepts */
#define LIST_UUID   "c1a57e4d-10c4-4400-8000-000000000001" /* names the file with those paths */

/* Returns the next watched VM from position *at, or NULL. */
static const struct vm *next_watched_vm(const struct lock_watch *w, unsigned *at)
{
    unsigned count;
    struct vm *const *timed = state_subset(w->runs->local->st, VMS_TIMED, &count);

    while (*at < count) {
        const struct vm *vm = timed[(*at)++];

        if (vm_lock_is_watched_by(vm, w->runs->base->cfg.self) && vm->lock.disk[0] != '\0') {
            return vm;
        }
    }
    return NULL;
}

static uint64_t lock_watch_next_ms(const void *module)
{
    const struct lock_watch *w = module;
    unsigned at = 0;

    return next_watched_vm(w, &at) != NULL && !proposal_waits(w->proposals, EV_VM_UNLOCKED) ? w->next_ms
                                                                                            : NEVER;
}

static void test_locks_if_due(void *module)
{
    struct lock_watch *w = module;
    struct run_spec spec = {
        .agent = "VirtualMachine", .action = "test-locks", .timeout_ms = TIMEOUT_MS, .xml_uuid = LIST_UUID};
    CLEANUP(buf_fini) struct buf paths = BUF_INIT;
    struct params param = {0};
    const struct vm *vm;
    struct run *r;

    if (w->runs->base->now < lock_watch_next_ms(w)) {
        return;
    }
    w->next_ms = w->runs->base->now + INTERVAL_MS;
    for (unsigned at = 0, n = 0; n < LISTED_MAX && (vm = next_watched_vm(w, &at)) != NULL; n++) {
        buf_raw(&paths, vm->lock.disk, strlen(vm->lock.disk));
        buf_u8(&paths, '\n');
    }
    buf_u8(&paths, 0);
    spec.paths = (const char *)paths.data;
    r = paths.failed ? NULL : run_new(w->runs, RUN_LOCK_WATCH);
    if (r != NULL && run_agent(w->runs, r, &spec, &param) != 0) {
        run_free(w->runs, r);
    }
}

static bool is_reported_unlocked(const char *output, const char *disk)
{
    const char *line;
    size_t len;

    while ((line = output_next_line(&output, &len)) != NULL) {
        const char *path = line_value_for_key(line, &len, RESULT_unlocked);

        if (path != NULL && len == strlen(disk) && memcmp(path, disk, len) == 0) {
            return true;
        }
    }
    return false;
}

/* The output counts even after a timeout, because only some of the disks may be on hung storage. */
static void report_unlocked_vms(void *module, struct run *r, const struct run_result *res)
{
    struct lock_watch *w = module;
    const struct vm *vm;

    for (unsigned at = 0; res->started && !r->cancelled && (vm = next_watched_vm(w, &at)) != NULL;) {
        if (vm->changed <= r->index && is_reported_unlocked(res->output, vm->lock.disk)) {
            /* If the proposal fails, the next test repeats it. */
            (void)propose_event_about_subject(
                w->proposals, vm->name, &(struct event){.kind = EV_VM_UNLOCKED, .index = r->index}, NULL);
        }
    }
    run_free(w->runs, r);
}

const struct probe lock_watch_probe = {
    .purpose = RUN_LOCK_WATCH,
    .one_at_a_time = true,
    .consider = test_locks_if_due,
    .next_ms = lock_watch_next_ms,
    .done = report_unlocked_vms,
};
