#include "shell/vm/app_checks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/guest_failure.h"
#include "core/guest/guest.h"
#include "core/guest/boot.h"
#include "core/guest/hook.h"
#include "core/state_edit.h"
#include "shell/run/agent_output.h"

#define PROBED_MAX 64    /* maximum VMs per run of the agent */
#define RUN_MS     90000 /* the agent's timeout; it probes 16 VMs at a time */
#define SOON_MS    1000
#define AWAITED_MS 2000 /* check interval while other members of a guest cluster wait for this VM */

/* Boot probes cost a node at most two runs of the agent per second, however many VMs boot. */
#define BOOT_PROBED_MAX 16
#define BOOT_AWAITED_MS 500  /* interval for a VM that others start after */
#define BOOT_OTHER_MS   2000 /* interval for any other VM */
#define BOOT_PROBES_MS  600000

static void app_checks_fini(void *module)
{
    free(((struct app_checks *)module)->vm);
}

/* ---- selecting VMs ---- */

static bool needs_app_check(const struct app_checks *c, const struct vm *vm)
{
    return vm != NULL && vm->set.check[0] != '\0' && vm->claims == 1 &&
           vm->claim[0].node == c->base->cfg.self && vm->claim[0].obs == OBS_RUNNING && vm->job == 0;
}

static struct checked_vm *find_checked_vm(const struct app_checks *c, const char *uuid)
{
    for (unsigned i = 0; i < c->n; i++) {
        if (strcmp(c->vm[i].uuid, uuid) == 0) {
            return &c->vm[i];
        }
    }
    return NULL;
}

static void begin_check_grace_period(const struct app_checks *c, struct checked_vm *v, const struct vm *vm)
{
    v->changed = vm->changed;
    v->grace_ms = c->base->now + vm->set.check_grace_ms;
    v->failures = 0;
}

static void begin_boot_probes(const struct app_checks *c, struct checked_vm *v)
{
    v->probing = ROUND_NONE; /* an awaited result may describe the previous boot */
    v->boot_probes_end_ms = c->base->now + MAX(BOOT_PROBES_MS, c->local->st->opt.start_after_timeout_ms);
}

/* Adds or updates the record that tracks the VM's application check. If memory runs out, the VM is not
 * checked. */
static void track_app_check_of_vm(struct app_checks *c, const struct vm *vm)
{
    struct checked_vm *v = find_checked_vm(c, vm->uuid), *more;
    uint64_t check = name_hash(vm->set.check);

    if (v == NULL && (more = realloc(c->vm, (c->n + 1) * sizeof *more)) != NULL) {
        c->vm = more;
        v = &more[c->n++];
        v->claim = 0;
    }
    if (v != NULL && (v->claim != vm->claim[0].index || v->check != check)) {
        *v = (struct checked_vm){.claim = vm->claim[0].index, .check = check};
        memcpy(v->uuid, vm->uuid, sizeof v->uuid);
    }
    if (v != NULL && (v->changed != vm->changed || v->grace_ms == 0)) {
        begin_check_grace_period(c, v, vm); /* the VM was started, migrated, reset or paused */
        begin_boot_probes(c, v);
    }
}

static void refresh_checked_vm_list(struct app_checks *c)
{
    unsigned n;
    struct vm *const *here = state_on(c->local->st, c->base->cfg.self, &n);

    for (unsigned i = c->n; i-- > 0;) {
        if (!needs_app_check(c, state_vm_by_uuid(c->local->st, c->vm[i].uuid))) {
            c->vm[i] = c->vm[--c->n];
        }
    }
    for (unsigned i = 0; i < n; i++) {
        if (needs_app_check(c, here[i])) {
            track_app_check_of_vm(c, here[i]);
        }
    }
}

/* ---- probing ---- */

static uint64_t app_check_interval_ms(const struct vm *vm)
{
    bool awaited = vm->turn.index != 0 && !vm->turn.overdue && vm->check.index < vm->changed;

    return awaited && vm->set.check_interval_ms > AWAITED_MS ? AWAITED_MS : vm->set.check_interval_ms;
}

static const struct vm *checked_vm_state(const struct app_checks *c, const struct checked_vm *v)
{
    return state_vm_by_uuid(c->local->st, v->uuid);
}

static uint64_t boot_probe_interval_ms(const struct vm *vm)
{
    return vm->dependents_depth > 0 ? BOOT_AWAITED_MS : BOOT_OTHER_MS;
}

