#include "shell/vm/switches.h"

#define MIN_INTERVAL_MS 250
#define RETRY_MS        5000
#define TIMEOUT_MS      20000

void switches_request_check(struct switches *s)
{
    s->is_requested = s->runs->base->cfg.libvirt_run_dir != NULL;
}

/* The daemon's exit waits for all programs, so a failure is not retried then (N2). */
uint64_t switches_next_wakeup_ms(const struct switches *s)
{
    if (runs_any_with_purpose(s->runs, RUN_SWITCHES)) {
        return NEVER;
    }
    if (s->is_requested) {
        return s->begun_ms + MIN_INTERVAL_MS;
    }
    return s->has_failed && !s->runs->base->leaving ? s->begun_ms + RETRY_MS : NEVER;
}

void switches_check_if_due(struct switches *s)
{
    struct run_spec spec = {
        .agent = "VirtualMachine", .action = "switches", .timeout_ms = TIMEOUT_MS, .urgent = true};
    struct base *base = s->runs->base;
    struct params param = {0};
    struct run *r = base->now >= switches_next_wakeup_ms(s) ? run_new(s->runs, RUN_SWITCHES) : NULL;

    if (r == NULL) {
        return;
    }
    s->is_requested = false;
    s->begun_ms = base->now;
    params_put(&param, VM_PARAM(libvirt_run_dir), "%s", base->cfg.libvirt_run_dir);
    if (run_agent(s->runs, r, &spec, &param) != 0) {
        run_free(s->runs, r);
        s->has_failed = true;
    }
}

void switches_on_agent_done(struct switches *s, struct run *r, const struct run_result *res)
{
    bool has_failed = !r->cancelled && (!res->started || res->timed_out || res->code != 0);

    if (has_failed && !s->has_failed) {
        base_log(s->runs->base, LOG_L_WARNING,
                 "cannot mark the disk images that running VMs have left: %s (D19)", res->reason);
    }
    s->has_failed = has_failed;
    run_free(s->runs, r);
}
