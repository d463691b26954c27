#include "shell/host/processors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/vm/processor.h"
#include "core/state_edit.h"
#include "shell/run/agent_output.h"

#define WHOLE_MS   3600000 /* QEMU may have been updated */
#define DOUBT_MS   60000   /* the last check failed, or its result keeps a VM off this node */
#define SOON_MS    1000    /* VMs often come together */
#define LOOK_MS    60000   /* libvirt asks a new QEMU first what it can do */
#define ASKED_MAX  64      /* VMs at one look */
#define UUID_SIZE  37
#define WORDS_SIZE EVENT_VALUE_MAX

/* The VM's claim, if the VM is on this node only and has no job. */
static const struct claim *rests_here(const struct processors *p, const struct vm *vm)
{
    return vm != NULL && vm->claims == 1 && vm->job == 0 ? vm_claim(vm, p->base->cfg.self) : NULL;
}

static bool has_unknown_cpu(const struct processors *p, const struct vm *vm)
{
    const struct claim *c = rests_here(p, vm);

    return c != NULL && c->obs == OBS_RUNNING && vm->processor == 0;
}

static bool has_unknown_machine(const struct processors *p, const struct vm *vm)
{
    const struct claim *c = rests_here(p, vm);

    return c != NULL && (c->obs == OBS_RUNNING || c->obs == OBS_PAUSED) && vm->machine[0] == '\0' &&
           p->replica->st->node[p->base->cfg.self].offers != 0;
}

static void check_within(struct processors *p, uint64_t ms)
{
    p->whole_ms = p->whole_ms < p->base->now + ms ? p->whole_ms : p->base->now + ms;
}

/* A report that keeps a VM off this node is renewed often, so that a repaired host is soon used again. */
static bool offers_exclude_a_vm(const struct processors *p)
{
    const struct state *st = p->replica->st;

    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *vm = st->vm[i];

        if ((vm->lacks_feature & NODE_BIT(p->base->cfg.self)) != 0 ||
            (vm->claims == 0 && vm_machine_lacks(st, vm, p->base->cfg.self, NULL))) {
            return true;
        }
    }
    return false;
}

/* Their UUIDs, with spaces between them; those that have come since `index`. Returns how many. */
static unsigned list_vms(const struct processors *p, uint64_t index, char *out, size_t size)
{
    unsigned n = 0, vms;
    struct vm *const *here = state_on(p->replica->st, p->base->cfg.self, &vms);
    size_t at = 0;

    out[0] = '\0';
    /* Machine types first: some VMs never report CPU features, and would fill the list every time. */
    for (unsigned i = 0; i < 2 * vms && n < ASKED_MAX; i++) {
        const struct vm *vm = here[i < vms ? i : i - vms];
        bool machine = has_unknown_machine(p, vm);

        if ((i < vms ? machine : !machine && has_unknown_cpu(p, vm)) && vm->changed > index) {
            at += (size_t)snprintf(out + at, size - at, "%s ", vm->uuid);
            n++;
        }
    }
    return n;
}

static void processors_consider(void *module)
{
    struct processors *p = module;
    struct run_spec spec = {.agent = "VirtualMachine", .action = "processors", .timeout_ms = LOOK_MS};
    char list[ASKED_MAX * UUID_SIZE + 1];
    struct params param = {0};
    struct run *r;
    bool whole = p->base->now >= p->whole_ms;
    unsigned asked;

    if (!whole && p->base->now < p->look_ms) {
        return;
    }
    p->look_ms = NEVER;
    if (!whole && p->whole_ms > p->base->now + DOUBT_MS && offers_exclude_a_vm(p)) {
        check_within(p, DOUBT_MS);
    }
    asked = list_vms(p, whole ? 0 : p->index, list, sizeof list);
    if (asked == 0 && !whole) {
        return;
    }
    p->more = asked == ASKED_MAX;
    p->whole_ms = whole ? p->base->now + WHOLE_MS : p->whole_ms;
    p->index = p->replica->applied;
    r = run_new(p->runs, RUN_PROCESSORS);
    if (r == NULL) {
        return;
    }
    params_put(&param, VM_PARAM(vms), "%s", list);
    if (run_agent(p->runs, r, &spec, &param) != 0) {
        run_free(p->runs, r);
    }
}

static uint64_t processors_next_ms(const void *module)
{
    const struct processors *p = module;

    return p->look_ms < p->whole_ms ? p->look_ms : p->whole_ms;
}

/* An entry was applied: a VM may have come. */
static void processors_applied(void *module, const struct event *e)
{
    struct processors *p = module;

    if (e->kind == EV_LEVEL) {
        check_within(p, PROCESSORS_FIRST_MS);
    } else if (e->node == p->base->cfg.self &&
               (e->kind == EV_NODE_OFFERS || (e->kind == EV_VM_MACHINE && p->more))) {
        check_within(p, SOON_MS);
    } else if ((e->kind == EV_VM_HOST && e->node == p->base->cfg.self && event_get(e, "feature") != NULL) ||
               (e->kind == EV_CMD_VM_ADD && event_get(e, "lacks") != NULL)) {
        check_within(p, DOUBT_MS);
    }
    if ((e->kind == EV_JOB_RESULT || e->kind == EV_INVENTORY || e->kind == EV_LEVEL) &&
        p->look_ms > p->base->now + SOON_MS) {
        p->look_ms = p->base->now + SOON_MS;
    }
}

/* ---- what was seen ---- */

