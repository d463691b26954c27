#include "shell/vm/guests.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "core/guest/boot.h"
#include "core/guest/guest.h"
#include "core/state_edit.h"
#include "shell/run/agent_output.h"

#define AGENT_CHANNEL "org.qemu.guest_agent." /* the channel's name in the domain XML */
#define FRESH_MS      300000 /* for this long after a VM arrives, poll often until its agent answers */
#define OFTEN_MS      2000
#define DEPENDENCY_MS 1000   /* replaces OFTEN_MS for a VM that others start after */
#define SOON_MS       1000   /* delay after an entry that may have brought a VM here */
#define SILENT_CHECKS 3      /* a guest is hung after this many silent checks in a row, and guest_hang_ms */
#define ASKED_MAX     64     /* maximum guests per run of the agent */
#define ASK_MS        90000  /* the run's timeout; libvirt allows 5 s per guest, five at a time */
#define REMOVED_MS    600000 /* an active guest whose agent stays away for this long no longer has one */
/* A hung guest's kernel can still send this many packets a second (ARP, ping). */
#define IDLE_PACKETS_PER_S 5

static void guests_fini(void *module)
{
    struct guests *g = module;

    free(g->seen);
}

/* ---- tracking this node's VMs ---- */

static struct guest_seen *find_guest(const struct guests *g, const char *uuid)
{
    for (unsigned i = 0; i < g->n; i++) {
        if (strcmp(g->seen[i].uuid, uuid) == 0) {
            return &g->seen[i];
        }
    }
    return NULL;
}

static const struct claim *local_claim_if_vm_is_running(const struct guests *g, const struct vm *vm)
{
    const struct claim *c = vm != NULL ? vm_claim(vm, g->base->cfg.self) : NULL;

    return c != NULL && c->obs == OBS_RUNNING ? c : NULL;
}

static bool agent_is_missed(const struct guests *g, const struct vm *vm)
{
    return g->local->st->level >= READY_LEVEL && vm->has_agent && vm->guest == GUEST_UNKNOWN && vm->op == 0 &&
           vm->job == 0;
}

/* The VM would otherwise never be ready again. */
static void report_removed_agent(struct guests *g, struct guest_seen *v, const struct vm *vm,
                                 const char *evidence)
{
    const struct event e = {
        .kind = EV_VM_GUEST, .index = g->local->applied, .num = GUEST_UNKNOWN, .flags = EVF_FORCE};

    v->missed_ms = g->base->now;
    (void)propose_event_about_subject(g->proposals, vm->name, &e, evidence); /* or else later */
}

/* Adds or updates the guest's record. If memory runs out, the guest is not checked. */
static void update_guest_health_record(struct guests *g, const struct vm *vm, const struct claim *c)
{
    struct guest_seen *v = find_guest(g, vm->uuid), *more;

    if (v == NULL && (more = realloc(g->seen, (g->n + 1) * sizeof *more)) != NULL) {
        g->seen = more;
        v = &more[g->n++];
        v->claim = 0;
    }
    if (v != NULL && v->claim != c->index) {
        *v = (struct guest_seen){.claim = c->index,
                                 .has_agent = strstr(vm->xml, AGENT_CHANNEL) != NULL,
                                 /* The guest agent might have answered on the VM's previous node. */
                                 .answered = vm->guest != GUEST_UNKNOWN,
                                 .came_ms = g->base->now,
                                 .lived_ms = g->base->now};
        memcpy(v->uuid, vm->uuid, sizeof v->uuid);
    }
    if (v != NULL) {
        v->came_ms = turn_awaits_guest_agent_reply(vm) && !v->awaited ? g->base->now : v->came_ms;
        v->awaited = turn_awaits_guest_agent_reply(vm);
        v->has_dependents = vm->dependents_depth > 0;
    }
    if (v != NULL && (vm->op != 0 || vm->job != 0)) { /* an operation may slow the guest down */
        v->lived_ms = g->base->now;
        v->silent = 0;
    }
    if (v != NULL && !agent_is_missed(g, vm)) {
        v->missed_ms = 0;
    } else if (v != NULL && !v->has_agent &&
               (v->missed_ms == 0 || g->base->now >= v->missed_ms + REMOVED_MS)) {
        report_removed_agent(g, v, vm, "the VM no longer has a channel for it, so it is no longer awaited");
    }
}

