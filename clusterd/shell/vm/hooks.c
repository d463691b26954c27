#include "shell/vm/hooks.h"

#include <string.h>

#include "common/backoff.h"
#include "core/guest/hook.h"
#include "core/state_edit.h"
#include "shell/run/agent_output.h"

#define AGENT_SPARE_MS 8000 /* beyond the hook's timeout, so that the agent can report that itself */
#define RETRY_MS       5000
#define RETRY_MAX_MS   60000

static_assert(AGENT_SPARE_MS < HOOK_REPORT_MS, "the coordinator waits longer than the agent runs");

/* A call that this daemon has made. It is kept until the state has moved on, so that it is not made twice. */
struct call {
    uint64_t since;  /* vm->hook.since */
    struct run *run; /* NULL unless the agent is running */
    unsigned attempts;
    uint64_t retry_ms; /* or NEVER */
};

static bool is_due_here(const struct hooks *h, const struct vm *vm)
{
    return hook_call_key(vm) != NULL && hook_guest_is_callable(vm) && vm->job == 0 &&
           vm->claim[0].node == h->base->cfg.self;
}

static bool is_current(const struct call *call, const struct vm *vm)
{
    return vm != NULL && hook_call_key(vm) != NULL && vm->hook.since == call->since;
}

/* ---- outcomes ---- */

static void finish_attempt(struct hooks *h, struct call *call, const struct vm *vm, enum hook_outcome outcome,
                           const char *reason)
{
    const bool repeats = vm->hook.step == HOOK_AFTER && outcome != HOOK_PASSED && outcome != HOOK_FAILED;
    const struct event e = {.kind = EV_HOOK_RESULT, .id = call->since, .num = outcome};

    call->retry_ms = repeats ? h->base->now + backoff_ms(RETRY_MS, ++call->attempts, RETRY_MAX_MS) : NEVER;
    h->seen = 0;
    if (repeats && call->attempts > 1) {
        return; /* the cluster knows that already */
    }
    if (propose_event_about_subject(h->proposals, vm->name, &e, outcome != HOOK_PASSED ? reason : NULL) !=
        0) {
        base_fail_fatally(h->base, "cannot report to the cluster how the hook of VM '%s' has ended",
                          vm->name);
    }
}

static enum hook_outcome read_outcome(const struct run_result *res, char reason[HOOK_FAILURE_SIZE])
{
    char word[16];

    if (!output_find_value(res->output, RESULT_hook_failure, reason, HOOK_FAILURE_SIZE)) {
        text_copy(reason, HOOK_FAILURE_SIZE, res->reason);
    }
    if (!res->started) {
        return HOOK_NOT_STARTED;
    }
    if (output_find_value(res->output, RESULT_hook_outcome, word, sizeof word)) {
        for (enum hook_outcome outcome = 0; outcome < HOOK_OUTCOMES; outcome++) {
            if (strcmp(word, hook_outcome_key(outcome)) == 0) {
                return outcome;
            }
        }
    }
    return HOOK_UNKNOWN;
}

static void hooks_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct hooks *h = module;
    GHashTableIter all;
    gpointer uuid, value;

    for (g_hash_table_iter_init(&all, h->calls); g_hash_table_iter_next(&all, &uuid, &value);) {
        const struct vm *vm = state_vm_by_uuid(h->local->st, uuid);
        struct call *call = value;
        char reason[HOOK_FAILURE_SIZE];

        if (call->run != r) {
            continue;
        }
        call->run = NULL;
        if (is_current(call, vm) && !h->base->leaving) {
            finish_attempt(h, call, vm, read_outcome(res, reason), reason);
        }
    }
    h->seen = 0;
    run_free(h->runs, r);
}

/* ---- calls ---- */