static uint64_t probe_interval_ms(const struct vm *vm, enum check_round round)
{
    return round == ROUND_BOOT ? boot_probe_interval_ms(vm) : app_check_interval_ms(vm);
}

static uint64_t probe_due_ms(const struct app_checks *c, const struct checked_vm *v, enum check_round round)
{
    const struct vm *vm = checked_vm_state(c, v);
    const bool boots = vm->check.boot.in_progress && c->base->now < v->boot_probes_end_ms;
    uint64_t last_ms = v->probed_ms;

    if (v->probing != ROUND_NONE || (round == ROUND_BOOT && !boots)) {
        return NEVER;
    }
    if (round == ROUND_BOOT) {
        last_ms = MAX(last_ms, v->boot_probed_ms);
    } else if (boots && c->base->now < v->grace_ms) {
        /* While failures do not count, boot probes replace the regular ones, which may take much longer. */
        last_ms = MAX(last_ms, MAX(v->boot_probed_ms, v->grace_ms - vm->set.check_grace_ms));
    }
    return last_ms != 0 ? last_ms + probe_interval_ms(vm, round) : 0;
}

/* Orders the boot probes: awaited VMs come first, and then those that have waited longest. */
static uint64_t boot_probe_rank(const struct app_checks *c, const struct checked_vm *v)
{
    return v->boot_probed_ms + (checked_vm_state(c, v)->dependents_depth > 0 ? 0 : BOOT_PROBES_MS);
}

/* VMs that are nearly due are included, so that one agent run serves many. */
static struct checked_vm *next_vm_to_probe(const struct app_checks *c, enum check_round round)
{
    struct checked_vm *best = NULL;

    for (struct checked_vm *v = c->vm; v < c->vm + c->n; v++) {
        if (probe_due_ms(c, v, round) > c->base->now + probe_interval_ms(checked_vm_state(c, v), round) / 4) {
            continue;
        }
        if (round == ROUND_REGULAR) {
            return v;
        }
        best = best == NULL || boot_probe_rank(c, v) < boot_probe_rank(c, best) ? v : best;
    }
    return best;
}

static void mark_as_probed(const struct app_checks *c, struct checked_vm *v, enum check_round round)
{
    v->probing = round;
    v->stopping = false;
    if (round == ROUND_BOOT) {
        v->boot_probed_ms = c->base->now;
    } else {
        v->probed_ms = c->base->now;
        v->storage_worked = v->failures > 0 && v->doubted == 0;
    }
}

static void end_round(struct app_checks *c, enum check_round round, struct run *r)
{
    for (struct checked_vm *v = c->vm; v < c->vm + c->n; v++) {
        v->probing = v->probing == round ? ROUND_NONE : v->probing;
    }
    c->round[round].run = NULL;
    run_free(c->runs, r);
}

static void start_round(struct app_checks *c, enum check_round round)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "checks", .timeout_ms = RUN_MS};
    char list[EVENT_VALUE_MAX + 1] = ""; /* a longer agent parameter would be truncated */
    const unsigned most = round == ROUND_BOOT ? BOOT_PROBED_MAX : PROBED_MAX;
    struct run *r = run_new(c->runs, RUN_APP_CHECKS);
    struct params param = {0};
    struct checked_vm *v;
    size_t len = 0;

    c->round[round].earliest_ms = c->base->now + (round == ROUND_BOOT ? BOOT_AWAITED_MS : SOON_MS);
    if (r == NULL) {
        return;
    }
    for (unsigned probed = 0; probed < most && (v = next_vm_to_probe(c, round)) != NULL; probed++) {
        const char *check = checked_vm_state(c, v)->set.check;

        if (len + strlen(v->uuid) + strlen(check) + 2 >= sizeof list) {
            break;
        }
        len += (size_t)snprintf(list + len, sizeof list - len, "%s %s\n", v->uuid, check);
        mark_as_probed(c, v, round);
    }
    r->index = c->local->applied;
    c->round[round].run = r;
    params_put(&param, VM_PARAM(checks), "%s", list);
    if (round == ROUND_BOOT) {
        params_put(&param, VM_PARAM(booting), "1");
    }
    if (run_agent(c->runs, r, &spec, &param) != 0) {
        end_round(c, round, r);
    }
}