static void update_guest_list(struct guests *g)
{
    const struct state *st = g->local->st;
    unsigned n;
    struct vm *const *here = state_on(st, g->base->cfg.self, &n);

    for (unsigned i = g->n; i-- > 0;) {
        if (local_claim_if_vm_is_running(g, state_vm_by_uuid(st, g->seen[i].uuid)) == NULL) {
            g->seen[i] = g->seen[--g->n];
        }
    }
    for (unsigned i = 0; i < n; i++) {
        const struct claim *c = local_claim_if_vm_is_running(g, here[i]);

        if (c != NULL) {
            update_guest_health_record(g, here[i], c);
        }
    }
}

/* ---- checking ---- */

static uint64_t guest_poll_interval_ms(const struct guests *g, const struct guest_seen *v)
{
    if ((v->answered && !v->awaited) || g->base->now >= v->came_ms + FRESH_MS) {
        return g->local->st->opt.guest_hang_ms / 4;
    }
    return v->has_dependents ? DEPENDENCY_MS : OFTEN_MS;
}

static uint64_t next_guest_poll_ms(const struct guests *g, const struct guest_seen *v)
{
    return !v->has_agent      ? NEVER
           : v->asked_ms != 0 ? v->asked_ms + guest_poll_interval_ms(g, v)
                              : g->base->now;
}

static void start_guest_checks(struct guests *g)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "guests", .timeout_ms = ASK_MS};
    char list[ASKED_MAX * sizeof g->seen->uuid + 1] = "";
    struct run *r = run_new(g->runs, RUN_GUESTS);
    unsigned asked = 0;
    struct params param = {0};
    size_t len = 0;

    if (r == NULL) {
        return;
    }
    for (unsigned i = 0; i < g->n && asked < ASKED_MAX; i++) {
        struct guest_seen *v = &g->seen[i];

        if (v->has_agent &&
            next_guest_poll_ms(g, v) <=
                g->base->now + guest_poll_interval_ms(g, v) / 2) { /* include guests that are nearly due */
            len += (size_t)snprintf(list + len, sizeof list - len, "%s ", v->uuid);
            v->asked_ms = g->base->now;
            asked++;
        }
    }
    g->index = g->local->applied;
    params_put(&param, VM_PARAM(guests), "%s", list);
    if (run_agent(g->runs, r, &spec, &param) != 0) {
        run_free(g->runs, r);
    }
}

/* Checks all guests that are due, in one run of the agent. */
static void guests_check_if_due(void *module)
{
    struct guests *g = module;
    uint64_t next = NEVER;

    if (g->base->now < g->look_ms) {
        return;
    }
    update_guest_list(g);
    for (unsigned i = 0; i < g->n; i++) {
        uint64_t due = next_guest_poll_ms(g, &g->seen[i]);

        next = due < next ? due : next;
    }
    g->look_ms = next;
    if (next <= g->base->now) {
        g->look_ms = g->base->now + SOON_MS;
        start_guest_checks(g);
    }
}

static uint64_t guests_next_wakeup_ms(const void *module)
{
    const struct guests *g = module;

    return g->look_ms;
}

/* Schedules a check after an entry that may have brought a VM here. */
static void guests_on_event_applied(void *module, const struct event *e)
{
    struct guests *g = module;

    if ((e->kind == EV_JOB_RESULT || e->kind == EV_INVENTORY || e->kind == EV_OP_END) &&
        g->look_ms > g->base->now + SOON_MS) {
        g->look_ms = g->base->now + SOON_MS;
    }
}

/* ---- results ---- */

/* One guest's line in the output of the `guests` action: whether its guest agent answers, its disk request
 * and sent packet counts, and a checksum of its screen. */
struct guest_sample {
    char word[16];
    uint64_t done, sent, picture;
};

/* Returns true if a guest with a silent agent shows disk, network or display activity. */
static bool guest_shows_activity(struct guest_seen *guest, const struct guest_sample *sample, uint64_t now_ms)
{
    bool new_picture = sample->picture != guest->picture[0] && sample->picture != guest->picture[1];
    bool sends = sample->sent - guest->sent > IDLE_PACKETS_PER_S * ((now_ms - guest->sent_ms) / 1000 + 1);
    bool does = sample->done != guest->done || sends || new_picture;

    guest->done = sample->done;
    guest->sent = sample->sent;
    guest->sent_ms = now_ms;
    if (new_picture) {
        guest->picture[1] = guest->picture[0];
        guest->picture[0] = sample->picture;
    }
    return does;
}