/* The run names no VM, so neither the inventory nor the VM's next job waits for it. */
static void start_agent(struct hooks *h, struct call *call, const struct vm *vm)
{
    struct run_spec spec = {
        .agent = "VirtualMachine", .action = "hook", .timeout_ms = vm->set.hook_timeout_ms + AGENT_SPARE_MS};
    struct run *r = run_new(h->runs, RUN_HOOK);
    struct params param = {0};
    struct app_check setting;

    if (r == NULL) {
        return;
    }
    (void)app_check_parse_setting(vm->hook.program, &setting); /* `vm set` has checked it */
    params_put(&param, VM_PARAM(uuid), "%s", vm->uuid);
    params_put(&param, VM_PARAM(hook), "%s %s %s", setting.target, hook_call_key(vm),
               hook_work_key(vm->hook.work));
    params_put(&param, VM_PARAM(hook_ms), "%u", vm->set.hook_timeout_ms);
    if (run_agent(h->runs, r, &spec, &param) != 0) {
        run_free(h->runs, r);
        finish_attempt(h, call, vm, HOOK_NOT_STARTED, "the node cannot run its resource agent");
        return;
    }
    call->run = r;
    call->retry_ms = NEVER;
}

static void make_call(struct hooks *h, struct call *call, const struct vm *vm)
{
    if (vm->hook.step == HOOK_BEFORE && vm->hook.session != h->base->cfg.session) {
        finish_attempt(h, call, vm, HOOK_UNKNOWN, "clusterd was restarted, or the VM has left its node");
    } else if (vm->hook.step == HOOK_BEFORE && !hook_before_is_awaited(h->local->st, vm)) {
        finish_attempt(h, call, vm, HOOK_NOT_STARTED, "the call was no longer needed");
    } else {
        start_agent(h, call, vm);
    }
}

static struct call *find_or_add_call(struct hooks *h, const struct vm *vm)
{
    struct call *call;

    if (h->calls == NULL) {
        h->calls = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    }
    call = g_hash_table_lookup(h->calls, vm->uuid);
    if (call == NULL) {
        call = g_new0(struct call, 1);
        call->since = vm->hook.since;
        g_hash_table_insert(h->calls, g_strdup(vm->uuid), call);
    }
    return call;
}

/* An obsolete agent is ended first, so that a VM has at most one. */
static gboolean forget_call_if_obsolete(gpointer uuid, gpointer value, gpointer module)
{
    struct hooks *h = module;
    const struct call *call = value;

    if (is_current(call, state_vm_by_uuid(h->local->st, uuid))) {
        return false;
    }
    if (call->run != NULL && !call->run->cancelled) {
        run_cancel(h->runs, call->run);
    }
    return call->run == NULL;
}

static uint64_t hooks_next_wakeup_ms(const void *module)
{
    const struct hooks *h = module;

    return h->seen != h->local->applied ? 0 : h->next_ms;
}

static void make_due_calls(void *module)
{
    struct hooks *h = module;
    struct vm *const *timed;
    unsigned n;

    if (h->base->now < hooks_next_wakeup_ms(h)) {
        return;
    }
    h->seen = h->local->applied;
    h->next_ms = NEVER;
    if (h->calls != NULL) {
        g_hash_table_foreach_remove(h->calls, forget_call_if_obsolete, h);
    }
    timed = state_subset(h->local->st, VMS_TIMED, &n);
    for (unsigned i = 0; i < n; i++) {
        struct call *call = is_due_here(h, timed[i]) ? find_or_add_call(h, timed[i]) : NULL;

        if (call != NULL && call->retry_ms <= h->base->now) {
            make_call(h, call, timed[i]);
        }
        h->next_ms = call != NULL ? MIN(h->next_ms, call->retry_ms) : h->next_ms;
    }
}

static void hooks_fini(void *module)
{
    g_clear_pointer(&((struct hooks *)module)->calls, g_hash_table_unref);
}

const struct probe hooks_probe = {
    .purpose = RUN_HOOK,
    .consider = make_due_calls,
    .next_ms = hooks_next_wakeup_ms,
    .done = hooks_on_agent_done,
    .fini = hooks_fini,
};
