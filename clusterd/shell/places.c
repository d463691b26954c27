#include "shell/places.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shell/agent_output.h"

#define LOOK_MS       60000
#define HASH_MS       600000 /* the checksum of a large file takes its time */
#define LOOKS_AT_ONE  2      /* they are in nobody's way */
#define DEVICE_ROUNDS 10

void places_fini(struct places *p)
{
    free(p->due);
    free(p->known);
    bridges_fini(&p->bridges);
}

/* ---- which definitions were looked at ---- */

static uint64_t *slot(const struct places *p, uint64_t key)
{
    uint64_t i = key & (p->known_cap - 1);

    while (p->known[i] != 0 && p->known[i] != key) {
        i = (i + 1) & (p->known_cap - 1);
    }
    return &p->known[i];
}

static uint64_t key_of(const struct vm *vm)
{
    return vm->xml_hash.lo | 1;
}

static bool is_known(const struct places *p, const struct vm *vm)
{
    return p->known_cap > 0 && *slot(p, key_of(vm)) != 0;
}

/* Those of definitions that are gone go when it grows. */
static void know(struct places *p, const struct vm *vm)
{
    struct places more = {.known_cap = 64};

    if (2 * p->knowns >= p->known_cap) {
        while (more.known_cap < 4 * (p->replica->st->vms + 1)) {
            more.known_cap *= 2;
        }
        more.known = calloc(more.known_cap, sizeof *more.known);
        if (more.known == NULL) {
            return; /* it is looked at again */
        }
        for (unsigned i = 0; i < p->replica->st->vms; i++) {
            const struct vm *other = p->replica->st->vm[i];

            if (is_known(p, other) && *slot(&more, key_of(other)) == 0) {
                *slot(&more, key_of(other)) = key_of(other);
                more.knowns++;
            }
        }
        free(p->known);
        p->known = more.known;
        p->known_cap = more.known_cap;
        p->knowns = more.knowns;
    }
    if (!is_known(p, vm)) {
        *slot(p, key_of(vm)) = key_of(vm);
        p->knowns++;
    }
}

/* ---- looking ---- */

static void add_due(struct places *p, const struct vm *vm)
{
    if (vm->abroad == ABROAD_COMES) {
        return; /* its disks are still to come */
    }
    for (unsigned i = 0; i < p->dues; i++) {
        if (strcmp(p->due[i], vm->uuid) == 0) {
            return;
        }
    }
    if (p->dues == p->cap) {
        unsigned cap = p->cap > 0 ? 2 * p->cap : 16;
        char(*due)[40] = realloc(p->due, cap * sizeof *due);

        if (due == NULL) {
            return; /* the next start says what is missing */
        }
        p->due = due;
        p->cap = cap;
    }
    memcpy(p->due[p->dues++], vm->uuid, sizeof *p->due);
}

static void look(struct places *p, const struct vm *vm)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "needs", .timeout_ms = HASH_MS};
    struct run *r = run_new(p->runs, RUN_PLACES);
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    know(p, vm);
    run_vm_look(p->runs, r, vm, &spec, &param);
}

static unsigned looking(const struct places *p)
{
    unsigned n = 0;

    for (const struct run *r = p->runs->first; r != NULL; r = r->next) {
        n += r->purpose == RUN_PLACES;
    }
    return n;
}

static bool may_look(const struct places *p)
{
    return !p->base->leaving && replica_self(p->replica) != NULL && replica_is_current(p->replica) &&
           p->replica->st->level >= event_level(EV_VM_HOST);
}

/* What was there before this daemon was looked at by the one before, unless something of it is a host's. */
static void begin(struct places *p)
{
    if (!p->began) {
        bridges_begin(&p->bridges, p->base->now);
    }
    for (unsigned i = 0; i < p->replica->st->vms && !p->began; i++) {
        know(p, p->replica->st->vm[i]);
    }
    p->began = true;
}

/* Block devices that are the same everywhere are many VMs' only ones: each start looks again anyway. */
static bool is_its_round(const struct places *p, const struct vm *vm)
{
    const struct state *st = p->replica->st;
    node_set to;

    if (vm_device(st, vm) == NULL) {
        return vm_takes_of_host(vm);
    }
    return p->rounds % DEVICE_ROUNDS == 0 || (vm_hosts_silent(st, vm) & NODE_BIT(p->base->cfg.self)) != 0 ||
           vm_is_tied(st, vm, &to, NULL);
}