static uint64_t round_due_ms(const struct app_checks *c, enum check_round round)
{
    uint64_t due = NEVER;

    for (unsigned i = 0; i < c->n && c->round[round].run == NULL; i++) {
        due = MIN(due, probe_due_ms(c, &c->vm[i], round));
    }
    return MAX(due, c->round[round].earliest_ms);
}

static void app_checks_run_if_due(void *module)
{
    struct app_checks *c = module;

    if (c->base->now < c->next_ms) {
        return;
    }
    refresh_checked_vm_list(c);
    for (enum check_round round = ROUND_REGULAR; round < CHECK_ROUNDS; round++) {
        if (round_due_ms(c, round) <= c->base->now) {
            start_round(c, round);
        }
    }
    c->next_ms = MIN(round_due_ms(c, ROUND_BOOT), round_due_ms(c, ROUND_REGULAR));
}

static uint64_t app_checks_next_wakeup_ms(const void *module)
{
    return ((const struct app_checks *)module)->next_ms;
}

static void app_checks_on_event_applied(void *module, const struct event *e)
{
    struct app_checks *c = module;
    bool may_add = e->kind == EV_JOB_RESULT || e->kind == EV_INVENTORY || e->kind == EV_DEADLINE ||
                   e->kind == EV_OP_END || e->kind == EV_CMD_VM_SET || e->kind == EV_CMD_VM_EDIT ||
                   e->kind == EV_GUEST_FAILURE ||
                   (e->kind == EV_VM_CHECK && event_get(e, "rebooted") != NULL);

    if (may_add && c->next_ms > c->base->now + SOON_MS) {
        c->next_ms = c->base->now + SOON_MS;
    }
}

/* ---- results ---- */

void app_checks_mark_volume_healthy(struct app_checks *c, const char *volume)
{
    for (unsigned i = 0; i < c->n; i++) {
        struct checked_vm *v = &c->vm[i];
        const struct vm *vm = v->doubted != 0 ? state_vm_by_uuid(c->local->st, v->uuid) : NULL;

        for (unsigned k = 0; vm != NULL && k < vm->disks; k++) {
            const struct volume *on = vm_volume(c->local->st, vm->disk[k]);

            v->doubted &= on == NULL || strcmp(on->name, volume) == 0 ? ~(UINT64_C(1) << k) : UINT64_MAX;
        }
    }
}

static bool is_recorded(const struct state *s, const struct vm *vm, enum check_state state,
                        const char *check_output)
{
    if (state != vm->check.state || (state == CHECK_PASSED && boot_needs_check_report(s, vm))) {
        return false;
    }
    return state == CHECK_UNKNOWN ? strcmp(check_output, vm->check.answer) == 0
                                  : vm->check.index > vm->changed;
}

/* Takes ownership of `e`, which has the result. If this fails, the next probe reports again. */
static void propose_check_event(struct app_checks *c, const struct vm *vm, struct event *e, const char *text)
{
    e->node = c->base->cfg.self;
    memcpy(e->subject, vm->name, sizeof e->subject);
    if (event_put(e, "check", vm->set.check) == 0 && event_set_text(e, text) == 0) {
        (void)propose_event(c->proposals, e, 0);
    }
    event_fini(e);
}

static void report_check_state(struct app_checks *c, const struct checked_vm *v, const struct vm *vm,
                               enum check_state state, const char *check_output)
{
    struct event e;

    if (is_recorded(c->local->st, vm, state, check_output)) {
        return;
    }
    event_init(&e, EV_VM_CHECK);
    e.index = c->round[v->probing].run->index;
    e.num = state;
    propose_check_event(c, vm, &e, check_output);
}

/* This begins no grace period, so a guest that keeps rebooting is still found to have failed. */
void app_checks_handle_reboot_line(struct app_checks *c, const char *line)
{
    char uuid[40];
    struct checked_vm *v =
        sscanf(line, GUEST_REBOOT_PREFIX "%39s", uuid) == 1 ? find_checked_vm(c, uuid) : NULL;
    const struct vm *vm = v != NULL ? checked_vm_state(c, v) : NULL;
    struct event e;

    if (!needs_app_check(c, vm) || !vm->check.boot.check_passed) {
        return;
    }
    v->rebooted = true;
    begin_boot_probes(c, v);
    event_init(&e, EV_VM_CHECK);
    e.index = c->local->applied;
    e.num = CHECK_UNKNOWN;
    base_add_event_field(c->base, &e, "rebooted", "1");
    propose_check_event(c, vm, &e, "the guest has rebooted");
}

