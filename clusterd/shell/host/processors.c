#include "shell/host/processors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/vm/processor.h"
#include "core/state_edit.h"
#include "shell/run/agent_output.h"

#define HOST_CHECK_MS 3600000 /* the host is checked this often, even if its fingerprint is the same */
#define RETRY_MS      60000   /* interval after a failed check, or while a VM cannot run on this host */
#define SOON_MS       1000    /* delay of a check, so that it covers VMs that arrive together */
#define TIMEOUT_MS    60000   /* long, because libvirt probes a new QEMU before it answers */
#define ASKED_MAX     64      /* VMs in one check */
#define UUID_SIZE     37
#define WORDS_SIZE    EVENT_VALUE_MAX
#define FEATURES_SIZE 16384 /* libvirt 11 lists about 3,500 bytes for a recent Xeon */

/* The VM's claim, if the VM is on this node only and has no job. */
static const struct claim *local_claim_if_vm_is_idle(const struct processors *p, const struct vm *vm)
{
    return vm != NULL && vm->claims == 1 && vm->job == 0 ? vm_claim(vm, p->base->cfg.self) : NULL;
}

static bool vm_cpu_features_are_unknown(const struct processors *p, const struct vm *vm)
{
    const struct claim *c = local_claim_if_vm_is_idle(p, vm);

    return c != NULL && (c->obs == OBS_RUNNING || c->obs == OBS_PAUSED) && vm->cpu_claim == 0;
}

static bool has_unknown_machine_type(const struct processors *p, const struct vm *vm)
{
    const struct claim *c = local_claim_if_vm_is_idle(p, vm);

    return c != NULL && (c->obs == OBS_RUNNING || c->obs == OBS_PAUSED) && vm->machine[0] == '\0' &&
           p->local->st->node[p->base->cfg.self].offers != 0;
}

static void schedule_full_check_within(struct processors *p, uint64_t ms)
{
    p->whole_ms = p->whole_ms < p->base->now + ms ? p->whole_ms : p->base->now + ms;
}

/* Returns true if this host's reported CPU features or machine types keep some VM from running here. The
 * host is then checked often, so that it is soon used again once it is repaired. */
static bool host_lacks_features_for_a_vm(const struct processors *p)
{
    const struct state *st = p->local->st;

    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *vm = st->vm[i];

        if ((vm->lacks_feature & NODE_BIT(p->base->cfg.self)) != 0 ||
            (vm->claims == 0 && vm_machine_type_missing_on_node(st, vm, p->base->cfg.self, NULL))) {
            return true;
        }
    }
    return false;
}

/* The host is then checked often too, so that the problem disappears soon after its repair. */
static bool host_uuid_is_duplicate(const struct processors *p)
{
    return state_nodes_with_same_host_uuid(p->local->st, p->base->cfg.self) != 0;
}

/* Writes the UUIDs of this node's VMs whose machine type or CPU features are unknown, and that have
 * changed since journal entry `changed_after_index`. Returns their number. */
static unsigned list_vms_with_unknown_cpu_or_machine(const struct processors *p, uint64_t changed_after_index,
                                                     char *out, size_t size)
{
    unsigned n = 0, vms;
    struct vm *const *here = state_on(p->local->st, p->base->cfg.self, &vms);
    size_t at = 0;

    out[0] = '\0';
    /* List the VMs with an unknown machine type first. Some VMs never report CPU features, and would
     * otherwise fill the list every time. */
    for (unsigned i = 0; i < 2 * vms && n < ASKED_MAX; i++) {
        const struct vm *vm = here[i < vms ? i : i - vms];
        bool machine = has_unknown_machine_type(p, vm);

        if ((i < vms ? machine : !machine && vm_cpu_features_are_unknown(p, vm)) &&
            vm->changed > changed_after_index) {
            at += (size_t)snprintf(out + at, size - at, "%s ", vm->uuid);
            n++;
        }
    }
    return n;
}

static void processors_check_if_due(void *module)
{
    struct processors *p = module;
    struct run_spec spec = {.agent = "VirtualMachine", .action = "processors", .timeout_ms = TIMEOUT_MS};
    char list[ASKED_MAX * UUID_SIZE + 1];
    struct params param = {0};
    struct run *r;
    bool whole = p->base->now >= p->whole_ms;
    unsigned asked;

    if (!whole && p->base->now < p->look_ms) {
        return;
    }
    p->look_ms = NEVER;
    if (!whole && p->whole_ms > p->base->now + RETRY_MS && host_lacks_features_for_a_vm(p)) {
        schedule_full_check_within(p, RETRY_MS);
    }
    asked = list_vms_with_unknown_cpu_or_machine(p, whole ? 0 : p->index, list, sizeof list);
    if (asked == 0 && !whole) {
        return;
    }
    p->more = asked == ASKED_MAX;
    p->whole_ms = whole ? p->base->now + HOST_CHECK_MS : p->whole_ms;
    p->index = p->local->applied;
    r = run_new(p->runs, RUN_PROCESSORS);
    if (r == NULL) {
        return;
    }
    params_put(&param, VM_PARAM(vms), "%s", list);
    if (run_agent(p->runs, r, &spec, &param) != 0) {
        run_free(p->runs, r);
    }
}