static enum guest_state assess_guest_responsiveness(struct guests *g, struct guest_seen *guest,
                                                    const struct vm *vm, const struct guest_sample *sample)
{
    bool answers = strcmp(sample->word, "answers") == 0, silent = strcmp(sample->word, "silent") == 0;
    bool closed = !answers && !silent, was_closed = guest->closed;

    guest->closed = closed;
    guest->answers = answers;
    guest->answered = (guest->answered || answers) && !(closed && was_closed);
    if (!silent || guest_shows_activity(guest, sample, g->base->now)) {
        guest->lived_ms = g->base->now;
        guest->silent = 0;
        return answers                                        ? GUEST_ANSWERS
               : !guest->answered || vm->guest == GUEST_HANGS ? GUEST_UNKNOWN
                                                              : (enum guest_state)vm->guest;
    }
    guest->silent++;
    return guest->answered && guest->silent >= SILENT_CHECKS &&
                   g->base->now >= guest->lived_ms + g->local->st->opt.guest_hang_ms
               ? GUEST_HANGS
               : (enum guest_state)vm->guest;
}

static void report_guest_state(struct guests *g, const struct guest_seen *v, const struct vm *vm,
                               enum guest_state new_state)
{
    char text[200];
    const struct event e = {.kind = EV_VM_GUEST, .index = g->index, .num = new_state};

    if (new_state == vm->guest && (new_state != GUEST_HANGS || guest_hangs(vm)) &&
        !(new_state == GUEST_ANSWERS && v->answers && turn_awaits_guest_agent_reply(vm))) {
        return;
    }
    snprintf(text, sizeof text,
             "the guest agent stopped responding, and the VM has shown no disk, network or display activity "
             "for %s",
             duration_text((int64_t)(g->base->now - v->lived_ms)).text);
    if (propose_event_about_subject(g->proposals, vm->name, &e, new_state == GUEST_HANGS ? text : NULL) !=
        0) {
        base_fail_fatally(g->base, "cannot report the guest status of VM '%s' to the cluster", vm->name);
    }
}

/* A guest that hangs while it boots has no agent either, but sends no packets. */
static void check_for_removed_agent(struct guests *g, struct guest_seen *v, const struct vm *vm,
                                    const struct guest_sample *sample)
{
    if (!v->closed || !agent_is_missed(g, vm)) {
        v->missed_ms = 0;
    } else if (v->missed_ms == 0) {
        v->missed_ms = g->base->now;
        v->missed_sent = sample->sent;
    } else if (g->base->now >= v->missed_ms + REMOVED_MS && sample->sent > v->missed_sent) {
        report_removed_agent(g, v, vm,
                             "it has not started in 10 minutes although the guest uses its network, so it is "
                             "no longer awaited");
    }
}

static void guests_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct guests *g = module;
    const char *at = res->output, *line;
    size_t len;

    while (res->started && (line = output_next_line(&at, &len)) != NULL) {
        struct guest_sample w;
        char uuid[40];
        const struct vm *vm;
        struct guest_seen *v;

        if (sscanf(line, "guest %39s %15s %" SCNu64 " %" SCNu64 " %" SCNu64, uuid, w.word, &w.done, &w.sent,
                   &w.picture) != 5) {
            continue;
        }
        v = find_guest(g, uuid);
        vm = state_vm_by_uuid(g->local->st, uuid);
        if (v != NULL && local_claim_if_vm_is_running(g, vm) != NULL && vm->op == 0 && vm->job == 0) {
            report_guest_state(g, v, vm, assess_guest_responsiveness(g, v, vm, &w));
            check_for_removed_agent(g, v, vm, &w);
        }
    }
    run_free(g->runs, r);
}

const struct probe guests_probe = {
    .purpose = RUN_GUESTS,
    .one_at_a_time = true,
    .consider = guests_check_if_due,
    .next_ms = guests_next_wakeup_ms,
    .applied = guests_on_event_applied,
    .done = guests_on_agent_done,
    .fini = guests_fini,
};