static void tell(struct processors *p, struct event *e, const char *features)
{
    if ((features != NULL && event_set_text(e, features) != 0) || propose(p->proposals, e, 0) != 0) {
        base_fail(p->base, "cannot report this host's features to the cluster");
    }
}

static void tell_node(struct processors *p, const char *features, const char *models)
{
    const struct node *self = replica_self(p->replica);
    const struct processor *was = self != NULL ? processor_find(p->replica->st, self->processor) : NULL;
    struct event e;

    event_init(&e, EV_NODE_PROCESSOR);
    e.node = p->base->cfg.self;
    if (self != NULL &&
        (was == NULL || strcmp(was->features, features) != 0 || strcmp(was->models, models) != 0)) {
        base_put(p->base, &e, "models", "%s", models);
        tell(p, &e, features);
    }
    event_fini(&e);
}

static void tell_vm(struct processors *p, uint64_t index, const char *uuid, const char *features)
{
    const struct vm *vm = state_vm_by_uuid(p->replica->st, uuid);
    uint64_t id = processor_id(features, "");
    struct event e;

    event_init(&e, EV_VM_PROCESSOR);
    e.node = p->base->cfg.self;
    e.index = index;
    e.id = id;
    if (has_unknown_cpu(p, vm)) {
        snprintf(e.subject, sizeof e.subject, "%s", vm->name);
        tell(p, &e, processor_find(p->replica->st, id) != NULL ? NULL : features);
    }
    event_fini(&e);
}

static void tell_offers(struct processors *p, const char *offers)
{
    const struct state *st = p->replica->st;
    struct event e;

    if (strlen(offers) == WORDS_SIZE - 1) { /* what was cut off would count as missing */
        base_log(p->base, LOG_L_WARNING,
                 "this host's list of machine types and features is too long to report");
        offers = "";
    }
    event_init(&e, EV_NODE_OFFERS);
    e.node = p->base->cfg.self;
    if (st->level >= event_level(e.kind) && replica_self(p->replica) != NULL &&
        strcmp(node_offers(st, e.node), offers) != 0) {
        tell(p, &e, offers[0] != '\0' ? offers : NULL);
    }
    event_fini(&e);
}

/* value: "UUID TYPE" */
static void tell_machine(struct processors *p, uint64_t index, const char *value)
{
    char uuid[UUID_SIZE], type[NAME_SIZE];
    const struct vm *vm =
        sscanf(value, "%36s %63s", uuid, type) == 2 ? state_vm_by_uuid(p->replica->st, uuid) : NULL;
    struct event e;

    event_init(&e, EV_VM_MACHINE);
    e.node = p->base->cfg.self;
    e.index = index;
    if (vm != NULL && has_unknown_machine(p, vm)) {
        snprintf(e.subject, sizeof e.subject, "%s", vm->name);
        tell(p, &e, type);
    }
    event_fini(&e);
}

/* Lists are longer than a line: each `features` and `models` goes on with the one before, up to `end`. */
struct lists {
    char features[WORDS_SIZE], models[WORDS_SIZE], offers[WORDS_SIZE];
};

static void add_words(char *to, size_t size, const char *words)
{
    size_t at = strlen(to);

    (void)snprintf(to + at, size - at, "%s%s", at > 0 ? " " : "", words);
}

static void take_line(struct processors *p, uint64_t index, const char *line, struct lists *l)
{
    size_t len = strlen(line);
    const char *value;

    if ((value = line_value(line, &len, RESULT_features)) != NULL) {
        add_words(l->features, sizeof l->features, value);
    } else if ((value = line_value(line, &len, RESULT_models)) != NULL) {
        add_words(l->models, sizeof l->models, value);
    } else if ((value = line_value(line, &len, RESULT_offers)) != NULL) {
        add_words(l->offers, sizeof l->offers, value);
    } else if ((value = line_value(line, &len, RESULT_machine)) != NULL) {
        tell_machine(p, index, value);
    } else if (line_value(line, &len, RESULT_host) != NULL) {
        tell_node(p, l->features, l->models);
    } else if ((value = line_value(line, &len, RESULT_vm)) != NULL) {
        tell_vm(p, index, value, l->features);
    } else if (line_value(line, &len, RESULT_end) != NULL) {
        if (l->offers[0] != '\0') {
            tell_offers(p, l->offers);
        }
        *l = (struct lists){"", "", ""};
    }
}

static void processors_done(void *module, struct run *r, const struct run_result *res)
{
    struct processors *p = module;
    const char *at = res->output, *line;
    struct lists lists = {"", "", ""};
    char text[1025];
    size_t len;
    bool failed = !res->started || res->timed_out || res->code != 0;

    if (offers_exclude_a_vm(p) || (failed && node_offers(p->replica->st, p->base->cfg.self)[0] != '\0')) {
        check_within(p, DOUBT_MS);
    }
    if (failed) {
        base_log(p->base, LOG_L_WARNING, "cannot determine which CPU features this host offers to VMs: %s",
                 res->timed_out ? "libvirt timed out" : res->reason);
    }
    while (!r->cancelled && res->started && (line = output_line(&at, &len)) != NULL) {
        (void)snprintf(text, sizeof text, "%.*s", (int)(len < sizeof text ? len : sizeof text - 1), line);
        take_line(p, r->index, text, &lists);
    }
    run_free(p->runs, r);
}

const struct probe processors_probe = {
    .fact = EV_NODE_PROCESSOR,
    .purpose = RUN_PROCESSORS,
    .one_at_a_time = true,
    .consider = processors_consider,
    .next_ms = processors_next_ms,
    .applied = processors_applied,
    .done = processors_done,
};