static uint64_t processors_next_wakeup_ms(const void *module)
{
    const struct processors *p = module;

    return p->look_ms < p->whole_ms ? p->look_ms : p->whole_ms;
}

/* Schedules a check if the event might have brought a VM to this node, or might have made a report
 * outdated. */
static void processors_on_event_applied(void *module, const struct event *e)
{
    struct processors *p = module;
    bool is_vm_report = e->kind == EV_VM_MACHINE || e->kind == EV_VM_PROCESSOR;

    if (e->node == p->base->cfg.self && (e->kind == EV_NODE_OFFERS || (is_vm_report && p->more))) {
        schedule_full_check_within(p, SOON_MS);
    } else if ((e->kind == EV_VM_HOST && e->node == p->base->cfg.self && event_get(e, "feature") != NULL) ||
               (e->kind == EV_CMD_VM_ADD && event_get(e, "lacks") != NULL) ||
               ((e->kind == EV_NODE_PROCESSOR || e->kind == EV_INVENTORY) && host_uuid_is_duplicate(p))) {
        schedule_full_check_within(p, RETRY_MS);
    }
    if ((e->kind == EV_JOB_RESULT || e->kind == EV_INVENTORY) && p->look_ms > p->base->now + SOON_MS) {
        p->look_ms = p->base->now + SOON_MS;
    }
}

/* ---- the agent's output ---- */

/* The word lists being collected from the agent's output. The agent prints each list on several lines,
 * which are joined until the line `end`. */
struct lists {
    char features[FEATURES_SIZE], models[WORDS_SIZE], offers[WORDS_SIZE];
    bool host_cpu;
};

static void propose_feature_report(struct processors *p, struct event *e, const char *features)
{
    if ((features != NULL && event_set_text(e, features) != 0) || propose_event(p->proposals, e, 0) != 0) {
        base_fail_fatally(p->base, "cannot report this host's features to the cluster");
    }
}

static void report_host_cpu_and_uuid(struct processors *p, const char *features, const char *models,
                                     const char *uuid)
{
    const struct node *self = local_state_self(p->local);
    const struct processor *was = self != NULL ? processor_find(p->local->st, self->processor) : NULL;
    struct event e;

    if (strlen(uuid) != UUID_SIZE - 1) {
        uuid = "";
    }
    event_init(&e, EV_NODE_PROCESSOR);
    e.node = p->base->cfg.self;
    if (self != NULL && (was == NULL || strcmp(was->features, features) != 0 ||
                         strcmp(was->models, models) != 0 || strcmp(self->host_uuid, uuid) != 0)) {
        base_add_event_field(p->base, &e, "models", "%s", models);
        if (uuid[0] != '\0') {
            base_add_event_field(p->base, &e, "host_uuid", "%s", uuid);
        }
        propose_feature_report(p, &e, features);
    }
    event_fini(&e);
}

static void report_vm_cpu_features(struct processors *p, uint64_t check_start_index, const char *uuid,
                                   const struct lists *l)
{
    const struct state *st = p->local->st;
    const struct vm *vm = state_vm_by_uuid(st, uuid);
    bool uses_none = l->features[0] == '\0';
    struct event e;

    if (!vm_cpu_features_are_unknown(p, vm)) {
        return;
    }
    event_init(&e, EV_VM_PROCESSOR);
    e.node = p->base->cfg.self;
    e.index = check_start_index;
    e.id = uses_none ? 0 : processor_hash_features_and_models(l->features, "");
    e.num = l->host_cpu;
    snprintf(e.subject, sizeof e.subject, "%s", vm->name);
    propose_feature_report(p, &e, uses_none || processor_find(st, e.id) != NULL ? NULL : l->features);
    event_fini(&e);
}