static void handle_failed_app_check(struct app_checks *c, struct checked_vm *v, const struct vm *vm,
                                    const char *check_output)
{
    const char *fault = app_check_find_host_fault(c->local->st, vm);

    if (fault != NULL || vm->op != 0 || hook_is_active(vm)) {
        begin_check_grace_period(c, v, vm); /* the guest needs time to recover from the fault or operation */
        report_check_state(c, v, vm, CHECK_UNKNOWN,
                           fault != NULL ? fault : "an operation on the VM is in progress");
        return;
    }
    /* After a start, the agent has seen the previous boot end. */
    if (v->stopping && (v->rebooted || boot_check_has_passed(vm))) {
        v->failures = 0;
        report_check_state(c, v, vm, CHECK_UNKNOWN, "the guest seems to be shutting down or rebooting");
        return;
    }
    if (v->probed_ms < v->grace_ms) {
        if (vm->check.state == CHECK_PASSED) { /* that is outdated, although the failure does not count */
            report_check_state(c, v, vm, CHECK_UNKNOWN,
                               "it does not pass, but check_grace_ms has not expired");
        }
        return;
    }
    if (v->failures++ == 0) {
        v->doubted = vm->disks < 64 ? (UINT64_C(1) << vm->disks) - 1 : UINT64_MAX;
    }
    /* The failure might be caused by a hung volume, which counts as lost only once its own check has timed
     * out. So check the VM's volumes now (G3). */
    if (v->doubted != 0) {
        volumes_check_for_vm(c->volumes, vm);
    }
    if (v->failures >= vm->set.check_failures && v->storage_worked) {
        report_check_state(c, v, vm, CHECK_FAILED, check_output);
    }
}

static void handle_app_check_result_line(struct app_checks *c, enum check_round round, const char *line)
{
    char uuid[40], word[16], answer[sizeof((struct vm *)0)->check.answer] = "";
    struct checked_vm *v =
        sscanf(line, "check %39s %15s %159[ -~]", uuid, word, answer) >= 2 ? find_checked_vm(c, uuid) : NULL;
    const struct vm *vm = v != NULL && v->probing == round ? state_vm_by_uuid(c->local->st, uuid) : NULL;

    if (!needs_app_check(c, vm) || vm->changed != v->changed || name_hash(vm->set.check) != v->check) {
        return;
    }
    if (strcmp(word, "passed") == 0) {
        v->failures = 0;
        v->rebooted = false;
        report_check_state(c, v, vm, CHECK_PASSED, answer);
    } else if (strcmp(word, "failed") == 0) {
        if (round == ROUND_REGULAR) {
            handle_failed_app_check(c, v, vm, answer);
        }
    } else if (round == ROUND_REGULAR || c->base->now < v->grace_ms) {
        v->failures = 0;
        report_check_state(c, v, vm, CHECK_UNKNOWN, answer);
    }
    v->probing = ROUND_NONE;
}

/* "shutdown UUID SECONDS" precedes the result of a check that has failed during a shutdown (G3). */
static void handle_shutdown_line(struct app_checks *c, const char *line)
{
    char uuid[40];
    unsigned seconds;
    struct checked_vm *v =
        sscanf(line, "shutdown %39s %9u", uuid, &seconds) == 2 ? find_checked_vm(c, uuid) : NULL;
    const struct vm *vm = v != NULL ? state_vm_by_uuid(c->local->st, uuid) : NULL;

    if (vm != NULL) {
        v->stopping = (uint64_t)seconds * 1000 < vm->set.stop_timeout_ms;
    }
}

static void app_checks_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct app_checks *c = module;
    const enum check_round round = r == c->round[ROUND_BOOT].run ? ROUND_BOOT : ROUND_REGULAR;
    const char *at = res->output, *line;
    size_t len;

    while (res->started && (line = output_next_line(&at, &len)) != NULL) {
        handle_shutdown_line(c, line);
        handle_app_check_result_line(c, round, line);
    }
    end_round(c, round, r);
    c->next_ms = c->base->now;
}

const struct probe app_checks_probe = {
    .purpose = RUN_APP_CHECKS,
    .consider = app_checks_run_if_due,
    .next_ms = app_checks_next_wakeup_ms,
    .applied = app_checks_on_event_applied,
    .done = app_checks_on_agent_done,
    .fini = app_checks_fini,
};