static void has_changed(void *arg, const struct vm *vm)
{
    add_due(arg, vm);
}

void places_consider(struct places *p)
{
    const struct state *st = p->replica->st;

    if (p->base->leaving) {
        runs_cancel(p->runs, RUN_PLACES); /* N2: a storage path that hangs would make its end late */
    }
    if (!may_look(p)) {
        return;
    }
    begin(p);
    bridges_look(&p->bridges, p->base, st, has_changed, p); /* REQ-L10 */
    for (unsigned i = 0; p->base->now >= p->look_ms && i < st->vms; i++) {
        if (is_its_round(p, st->vm[i])) {
            add_due(p, st->vm[i]);
        }
    }
    if (p->base->now >= p->look_ms) {
        p->look_ms = p->base->now + LOOK_MS;
        p->rounds++;
    }
    while (p->dues > 0 && looking(p) < LOOKS_AT_ONE && !p->base->failed) {
        const struct vm *vm = state_vm_by_uuid(st, p->due[--p->dues]);

        if (vm != NULL) {
            look(p, vm);
        }
    }
}

uint64_t places_next_ms(const struct places *p)
{
    uint64_t bridges_ms = bridges_next_ms(&p->bridges, p->base);

    return !may_look(p) ? NEVER : bridges_ms < p->look_ms ? bridges_ms : p->look_ms;
}

void places_applied(struct places *p, const struct event *e)
{
    const struct state *st = p->replica->st;

    for (unsigned i = 0; p->began && i < (st->touched_all ? st->vms : st->touches); i++) {
        const struct vm *vm = st->touched_all ? st->vm[i] : st->touched[i];

        if (e->kind == EV_LEVEL || !is_known(p, vm)) {
            add_due(p, vm);
        }
    }
}

void places_doubt(struct places *p, const struct vm *vm)
{
    if (may_look(p)) {
        add_due(p, vm);
    }
}

/* ---- what was seen ---- */

/* Fills e from what the agent has printed. False: it has not said all. */
static bool read_output(const struct run_result *res, unsigned level, struct event *e)
{
    char lacks[TEXT_SIZE] = "", value[TEXT_SIZE];
    bool whole = output_value(res->output, RESULT_needs, value, sizeof value);
    int rc = 0;

    if (output_value(res->output, RESULT_lacks, lacks, sizeof lacks)) {
        e->num = 1;
        rc = event_set_text(e, lacks);
    }
    return whole && rc == 0 && output_copy(res->output, TO_HOST, level, e) == 0;
}

/* The cluster waits for what each node says of a new VM's block devices (D1, L2). */
static void tell_unknown(struct places *p, const struct vm *vm, const char *reason)
{
    char text[TEXT_SIZE];
    struct event e;

    event_init(&e, EV_VM_HOST);
    e.node = p->base->cfg.self;
    e.num = 1;
    snprintf(e.subject, sizeof e.subject, "%s", vm->name);
    snprintf(text, sizeof text, "which disk it has is not known: %.300s", reason);
    if ((vm_hosts_silent(p->replica->st, vm) & NODE_BIT(e.node)) != 0 &&
        (event_set_text(&e, text) != 0 || propose(p->proposals, &e, 0) != 0)) {
        base_fail(p->base, "what VM '%s' takes from this host cannot be told", vm->name);
    }
    event_fini(&e);
}

void places_done(struct places *p, struct run *r, const struct run_result *res)
{
    const struct vm *vm = state_vm(p->replica->st, r->job.subject);
    struct event e;

    event_init(&e, EV_VM_HOST);
    e.node = p->base->cfg.self;
    e.index = r->index;
    snprintf(e.subject, sizeof e.subject, "%s", r->job.subject);
    if (vm == NULL || !hash_eq(vm->xml_hash, r->xml_hash) || r->cancelled) {
        /* it is another one by now, and was looked at as such */
    } else if (!res->started || res->timed_out || res->code != 0 ||
               !read_output(res, p->replica->st->level, &e)) {
        base_log(p->base, LOG_L_WARNING,
                 "it is not known whether this host has all that VM '%s' takes from it: %s", vm->name,
                 res->reason);
        tell_unknown(p, vm, res->reason);
    } else if (vm_host_differs(vm, &e) && propose(p->proposals, &e, 0) != 0) {
        base_fail(p->base, "what VM '%s' takes from this host cannot be told", vm->name);
    }
    event_fini(&e);
    run_free(p->runs, r);
}