static void report_host_capabilities(struct processors *p, const char *offers)
{
    const struct state *st = p->local->st;
    struct event e;

    if (strlen(offers) == WORDS_SIZE - 1) { /* the list was truncated; cut features would count as missing */
        base_log(p->base, LOG_L_WARNING,
                 "this host's list of machine types and features is too long to report");
        offers = "";
    }
    event_init(&e, EV_NODE_OFFERS);
    e.node = p->base->cfg.self;
    if (local_state_self(p->local) != NULL && strcmp(node_reported_host_features(st, e.node), offers) != 0) {
        propose_feature_report(p, &e, offers[0] != '\0' ? offers : NULL);
    }
    event_fini(&e);
}

/* value: "UUID TYPE" */
static void report_vm_machine_type(struct processors *p, uint64_t check_start_index,
                                   const char *uuid_and_type)
{
    char uuid[UUID_SIZE], type[NAME_SIZE];
    const struct vm *vm =
        sscanf(uuid_and_type, "%36s %63s", uuid, type) == 2 ? state_vm_by_uuid(p->local->st, uuid) : NULL;
    struct event e;

    event_init(&e, EV_VM_MACHINE);
    e.node = p->base->cfg.self;
    e.index = check_start_index;
    if (vm != NULL && has_unknown_machine_type(p, vm)) {
        snprintf(e.subject, sizeof e.subject, "%s", vm->name);
        propose_feature_report(p, &e, type);
    }
    event_fini(&e);
}

static void append_space_separated(char *to, size_t size, const char *words)
{
    size_t at = strlen(to);

    (void)snprintf(to + at, size - at, "%s%s", at > 0 ? " " : "", words);
}

static void handle_agent_output_line(struct processors *p, uint64_t check_start_index, const char *line,
                                     struct lists *l)
{
    size_t len = strlen(line);
    const char *value;

    if ((value = line_value_for_key(line, &len, RESULT_features)) != NULL) {
        append_space_separated(l->features, sizeof l->features, value);
    } else if (line_value_for_key(line, &len, RESULT_host_cpu) != NULL) {
        l->host_cpu = true;
    } else if ((value = line_value_for_key(line, &len, RESULT_models)) != NULL) {
        append_space_separated(l->models, sizeof l->models, value);
    } else if ((value = line_value_for_key(line, &len, RESULT_offers)) != NULL) {
        append_space_separated(l->offers, sizeof l->offers, value);
    } else if ((value = line_value_for_key(line, &len, RESULT_machine)) != NULL) {
        report_vm_machine_type(p, check_start_index, value);
    } else if ((value = line_value_for_key(line, &len, RESULT_host)) != NULL) {
        report_host_cpu_and_uuid(p, l->features, l->models, value);
    } else if ((value = line_value_for_key(line, &len, RESULT_vm)) != NULL) {
        report_vm_cpu_features(p, check_start_index, value, l);
    } else if (line_value_for_key(line, &len, RESULT_end) != NULL) {
        if (l->offers[0] != '\0') {
            report_host_capabilities(p, l->offers);
        }
        *l = (struct lists){.host_cpu = false};
    }
}

void processors_compare_fingerprint(struct processors *p, const char *output)
{
    char now[sizeof p->fingerprint];

    if (output_find_value(output, RESULT_fingerprint, now, sizeof now) && strcmp(now, p->fingerprint) != 0) {
        schedule_full_check_within(p, SOON_MS);
    }
}

static void processors_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct processors *p = module;
    const char *at = res->output, *line;
    struct lists lists = {.host_cpu = false};
    char text[1025];
    size_t len;
    bool failed = !res->started || res->timed_out || res->code != 0;

    if (host_lacks_features_for_a_vm(p) || host_uuid_is_duplicate(p) ||
        (failed && node_reported_host_features(p->local->st, p->base->cfg.self)[0] != '\0')) {
        schedule_full_check_within(p, RETRY_MS);
    }
    if (failed) {
        base_log(p->base, LOG_L_WARNING, "cannot determine which CPU features this host offers to VMs: %s",
                 res->timed_out ? "libvirt timed out" : res->reason);
    } else {
        (void)output_find_value(res->output, RESULT_fingerprint, p->fingerprint, sizeof p->fingerprint);
    }
    while (!r->cancelled && res->started && (line = output_next_line(&at, &len)) != NULL) {
        (void)snprintf(text, sizeof text, "%.*s", (int)(len < sizeof text ? len : sizeof text - 1), line);
        handle_agent_output_line(p, r->index, text, &lists);
    }
    run_free(p->runs, r);
}

const struct probe processors_probe = {
    .purpose = RUN_PROCESSORS,
    .one_at_a_time = true,
    .consider = processors_check_if_due,
    .next_ms = processors_next_wakeup_ms,
    .applied = processors_on_event_applied,
    .done = processors_on_agent_done,
};
